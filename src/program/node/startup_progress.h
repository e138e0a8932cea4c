#pragma once

#include <cstdint>
#include <functional>
#include <utility>

#include "env/clock.h"

namespace predastore::node {

// A counter that grows with the bytes that this process reads; 0 if /proc/self/io is unavailable.
std::uint64_t process_read_bytes();

// While it exists, extends systemd's start timeout and logs a line whenever the process has read
// more data. Reads cover every slow step: shard files, indexes, the Raft log and metadata copies.
// A process that stops reading still times out.
class StartupProgress {
 public:
  explicit StartupProgress(Clock& clock,
                           std::function<std::uint64_t()> read_bytes = process_read_bytes);
  ~StartupProgress() { clock_.cancel(timer_); }
  StartupProgress(const StartupProgress&) = delete;
  StartupProgress& operator=(const StartupProgress&) = delete;

 private:
  void check();

  Clock& clock_;
  Instant started_ = clock_.now();
  std::function<std::uint64_t()> read_bytes_;
  std::uint64_t last_bytes_;
  Clock::TimerId timer_ = 0;
};

// Awaits one step of the start, and reports its progress.
template <class T>
Task<T> with_startup_progress(Clock& clock, Task<T> step) {
  const StartupProgress progress{clock};
  co_return co_await std::move(step);
}

}  // namespace predastore::node
