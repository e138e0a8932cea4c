#pragma once

#include <algorithm>
#include <cstdint>

#include "env/clock.h"

namespace predastore::meta {

// The time of the log (Entry::log_time_ms) as one node counts on from what it last knew, by its own
// monotonic clock. 0: it knows nothing yet.
class LogClock {
 public:
  void set(std::uint64_t log_time_ms, Instant when) {
    log_time_ms_ = log_time_ms;
    when_ = when;
  }
  std::uint64_t at(Instant when) const {
    if (log_time_ms_ == 0) return 0;
    const auto later = std::chrono::duration_cast<std::chrono::milliseconds>(when - when_).count();
    const auto time = static_cast<std::int64_t>(log_time_ms_) + later;
    return static_cast<std::uint64_t>(std::max<std::int64_t>(time, 1));
  }
  // A proposal that left at `sent` and was answered at `received` was in an entry of this time.
  // What this clock says is moved no further than into these bounds.
  void hear(std::uint64_t log_time_ms, Instant sent, Instant received) {
    if (log_time_ms == 0) return;
    const std::uint64_t now = at(received);
    const std::uint64_t lowest = log_time_ms;
    LogClock highest;
    highest.set(log_time_ms, sent);
    if (now == 0 || now > highest.at(received))
      *this = highest;
    else if (now < lowest)
      set(lowest, received);
  }

 private:
  std::uint64_t log_time_ms_ = 0;
  Instant when_{};
};

}  // namespace predastore::meta
