#pragma once

#include <cstddef>
#include <cstdint>

#include "env/file.h"
#include "env/open_path.h"

namespace predastore {

// Loads the 2 MiB units that overlap a read and lie mostly in the hinted extent into the page
// cache. This reads ahead, which saves seeks. Where the file system supports it, each unit becomes
// one folio, which is cheaper to copy from than the single pages that POSIX_FADV_RANDOM yields. The
// file may only grow beyond `file_bytes`. Blocks. Errors are left to the read that follows.
void load_large_folios(const OpenPath& file, std::uint64_t file_bytes, std::uint64_t offset_bytes,
                       std::size_t size_bytes, const ReadHints& hints);

}  // namespace predastore
