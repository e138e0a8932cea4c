#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string_view>
#include <vector>

#include "copy/orders/order_scope.h"
#include "env/periodic_task.h"

namespace predastore::copy {

class LoopWorker;

// Receives the orders of this node, and distributes them over its event loops. An order runs
// for as long as the leader polls it, so it needs no deadline, and stops soon after its leader.
// Used on the home loop.
class Worker final : public PeriodicTask {
 public:
  using Upkeep = std::function<void()>;

  // `name` is a literal. `upkeep` runs every 30 s.
  Worker(const LocalStore& home, std::string_view name, Upkeep upkeep = {});
  ~Worker() override;

  // That loop must run until run() has returned.
  Task<void> add_loop(LocalStore store);

  // As LoopWorker::serve().
  Task<Result<OrderStatus>> serve(OrderRequest request);
  Task<void> answer(rpc::Call call);

  Task<void> run();  // also waits for the orders after stop()

 private:
  struct Loop {
    Executor executor;
    std::unique_ptr<LoopWorker> worker;
  };
  struct Route {
    std::size_t loop = 0;
    Instant polled_at;
  };

  Task<Result<void>> run_once() override;
  std::vector<std::size_t> count_orders_by_loop();

  Clock& home_clock_;
  Upkeep upkeep_;
  WorkerLimits::NodeShares shares_;
  std::vector<Loop> loops_;                // the home loop is first
  std::map<std::uint64_t, Route> routes_;  // by order
  bool has_served_ = false;                // until then, the other loops need no sweep
  std::size_t calls_in_flight_ = 0;
  Signal call_ended_;
};

}  // namespace predastore::copy
