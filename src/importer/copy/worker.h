#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "env/periodic_task.h"
#include "importer/copy/order_run.h"

namespace predastore::importer {

// Executes the import orders that the leader sends to this node. An order runs for as long as the
// leader polls it, so it needs no deadline, and stops soon after its leader. Used on the home loop.
class Worker final : public PeriodicTask {
 public:
  explicit Worker(LocalStore store);

  // Waits up to a second for the end of the order. NotFound if the order is unknown.
  Task<Result<OrderStatus>> serve(OrderRequest request);
  Task<void> answer(rpc::Call call);

  Task<void> run();  // also waits for the orders after stop()

 private:
  struct OpenSource {
    SourceSpec spec;
    std::uint32_t requests_max = 0;
    std::shared_ptr<Source> source;
  };

  Task<Result<void>> run_once() override;
  Result<std::shared_ptr<Source>> source_for(const SourceSpec& spec);
  Result<void> start(std::uint64_t id, Order order);

  LocalStore store_;
  WorkerLimits limits_;
  std::vector<OpenSource> sources_;
  std::map<std::uint64_t, std::shared_ptr<OrderRun>> orders_;
  TaskGroup tasks_;
};

}  // namespace predastore::importer
