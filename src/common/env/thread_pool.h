#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <thread>
#include <vector>

#include "env/blocking.h"

namespace predastore {

// Blocking work on threads of its own, first come, first served. Destruction waits for what was
// submitted, unless it was given up.
class ThreadPool final : public Blocking {
 public:
  // Fewer threads when the system allows no more; std::system_error when it allows none.
  explicit ThreadPool(std::size_t thread_count);
  ~ThreadPool() override;
  ThreadPool(const ThreadPool&) = delete;
  ThreadPool& operator=(const ThreadPool&) = delete;

  void submit(Executor executor, std::function<void()> work,
              std::function<void()> done) override;  // any thread
  // Destroys what it is given, on one of the threads while there are any: that may block. May be
  // called when the pool is gone, on any thread.
  using LetGo = std::function<void(std::shared_ptr<const void> held)>;
  LetGo let_go() const;
  void run(std::function<void()> work);  // any thread; nobody waits for it
  // For threads that hang. All who wait are answered now, and from now on everybody at once, though
  // the work is not done (run_blocking() tells the caller). A thread ends when its call returns.
  void give_up();

 private:
  class State;
  std::shared_ptr<State> state_;
  std::vector<std::thread> threads_;
};

// Whether the system lets this process start so many threads more. Unavailable, with the reason:
// without this a library that starts one would end the process.
Result<void> check_threads(std::size_t thread_count);

}  // namespace predastore
