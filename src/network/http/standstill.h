#pragma once

#include <mutex>

#include "env/clock.h"

namespace predastore::http {

// Notices that this process stood still: it was stopped, starved, or its memory was swapped out.
// What lies in its sockets then may be older than anybody has waited. Made and destroyed on the
// loop of its clock.
class Standstill {
 public:
  static constexpr Duration kBeat = 1s;
  static constexpr Duration kLongest = 4s;  // between two beats; a busy machine takes some

  explicit Standstill(Clock& clock) : clock_(clock) { beat(); }
  ~Standstill() { clock_.cancel(timer_); }
  Standstill(const Standstill&) = delete;
  Standstill& operator=(const Standstill&) = delete;

  // Whether it did so after `then`; also when the loop has not come to its timer yet. Any thread.
  bool has_been_since(Instant then) {
    const std::lock_guard lock(mutex_);
    look();
    return has_stood_ && ended_at_ > then;
  }

 private:
  void look() {
    const Instant now = clock_.now();
    if (now - last_ > kLongest) {
      has_stood_ = true;
      ended_at_ = now;
    }
    last_ = now;
  }
  void beat() {
    {
      const std::lock_guard lock(mutex_);
      if (timer_ == 0) last_ = clock_.now();
      look();
    }
    timer_ = clock_.call_at(clock_.now() + kBeat, [this] { beat(); });
  }

  Clock& clock_;
  Clock::TimerId timer_ = 0;
  std::mutex mutex_;  // for all below
  Instant last_;
  Instant ended_at_;
  bool has_stood_ = false;
};

}  // namespace predastore::http
