#pragma once

#include <cstddef>
#include <memory>

namespace predastore {

inline constexpr std::size_t kHugePageBytes = std::size_t{2} * 1024 * 1024;

// Zeroed memory for a long-lived I/O buffer, with all pages present. `size_bytes` is a multiple of
// 4096. Multiples of kHugePageBytes get huge pages if the kernel has them: direct I/O then pins few
// pages, and the device gets few, large segments.
std::shared_ptr<void> allocate_resident(std::size_t size_bytes);

}  // namespace predastore
