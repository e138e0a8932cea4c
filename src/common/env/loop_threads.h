#pragma once

#include <cstddef>
#include <memory>
#include <thread>
#include <vector>

#include "env/loop.h"

namespace predastore {

// Event loops beside that of the main thread, each on a thread of its own.
class LoopThreads {
 public:
  // They run from now on. `report`: see Loop::report_longer_than(), called on each thread. Throws
  // std::system_error when the system allows no more threads. Each thread first calls `on_start`.
  explicit LoopThreads(std::size_t count, Duration longest = {}, const Loop::Report& report = {},
                       void (*on_start)() = nullptr);
  ~LoopThreads();
  LoopThreads(const LoopThreads&) = delete;
  LoopThreads& operator=(const LoopThreads&) = delete;

  std::size_t size() const { return loops_.size(); }
  Loop& loop(std::size_t index) { return *loops_[index]; }
  // Ends all threads, whether or not there is something to do. The loops stay until the
  // destruction, so that what one of them still has may refer to another.
  void stop();

 private:
  std::vector<std::unique_ptr<Loop>> loops_;
  std::vector<std::thread> threads_;
};

}  // namespace predastore
