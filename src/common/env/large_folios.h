#pragma once

#include <cstddef>
#include <cstdint>

#include "env/file.h"

namespace predastore {

// Loads the 2 MiB units that overlap a read and lie within its extent into the page cache. Where
// the file system supports it, each becomes one folio, which is cheaper to copy from than the
// single pages that POSIX_FADV_RANDOM yields. Blocks. Errors are left to the read that follows.
void load_large_folios(int fd, std::uint64_t offset_bytes, std::size_t size_bytes,
                       const ReadHints& hints);

}  // namespace predastore
