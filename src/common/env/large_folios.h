#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>

namespace predastore {

// Loads the 2 MiB units that overlap a read and that `is_wanted` selects by their offset into the
// page cache. Where the file system supports it, each becomes one folio, which is cheaper to copy
// from than the single pages that POSIX_FADV_RANDOM yields. Blocks. Errors are left to the read
// that follows.
void load_large_folios(int fd, std::uint64_t offset_bytes, std::size_t size_bytes,
                       const std::function<bool(std::uint64_t)>& is_wanted);

}  // namespace predastore
