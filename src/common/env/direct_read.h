#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <optional>
#include <string_view>

#include "base/buffer.h"
#include "env/open_path.h"

// Reads with O_DIRECT. Filling the page cache costs several times the CPU time of the read itself,
// and most large objects are not read again soon.
namespace predastore {

// Smaller reads always use the page cache.
inline constexpr std::size_t kDirectReadMinBytes = 128 * 1024;

// Remembers which reads recently bypassed the page cache, so that a second read can fill it. A lost
// entry costs one more read from the drive. Any thread.
class DirectReadHistory {
 public:
  // Records the read and returns true, or forgets it and returns false if it was recorded.
  bool is_first_read(std::string_view path, std::uint64_t offset_bytes);
  // The same for a range, which counts as recorded if half of it is. Downloads adapt their window
  // sizes, so two reads of an object rarely have the same boundaries.
  bool is_first_read(std::string_view path, std::uint64_t offset_bytes, std::size_t size_bytes);
  void forget(std::string_view path, std::uint64_t offset_bytes, std::size_t size_bytes);
  // For a read that fills the cache: whether it and the recorded reads cover more than half of the
  // aligned 2 MiB at `unit_bytes`. If so, they are forgotten, and the caller caches the whole unit.
  bool claim_unit(std::string_view path, std::uint64_t unit_bytes, std::uint64_t offset_bytes,
                  std::size_t size_bytes);

 private:
  struct Entry {
    bool is_recorded() const { return slot.load(std::memory_order_relaxed) == fingerprint; }
    std::atomic<std::uint32_t>& slot;
    std::uint32_t fingerprint;
  };
  Entry entry_of(std::string_view path, std::uint64_t offset_bytes);

  // Fingerprints; 0 is unused. They cover 16 GiB.
  std::array<std::atomic<std::uint32_t>, 64 * 1024> slots_{};
};

// Reads any range from `fd`, a descriptor of `file` with O_DIRECT. Blocks.
Result<Buffer> read_direct(const OpenPath& file, int fd, std::uint64_t offset_bytes,
                           std::size_t size_bytes);

// The same through a temporary descriptor, so that an open file needs only one. None after any
// failure, for example if the file system rejects O_DIRECT or the file has lost its name. The
// caller then reads through the page cache, which also reports an error of the drive.
std::optional<Buffer> try_read_direct(const OpenPath& file, std::uint64_t offset_bytes,
                                      std::size_t size_bytes);

}  // namespace predastore
