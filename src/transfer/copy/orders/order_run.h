#pragma once

#include <optional>
#include <string>
#include <vector>

#include "copy/orders/order_scope.h"

namespace predastore::importer {

// Executes the tasks of one order. A task that fails does not stop the others, unless its cause
// would fail them all. Used on one loop.
class OrderRun {
 public:
  OrderRun(const LocalStore& store, WorkerLimits& limits, std::shared_ptr<Source> source,
           Order order);

  Task<void> run();
  // Returns at the end of the order, or at the deadline.
  Task<OrderStatus> wait(Instant deadline);

  OrderScope& scope() { return scope_; }
  bool has_ended() const { return has_ended_; }

 private:
  Task<void> run_key(std::size_t first, std::size_t end);
  Task<void> run_task(std::size_t index);
  Task<TaskResult> after_source_error(Error error);
  TaskResult after_local_error(const Error& error);
  void abort(Error error);

  OrderScope scope_;
  std::vector<VersionTask> tasks_;
  std::vector<TaskResult> results_;
  std::uint64_t versions_copied_ = 0;
  std::string abort_reason_;
  bool is_probing_ = false;
  bool has_ended_ = false;
  Signal ended_;
  TaskGroup running_;
};

}  // namespace predastore::importer
