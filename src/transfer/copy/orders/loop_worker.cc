#include "copy/orders/loop_worker.h"

#include <algorithm>
#include <utility>

#include "copy/orders/task_runner.h"

namespace predastore::importer {
namespace {

constexpr Duration kOrderPollTime = 1s;
constexpr std::uint32_t kWorkerRequestsMax = 256;

Task<void> run_order(std::shared_ptr<OrderRun> order) { co_await order->run(); }

}  // namespace

LoopWorker::LoopWorker(LocalStore store, const WorkerLimits::NodeShares& shares)
    : store_(std::move(store)),
      stopping_(store_.env.clock),
      limits_(store_.env, stopping_, shares),
      tasks_(store_.env.executor, store_.env.clock) {}

Task<Result<OrderStatus>> LoopWorker::serve(OrderRequest request) {
  limits_.rate.set_rate(request.bytes_per_second);
  limits_.requests_max = std::clamp(request.requests_max, 1U, kWorkerRequestsMax);
  if (request.order) {
    PREDA_CO_CHECK(start(request.id, *std::move(request.order)));
  }
  const auto found = orders_.find(request.id);
  if (found == orders_.end()) co_return make_error(ErrorCode::NotFound, "unknown import order");
  const std::shared_ptr<OrderRun> order = found->second;
  if (request.cancels) {
    order->scope().cancel();
    co_return OrderStatus{};
  }
  order->scope().renew_lease();
  OrderStatus status = co_await order->wait(store_.env.clock.now() + kOrderPollTime);
  if (status.has_ended) orders_.erase(request.id);
  co_return status;
}

Task<void> LoopWorker::sweep() {
  std::erase_if(orders_, [](const auto& entry) {
    return entry.second->has_ended() && !entry.second->scope().check_wanted();
  });
  std::erase_if(sources_, [](const OpenSource& open) { return open.source.use_count() == 1; });
  if (store_.runner != nullptr) store_.runner->sweep();
  co_return;
}

Task<void> LoopWorker::stop() {
  stopping_.stop();
  for (const auto& [id, order] : orders_) order->scope().cancel();
  for (const OpenSource& open : sources_) open.source->stop();
  if (store_.runner != nullptr) store_.runner->stop();
  (void)co_await tasks_.join();
}

Result<std::shared_ptr<Source>> LoopWorker::source_for(const SourceSpec& spec, bool is_urgent) {
  for (const OpenSource& open : sources_) {
    if (open.spec == spec && open.requests_max == limits_.requests_max &&
        open.is_urgent == is_urgent)
      return open.source;
  }
  SourceOptions options{.connections_max = limits_.requests_max};
  if (is_urgent) options.connections_max *= WorkerLimits::kSmallPerRequest;
  PREDA_TRY(auto source, make_source(store_.env, spec, options));
  sources_.push_back({spec, limits_.requests_max, is_urgent, std::move(source)});
  return sources_.back().source;
}

Result<void> LoopWorker::start(std::uint64_t id, Order order) {
  if (stopping_.is_stopping())
    return make_error(ErrorCode::Unavailable, "the node is shutting down");
  if (orders_.contains(id)) return {};
  PREDA_TRY(auto source, source_for(order.context.source, order.context.is_urgent));
  auto started = std::make_shared<OrderRun>(store_, limits_, std::move(source), std::move(order));
  orders_.emplace(id, started);
  tasks_.spawn(run_order(std::move(started)));
  return {};
}

}  // namespace predastore::importer
