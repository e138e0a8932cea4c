#include "env/large_folios.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>

#include "env/huge_pages.h"

namespace predastore {

// Nothing accesses the mapping, so a truncated file cannot raise SIGBUS.
void load_large_folios(const OpenPath& file, std::uint64_t file_bytes, std::uint64_t offset_bytes,
                       std::size_t size_bytes, const ReadHints& hints) {
  constexpr int kPopulateRead = 22;  // MADV_POPULATE_READ, since Linux 5.14
  // With larger base pages, the kernel would read 32 or 512 MiB.
  if (::sysconf(_SC_PAGESIZE) != 4096) return;
  const int fd = file.read.get();
  for (std::uint64_t unit = offset_bytes / kHugePageBytes * kHugePageBytes;
       unit < offset_bytes + size_bytes; unit += kHugePageBytes) {
    const std::uint64_t begin = std::max(unit, hints.extent_begin_bytes);
    const std::uint64_t end = std::min(unit + kHugePageBytes, hints.extent_end_bytes);
    if (begin + kHugePageBytes / 2 > end || unit + kHugePageBytes > file_bytes) continue;
    if (file.cached.has(unit, kHugePageBytes)) continue;
    // A single page from an earlier small read would prevent the large folio.
    (void)::posix_fadvise(fd, static_cast<off_t>(unit), kHugePageBytes, POSIX_FADV_DONTNEED);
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
