#include "env/huge_pages.h"

#include <sys/mman.h>

#include <cstdlib>
#include <cstring>

#include "base/result.h"

namespace predastore {

std::shared_ptr<void> allocate_resident(std::size_t size_bytes) {
  if (size_bytes % kHugePageBytes != 0) {
    void* const memory = std::aligned_alloc(4096, size_bytes);
    PREDA_ASSERT(memory != nullptr);
    std::memset(memory, 0, size_bytes);
    return {memory, std::free};
  }
  // Not from the allocator, which would reuse the advised range for small objects. The surplus is
  // for alignment, and is never touched.
  const std::size_t mapped_bytes = size_bytes + kHugePageBytes;
  void* const mapped =
      ::mmap(nullptr, mapped_bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  PREDA_ASSERT(mapped != MAP_FAILED);
  void* memory = mapped;
  std::size_t space_bytes = mapped_bytes;
  std::align(kHugePageBytes, size_bytes, memory, space_bytes);
  (void)::madvise(memory, size_bytes, MADV_HUGEPAGE);
  std::memset(memory, 0, size_bytes);
  return {memory, [mapped, mapped_bytes](void*) { ::munmap(mapped, mapped_bytes); }};
}

}  // namespace predastore
