#pragma once

#include <concepts>
#include <functional>
#include <utility>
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
    if (is_held_)
      held_.emplace_back([this, &worker] { spawn(worker); });
    else
      spawn(worker);
  }

  // As start(), but ignores hold().
  template <class Worker>
  void start_now(Worker& worker, bool runs = true) {
    start(worker, false);
    if (runs) spawn(worker);
  }

  // Postpones the workers that start from now on until release(). Without that, they never run.
  void hold() { is_held_ = true; }
  void release() {
    is_held_ = false;
    for (const auto& spawn_worker : std::exchange(held_, {})) spawn_worker();
  }

  // Lists a task that a worker runs and stops itself.
  void add_nested(const PeriodicTask& task) { periodic_.push_back(&task); }

  // Does not wait.
  void stop() const {
    for (const auto& stop_worker : stops_) stop_worker();
  }

  const std::vector<const PeriodicTask*>& periodic() const { return periodic_; }

 private:
  template <class Worker>
  void spawn(Worker& worker) {
    if constexpr (std::derived_from<Worker, PeriodicTask>) periodic_.push_back(&worker);
    group_.spawn(worker.run());
  }

  TaskGroup& group_;
  bool is_held_ = false;
  std::vector<std::function<void()>> held_;
  std::vector<std::function<void()>> stops_;
  std::vector<const PeriodicTask*> periodic_;
};

}  // namespace predastore
