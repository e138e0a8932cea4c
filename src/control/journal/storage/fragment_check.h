#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "env/file.h"
#include "model/ids.h"

// Read-only checks of the journal's files, for the scrub and fsck.
namespace predastore::journal {

// Bypasses the page cache, and returns the number of bytes read. Corruption if the file is damaged
// or unreadable. Skips a file that has been removed, or is not a fragment of a known format.
Task<Result<std::uint64_t>> verify_fragment_file(ClusterId cluster, FileSystem* files,
                                                 std::string path);

// One line for each problem of the journal on a drive.
Task<std::vector<std::string>> check_fragment_files(ClusterId cluster, FileSystem* files,
                                                    std::string drive_directory);

}  // namespace predastore::journal
