#pragma once

#include <memory>
#include <string>

#include "raft/copies/copy_inspection.h"

namespace predastore::raft {

// Copies the files of a passive copy, except its id, into a new directory. They are durable on
// success, but not verified. No replica is running.
Task<Result<void>> transfer_copy(std::shared_ptr<InspectedCopy> source,
                                 std::shared_ptr<CopyDrive> drive, std::string directory);

// Copies `name` below the source's directory, if that file exists. The directory is not synced.
Task<Result<void>> transfer_file(std::shared_ptr<InspectedCopy> source,
                                 std::shared_ptr<CopyDrive> drive, std::string directory,
                                 std::string name);

}  // namespace predastore::raft
