#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "copy/orders/order_run.h"
#include "env/periodic_task.h"

namespace predastore::importer {

// Executes import orders on one event loop. Created, used and destroyed on that loop.
class LoopWorker {
 public:
  LoopWorker(LocalStore store, const WorkerLimits::NodeShares& shares);

  // Waits up to a second for the end of the order. NotFound if the order is unknown.
  Task<Result<OrderStatus>> serve(OrderRequest request);
  // Forgets the orders that no leader has collected, and the credentials that no order uses.
  Task<void> sweep();
  // Cancels the orders, and waits for them.
  Task<void> stop();

 private:
  struct OpenSource {
    SourceSpec spec;
    std::uint32_t requests_max = 0;
    bool is_urgent = false;
    std::shared_ptr<Source> source;
  };

  Result<std::shared_ptr<Source>> source_for(const SourceSpec& spec, bool is_urgent);
  Result<void> start(std::uint64_t id, Order order);

  LocalStore store_;
  StopSignal stopping_;
  WorkerLimits limits_;
  std::vector<OpenSource> sources_;
  std::map<std::uint64_t, std::shared_ptr<OrderRun>> orders_;
  TaskGroup tasks_;
};

}  // namespace predastore::importer
