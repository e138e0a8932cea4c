#pragma once

#include <cstdint>
#include <mutex>
#include <optional>

#include "base/buffer.h"
#include "env/clock.h"
#include "env/open_path.h"

// Reads with O_DIRECT. Filling the page cache costs several times the CPU time of the read itself,
// and most large objects are not read again soon.
namespace predastore {

// Smaller reads always use the page cache.
inline constexpr std::size_t kDirectReadMinBytes = 128 * 1024;

// Selects the large reads of a drive that fill the page cache: one for each `kFillAfter` that
// direct reads have taken. So a slow or overloaded drive soon caches what is read, and a fast
// one only what is read often. Any thread.
class CacheAdmission {
 public:
  static constexpr Duration kFillAfter = std::chrono::milliseconds{80};

  void note_direct_read(Duration elapsed);
  bool try_admit();

 private:
  std::mutex mutex_;
  Duration previous_{};
  Duration credit_{};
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
