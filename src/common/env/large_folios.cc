#include "env/large_folios.h"

#include <sys/mman.h>
#include <unistd.h>

#include "env/huge_pages.h"

namespace predastore {

// Nothing accesses the mapping, so a truncated file cannot raise SIGBUS.
void load_large_folios(int fd, std::uint64_t offset_bytes, std::size_t size_bytes,
                       const std::function<bool(std::uint64_t)>& is_wanted) {
  constexpr int kPopulateRead = 22;  // MADV_POPULATE_READ, since Linux 5.14
  // With larger base pages, the kernel would read 32 or 512 MiB.
  if (::sysconf(_SC_PAGESIZE) != 4096) return;
  for (std::uint64_t unit = offset_bytes / kHugePageBytes * kHugePageBytes;
       unit < offset_bytes + size_bytes; unit += kHugePageBytes) {
    if (!is_wanted(unit)) continue;
    void* const view =
        ::mmap(nullptr, kHugePageBytes, PROT_READ, MAP_SHARED, fd, static_cast<off_t>(unit));
    if (view == MAP_FAILED) return;
    // Without MADV_RANDOM, the kernel would also read the next unit.
    if (::madvise(view, kHugePageBytes, MADV_HUGEPAGE) == 0 &&
        ::madvise(view, kHugePageBytes, MADV_RANDOM) == 0)
      (void)::madvise(view, 1, kPopulateRead);
    ::munmap(view, kHugePageBytes);
  }
}

}  // namespace predastore
