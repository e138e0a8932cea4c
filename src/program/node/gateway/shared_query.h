#pragma once

#include <cstdint>
#include <functional>
#include <utility>

#include "env/sync.h"

namespace predastore::node {

// Limits the cost of an expensive query that anonymous clients can trigger. Concurrent callers
// share one run, and runs are spaced. Used on one loop.
template <class T>
class SharedQuery {
 public:
  SharedQuery(Clock& clock, Duration pause, std::function<Task<T>()> query)
      : clock_(clock), pause_(pause), query_(std::move(query)), finished_(clock) {}

  // The result of a run that starts after this call, and so includes what the caller did before.
  Task<T> fetch() {
    const std::uint64_t wanted = run_count_ + (is_running_ ? 2 : 1);
    while (run_count_ < wanted) {
      if (is_running_ || clock_.now() < next_run_at_) {
        const Instant until = is_running_ ? kNever : next_run_at_;
        (void)co_await finished_.wait_until(until);
        continue;
      }
      is_running_ = true;
      result_ = co_await query_();
      is_running_ = false;
      ++run_count_;
      next_run_at_ = clock_.now() + pause_;
      finished_.notify_all();
    }
    co_return result_;
  }

 private:
  Clock& clock_;
  Duration pause_;
  std::function<Task<T>()> query_;
  Signal finished_;
  T result_{};
  std::uint64_t run_count_ = 0;
  Instant next_run_at_{};
  bool is_running_ = false;
};

}  // namespace predastore::node
