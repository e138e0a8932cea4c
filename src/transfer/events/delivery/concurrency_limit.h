#pragma once

#include <algorithm>
#include <cstddef>

#include "env/clock.h"

namespace predastore::notify {

// How many messages may be in flight to a target. A receiver with few workers queues the rest, and
// still processes those that time out, so the limit must adapt before the first timeout. No I/O.
//
// `load` is the number of messages that were in flight when one was sent, including that one.
class ConcurrencyLimit {
 public:
  ConcurrencyLimit() = default;
  ConcurrencyLimit(std::size_t max, Duration timeout)
      : max_(max), timeout_(timeout), value_(std::min(max, kInitial)) {}

  std::size_t value() const { return value_; }

  // Queueing may use half of the time that a lone message leaves until the timeout.
  void on_response(std::size_t load, Duration latency) {
    if (load == 1) lone_latency_ = latency;
    const Duration goal = (lone_latency_ + timeout_) / 2;
    // The load at which a receiver with one worker would meet the goal.
    const auto safe_load = static_cast<std::size_t>(goal * static_cast<Duration::rep>(load) /
                                                    std::max<Duration>(latency, 1ms));
    if (latency > goal) return reduce_to(safe_load);
    // Only a trial shows whether a slow receiver has further workers.
    if (safe_load > value_ || (load >= value_ && ++steady_count_ >= kResponsesPerTrial)) {
      value_ = std::min(value_ + 1, max_);
      steady_count_ = 0;
    }
  }

  // After a timeout or a request to slow down. A lone message did not fail because of others.
  void on_overload(std::size_t load) {
    if (load > 1) reduce_to(load / 2);
  }

 private:
  static constexpr std::size_t kInitial = 4;
  static constexpr std::size_t kResponsesPerTrial = 32;

  void reduce_to(std::size_t load) {
    value_ = std::clamp<std::size_t>(load, 1, value_);
    steady_count_ = 0;
  }

  std::size_t max_ = 1;
  Duration timeout_{};
  std::size_t value_ = 1;
  Duration lone_latency_{};
  std::size_t steady_count_ = 0;
};

}  // namespace predastore::notify
