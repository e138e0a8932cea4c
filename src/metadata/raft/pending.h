#pragma once

#include <optional>
#include <utility>

#include "base/result.h"
#include "env/sync.h"

namespace predastore::raft {

// A call that waits for the log.
template <class T>
struct Pending {
  explicit Pending(Clock& clock) : changed(clock) {}
  void resolve(Result<T> value) {
    if (result.has_value()) return;
    result.emplace(std::move(value));
    changed.notify_all();
  }
  // False when the deadline came first.
  Task<bool> wait_until(Instant deadline) {
    bool is_in_time = true;
    while (!result.has_value() && is_in_time) is_in_time = co_await changed.wait_until(deadline);
    co_return result.has_value();
  }
  std::optional<Result<T>> result;
  Signal changed;
};

}  // namespace predastore::raft
