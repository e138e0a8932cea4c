#pragma once

#include <concepts>
#include <functional>
#include <vector>

#include "env/periodic_task.h"
#include "env/sync.h"

namespace predastore {

// Background workers that stop together. A worker has `Task<void> run()` and `void stop()`, and
// must live until the owner has joined the group. Used on one loop.
class TaskList {
 public:
  explicit TaskList(TaskGroup& group) : group_(group) {}

  // With `runs` false, the worker only serves calls, which stop() still interrupts.
  template <class Worker>
  void start(Worker& worker, bool runs = true) {
    stops_.emplace_back([&worker] { worker.stop(); });
    if (!runs) return;
    if constexpr (std::derived_from<Worker, PeriodicTask>) periodic_.push_back(&worker);
    group_.spawn(worker.run());
  }

  // Lists a task that a worker runs and stops itself.
  void add_nested(const PeriodicTask& task) { periodic_.push_back(&task); }

  // Does not wait.
  void stop() const {
    for (const auto& stop_worker : stops_) stop_worker();
  }

  const std::vector<const PeriodicTask*>& periodic() const { return periodic_; }

 private:
  TaskGroup& group_;
  std::vector<std::function<void()>> stops_;
  std::vector<const PeriodicTask*> periodic_;
};

}  // namespace predastore
