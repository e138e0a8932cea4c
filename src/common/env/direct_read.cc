#include "env/direct_read.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <functional>

#include "env/huge_pages.h"

namespace predastore {
namespace {

constexpr std::size_t kDirectBlockBytes = 4096;
constexpr std::uint64_t kGridBytes = std::uint64_t{256} * 1024;  // between recorded offsets

bool is_same_file(int one_fd, int other_fd) {
  struct stat one{};
  struct stat other{};
  return ::fstat(one_fd, &one) == 0 && ::fstat(other_fd, &other) == 0 &&
         one.st_dev == other.st_dev && one.st_ino == other.st_ino;
}

}  // namespace

DirectReadHistory::Entry DirectReadHistory::entry_of(std::string_view path,
                                                     std::uint64_t offset_bytes) {
  constexpr std::uint64_t kGoldenRatio = 0x9e3779b97f4a7c15;  // spreads offsets over the high bits
  const std::uint64_t hash =
      std::hash<std::string_view>{}(path) + offset_bytes / kDirectBlockBytes * kGoldenRatio;
  return {slots_[(hash >> 48) % slots_.size()], static_cast<std::uint32_t>(hash >> 16) | 1U};
}

bool DirectReadHistory::is_first_read(std::string_view path, std::uint64_t offset_bytes) {
  const Entry entry = entry_of(path, offset_bytes);
  const bool is_first = !entry.is_recorded();
  entry.slot.store(is_first ? entry.fingerprint : 0, std::memory_order_relaxed);
  return is_first;
}

bool DirectReadHistory::is_first_read(std::string_view path, std::uint64_t offset_bytes,
                                      std::size_t size_bytes) {
  const std::uint64_t end = offset_bytes + size_bytes;
  std::uint64_t point = (offset_bytes + kGridBytes - 1) / kGridBytes * kGridBytes;
  if (point >= end) return is_first_read(path, offset_bytes);
  int balance = 0;
  for (; point < end; point += kGridBytes) balance += is_first_read(path, point) ? 1 : -1;
  return balance > 0;
}

bool DirectReadHistory::claim_unit(std::string_view path, std::uint64_t unit_bytes,
                                   std::uint64_t offset_bytes, std::size_t size_bytes) {
  const std::uint64_t end = unit_bytes + kHugePageBytes;
  std::uint64_t covered_bytes = 0;
  for (std::uint64_t point = unit_bytes; point < end; point += kGridBytes) {
    const bool is_in_read = point >= offset_bytes && point < offset_bytes + size_bytes;
    if (is_in_read || entry_of(path, point).is_recorded()) covered_bytes += kGridBytes;
  }
  if (covered_bytes <= kHugePageBytes / 2) return false;
  forget(path, unit_bytes, kHugePageBytes);
  return true;
}

void DirectReadHistory::forget(std::string_view path, std::uint64_t offset_bytes,
                               std::size_t size_bytes) {
  for (std::uint64_t point = (offset_bytes + kGridBytes - 1) / kGridBytes * kGridBytes;
       point < offset_bytes + size_bytes; point += kGridBytes) {
    const Entry entry = entry_of(path, point);
    if (entry.is_recorded()) entry.slot.store(0, std::memory_order_relaxed);
  }
}

Result<Buffer> read_direct(const OpenPath& file, int fd, std::uint64_t offset_bytes,
                           std::size_t size_bytes) {
  const std::uint64_t begin = offset_bytes / kDirectBlockBytes * kDirectBlockBytes;
  const auto skip = static_cast<std::size_t>(offset_bytes - begin);
  const std::size_t whole =
      (skip + size_bytes + kDirectBlockBytes - 1) / kDirectBlockBytes * kDirectBlockBytes;
  // The pool aligns only large buffers.
  MutableBuffer buffer =
      whole >= kDirectReadMinBytes ? file.pool->take(whole) : MutableBuffer::aligned(whole);
  std::size_t done = 0;
  while (done < whole) {
    const ssize_t count =
        ::pread(fd, buffer.data() + done, whole - done, static_cast<off_t>(begin + done));
    if (count < 0) {
      const int number = errno;
      if (number == EINTR || (is_want_of_means(number) && file.monitor->wait_for_means())) continue;
      return error_of(number, "read " + file.path);
    }
    done += static_cast<std::size_t>(count);
    if (count == 0 || done % kDirectBlockBytes != 0) break;  // the end of the file
  }
  if (done <= skip) return Buffer{};
  return std::move(buffer).freeze(done).slice(skip, std::min(size_bytes, done - skip));
}

std::optional<Buffer> try_read_direct(const OpenPath& file, std::uint64_t offset_bytes,
                                      std::size_t size_bytes) {
  const Descriptor direct{::open(file.path.c_str(), O_RDONLY | O_DIRECT | O_CLOEXEC)};
  if (direct.get() < 0 || !is_same_file(direct.get(), file.read.get())) return std::nullopt;
  Result<Buffer> bytes = read_direct(file, direct.get(), offset_bytes, size_bytes);
  if (!bytes) return std::nullopt;
  return *std::move(bytes);
}

}  // namespace predastore
