#include "copy/orders/worker.h"

#include <algorithm>
#include <utility>

#include "copy/orders/loop_worker.h"
#include "env/call_on.h"
#include "importer/import_store.h"
#include "rpc/respond.h"

namespace predastore::importer {
namespace {

// With so many loops, the home loop is left to the metadata and the drives, as it is by S3.
constexpr std::size_t kLoopsToSpareHome = 4;
constexpr Duration kLegacyRemovalsTimeout = 2s;  // a shutdown waits for it

Task<std::unique_ptr<LoopWorker>> make_loop_worker(LocalStore store,
                                                   WorkerLimits::NodeShares shares) {
  co_return std::make_unique<LoopWorker>(std::move(store), shares);
}

Task<void> destroy_loop_worker(std::unique_ptr<LoopWorker>* worker) {
  worker->reset();
  co_return;
}

}  // namespace

Worker::Worker(const LocalStore& home, std::string_view name)
    : PeriodicTask(home.env.clock, {.name = name, .interval = 30s}),
      home_clock_(home.env.clock),
      meta_(home.meta),
      serves_imports_(name == "import-worker"),
      call_ended_(home.env.clock) {
  loops_.push_back({home.env.executor, std::make_unique<LoopWorker>(home, shares_)});
}

Worker::~Worker() = default;

Task<void> Worker::add_loop(LocalStore store) {
  auto make = [&] { return make_loop_worker(store, shares_); };
  auto worker = co_await call_on(store.env.executor, std::move(make));
  loops_.push_back({store.env.executor, std::move(worker)});
}

Task<Result<OrderStatus>> Worker::serve(OrderRequest request) {
  if (is_stopping()) co_return make_error(ErrorCode::Unavailable, "the node is shutting down");
  const std::uint64_t id = request.id;
  std::vector<std::size_t> orders = count_orders_by_loop();
  if (request.order && !routes_.contains(id)) {
    const auto spared = orders.rend() - (loops_.size() >= kLoopsToSpareHome ? 1 : 0);
    const auto least_busy = std::min_element(orders.rbegin(), spared);
    routes_[id].loop = static_cast<std::size_t>(orders.rend() - least_busy - 1);
    ++*least_busy;
  }
  const auto route = routes_.find(id);
  if (route == routes_.end()) co_return make_error(ErrorCode::NotFound, "unknown import order");
  route->second.polled_at = home_clock_.now();
  if (request.bytes_per_second > 0) {
    const auto busy = std::ranges::count_if(orders, [](std::size_t count) { return count > 0; });
    request.bytes_per_second =
        std::max<std::uint64_t>(1, request.bytes_per_second / static_cast<std::uint64_t>(busy));
  }

  const bool cancels = request.cancels;
  LoopWorker* const worker = loops_[route->second.loop].worker.get();
  auto call = [worker, &request] { return worker->serve(std::move(request)); };
  has_served_ = true;
  ++calls_in_flight_;
  auto status = co_await call_on(loops_[route->second.loop].executor, std::move(call));
  --calls_in_flight_;
  call_ended_.notify_all();
  if (cancels || !status || status->has_ended) routes_.erase(id);
  co_return status;
}

// Also forgets the orders whose lease has expired.
std::vector<std::size_t> Worker::count_orders_by_loop() {
  std::erase_if(routes_, [now = home_clock_.now()](const auto& entry) {
    return now - entry.second.polled_at > kOrderLease;
  });
  std::vector<std::size_t> orders(loops_.size());
  for (const auto& [id, route] : routes_) ++orders[route.loop];
  return orders;
}

Task<void> Worker::answer(rpc::Call call) {
  OrderRequest request;
  Result<OrderStatus> status = make_error(ErrorCode::InvalidArgument, "malformed import order");
  if (decode_json(call.body().text(), request)) status = co_await serve(std::move(request));
  co_await rpc::respond(call, status, encode_json<OrderStatus>);
}

Task<Result<void>> Worker::run_once() {
  // By index, because add_loop() may run in between.
  for (std::size_t i = 0; has_served_ && i < loops_.size(); ++i) {
    auto sweep = [worker = loops_[i].worker.get()] { return worker->sweep(); };
    co_await call_on(loops_[i].executor, std::move(sweep));
  }
  if (!serves_imports_) co_return Result<void>{};
  // The next run continues after a failure.
  ImportStore store{meta_};
  (void)co_await store.disable_legacy_removals(home_clock_.now() + kLegacyRemovalsTimeout);
  co_return Result<void>{};
}

// The loops stop concurrently, because one may wait for the shares that another holds.
Task<void> Worker::run() {
  co_await PeriodicTask::run();
  TaskGroup stopping{loops_.front().executor, home_clock_};
  for (const Loop& loop : loops_)
    stopping.spawn(call_on(loop.executor, [&loop] { return loop.worker->stop(); }));
  (void)co_await stopping.join();
  while (calls_in_flight_ > 0) co_await call_ended_.wait();
  for (Loop& loop : loops_) {
    auto destroy = [&loop] { return destroy_loop_worker(&loop.worker); };
    co_await call_on(loop.executor, std::move(destroy));
  }
  loops_.clear();
}

}  // namespace predastore::importer
