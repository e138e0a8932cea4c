#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <type_traits>
#include <utility>

#include "env/task.h"

namespace predastore {

// Work that would hold up a loop (disk, RocksDB, long hashing) runs on a thread pool in production,
// at once or after a drawn delay on the only thread in the simulator. `done` is posted to
// `executor`: after the work, or earlier when its threads are given up because they hang.
class Blocking {
 public:
  virtual ~Blocking() = default;
  virtual void submit(Executor executor, std::function<void()> work,
                      std::function<void()> done) = 0;
};

Task<void> run_blocking_void(Blocking& blocking, std::function<void()> work);

// Runs `work` beside the loop and resumes the caller on its own executor with what it returned.
// What `work` refers to must live until then, which a local of the awaiting coroutine does. On a
// drive's threads, which may be given up, `work` must own or share all that it uses: the caller
// then gets Unavailable while it is still under way.
template <class Work>
Task<std::invoke_result_t<Work&>> run_blocking(Blocking& blocking, Work work) {
  using T = std::invoke_result_t<Work&>;
  if constexpr (std::is_void_v<T>) {
    std::function<void()> call = std::move(work);
    co_await run_blocking_void(blocking, std::move(call));
  } else {
    struct Slot {
      std::optional<T> value;
      std::atomic<bool> is_filled = false;
    };
    auto slot = std::make_shared<Slot>();
    auto held = std::make_shared<Work>(std::move(work));
    std::function<void()> call = [slot, held] {
      slot->value.emplace((*held)());
      slot->is_filled.store(true, std::memory_order_release);
    };
    held.reset();
    co_await run_blocking_void(blocking, std::move(call));
    const bool is_done = slot->is_filled.load(std::memory_order_acquire);
    if constexpr (std::is_constructible_v<T, Error>) {
      if (!is_done) co_return make_error(ErrorCode::Unavailable, "the drive does not answer");
    }
    PREDA_ASSERT(is_done);
    co_return std::move(*slot->value);
  }
}

}  // namespace predastore
