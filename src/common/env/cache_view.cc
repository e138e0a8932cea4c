// Tells which parts of a file are in the page cache.
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <optional>

#include "env/huge_pages.h"
#include "env/open_path.h"

namespace predastore {
namespace {

constexpr std::size_t kBlockBytes = 4096;  // the smallest page size
constexpr std::size_t kViewStepBytes = 64u << 20;

// How many pages of a stretch of a file are in the page cache; none where the kernel (before 6.5)
// or a sandbox has no cachestat(2).
std::optional<std::uint64_t> cached_pages(int fd, std::uint64_t offset_bytes,
                                          std::uint64_t size_bytes) {
  constexpr long kCachestat = 451;  // on every architecture; headers of older systems lack it
  struct Range {
    std::uint64_t offset_bytes, size_bytes;
  } range{offset_bytes, size_bytes};
  struct Counts {
    std::uint64_t cached, dirty, in_writeback, evicted, recently_evicted;
  } counts{};
  if (::syscall(kCachestat, fd, &range, &counts, 0U) != 0) return std::nullopt;
  return counts.cached;
}

// Of the page cache: 4096 on amd64, on ARM also 16 or 64 KiB.
std::size_t page_bytes() {
  static const auto bytes = static_cast<std::size_t>(::sysconf(_SC_PAGESIZE));
  return bytes;
}

}  // namespace

CacheView::CacheView(int fd) {
  struct stat status{};
  if (::fstat(fd, &status) != 0 || !S_ISREG(status.st_mode)) return;
  if (cached_pages(fd, 0, page_bytes())) {
    counted_fd_ = fd;
    return;
  }
  // Beyond the end as well, for a file that still grows.
  const auto end = static_cast<std::size_t>(status.st_size);
  const std::size_t size = (end / kViewStepBytes + 1) * kViewStepBytes;
  void* const begin = ::mmap(nullptr, size, PROT_READ, MAP_SHARED | MAP_NORESERVE, fd, 0);
  if (begin == MAP_FAILED) return;
  begin_ = begin;
  size_ = size;
}

CacheView::~CacheView() {
  if (begin_ != nullptr) ::munmap(begin_, size_);
}

bool CacheView::has(std::uint64_t offset_bytes, std::size_t size_bytes) const {
  const std::size_t skip = offset_bytes % page_bytes();
  const std::size_t count = (skip + size_bytes + page_bytes() - 1) / page_bytes();
  if (counted_fd_ >= 0)
    return size_bytes > 0 &&
           cached_pages(counted_fd_, offset_bytes - skip, skip + size_bytes) == count;
  if (size_bytes == 0 || offset_bytes + size_bytes > size_) return false;
  std::array<unsigned char, kHugePageBytes / kBlockBytes + 2> pages;  // none is smaller
  if (count > pages.size()) return false;
  void* const first = static_cast<std::byte*>(begin_) + (offset_bytes - skip);
  if (::mincore(first, count * page_bytes(), pages.data()) != 0) return false;
  return std::all_of(pages.begin(), pages.begin() + static_cast<std::ptrdiff_t>(count),
                     [](unsigned char page) { return (page & 1U) != 0; });
}

}  // namespace predastore
