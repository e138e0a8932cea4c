#pragma once

#include "copy/orders/order_scope.h"

namespace predastore::importer {

// Executes the tasks of a Worker that serves another feature than the import. Used on one loop.
class TaskRunner {
 public:
  virtual ~TaskRunner() = default;
  // The arguments outlive the task. An error aborts the whole order.
  virtual Task<Result<TaskResult>> run(OrderScope* scope, const VersionTask* task) = 0;
  // Closes the connections that no task uses.
  virtual void sweep() = 0;
  // Makes running tasks fail promptly, and releases everything that belongs to the loop.
  virtual void stop() = 0;
};

}  // namespace predastore::importer
