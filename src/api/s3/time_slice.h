#pragma once

#include "env/clock.h"
#include "env/task.h"

namespace predastore::s3 {

// Keeps a long computation of one request from blocking the event loop.
class TimeSlice {
 public:
  explicit TimeSlice(Clock& clock) : clock_(clock), ends_(clock.now() + kLength) {}

  bool is_over() const { return clock_.now() >= ends_; }
  // Lets other requests run, and starts the next slice.
  Task<void> pause() {
    co_await sleep_for(clock_, 1ms);
    ends_ = clock_.now() + kLength;
  }

 private:
  static constexpr Duration kLength = 10ms;

  Clock& clock_;
  Instant ends_;
};

}  // namespace predastore::s3
