#include "importer/job/order_sender.h"

#include <algorithm>
#include <utility>

#include "base/reason.h"
#include "meta/imports.h"
#include "meta/settings.h"
#include "telemetry/log.h"
#include "telemetry/node_names.h"

namespace predastore::importer {
namespace {

// An order ends with few tasks running, and uses one event loop, so a node needs several.
constexpr std::size_t kOrdersPerNodeMin = 4;
constexpr Duration kPoolCallTimeout = 10s;
constexpr Duration kPoolRecheckInterval = 250ms;
// A node that fails immediately is never busy, and would otherwise attract most orders.
constexpr Duration kFailedNodePause = 5s;

Error caller_cancelled() { return make_error(ErrorCode::Cancelled, "the pass was cancelled"); }

}  // namespace

OrderSender::OrderSender(Environment env, Parts parts)
    : env_(env), parts_(parts), admission_(env.clock, 1), order_ended_(env.clock) {}

Task<Result<void>> OrderSender::refresh() {
  const Instant deadline = env_.clock.now() + kPoolCallTimeout;
  PREDA_CO_TRY(const auto rate, co_await meta::settings::kImportRate.get(parts_.meta, deadline));
  PREDA_CO_TRY(const auto requests,
               co_await meta::settings::kImportRequests.get(parts_.meta, deadline));
  bytes_per_second_ = rate.value_or(0);
  requests_max_ = requests.value_or(kDefaultRequestsPerNode);
  PREDA_CO_TRY(can_all_nodes_mark_,
               co_await parts_.meta.has_reached(feature::kImportMarks, deadline));
  up_ = co_await parts_.nodes.up(deadline);
  co_return Result<void>{};
}

Task<Result<NodeId>> OrderSender::reserve(Caller* caller, const Order* order) {
  while (!caller->is_cancelled) {
    const auto admitted = co_await admission_.acquire(1, env_.clock.now() + kPoolCallTimeout);
    if (!admitted) continue;
    const SemaphoreHold turn{admission_, 1};
    while (!caller->is_cancelled) {
      if (const std::optional<NodeId> node = least_busy(*order)) {
        ++busy_[*node];
        last_reserved_ = *node;
        co_return *node;
      }
      (void)co_await order_ended_.wait_until(env_.clock.now() + kPoolRecheckInterval);
    }
  }
  co_return caller_cancelled();
}

// Equally busy nodes take turns.
std::optional<NodeId> OrderSender::least_busy(const Order& order) const {
  const bool stays_here =
      !can_all_nodes_mark_ && std::ranges::any_of(order.tasks, [](const VersionTask& task) {
        return task.action == kMarkAction;
      });
  const std::set<NodeId> only_self{parts_.self};
  std::optional<NodeId> best;
  std::pair best_rank{std::max<std::size_t>(kOrdersPerNodeMin, requests_max_ / 2), false};
  for (const NodeId node : stays_here ? only_self : up_) {
    const auto paused = paused_until_.find(node);
    if (paused != paused_until_.end() && env_.clock.now() < paused->second) continue;
    const auto orders = busy_.find(node);
    const std::pair rank{orders == busy_.end() ? 0 : orders->second, node <= last_reserved_};
    if (rank >= best_rank) continue;
    best = node;
    best_rank = rank;
  }
  return best;
}

Task<Result<OrderStatus>> OrderSender::run(Caller* caller, NodeId node, const Order* order) {
  for (;;) {
    Result<OrderStatus> status = co_await follow(caller, node, order);
    if (--busy_[node] == 0) busy_.erase(node);
    order_ended_.notify_all();
    if (caller->is_cancelled) co_return caller_cancelled();
    if (status) co_return status;
    telemetry::log_warn(
        "failed to run an import order on a node; sending it again",
        {{"worker", telemetry::node_name(node)}, {"error", status.error().to_string()}});
    paused_until_[node] = env_.clock.now() + kFailedNodePause;
    PREDA_CO_TRY(node, co_await reserve(caller, order));
  }
}

Task<Result<OrderStatus>> OrderSender::follow(Caller* caller, NodeId node, const Order* order) {
  const std::uint64_t id = env_.random.next_u64();
  Transfer counted;
  for (bool is_first = true;; is_first = false) {
    OrderRequest request{.id = id, .cancels = caller->is_cancelled, .requests_max = requests_max_};
    if (is_first) request.order = *order;
    if (bytes_per_second_ > 0)
      request.bytes_per_second = std::max<std::uint64_t>(1, bytes_per_second_ / busy_.size());
    const bool cancels = request.cancels;
    PREDA_CO_TRY(OrderStatus status, co_await send(node, std::move(request)));
    if (cancels) co_return caller_cancelled();
    caller->transfer.bytes += status.bytes_read - counted.bytes;
    caller->transfer.versions += status.versions_copied - counted.versions;
    counted = {status.bytes_read, status.versions_copied};
    if (!status.has_ended) continue;
    if (status.abort_reason.empty() && status.results.size() != order->tasks.size())
      co_return make_error(ErrorCode::Unavailable, "the worker gave up the order");
    // Only this node may be unable to reach the source.
    if (!status.abort_reason.empty() && reason_of(status.abort_error()) != Reason::import_fenced)
      status.abort_reason += " (on node " + telemetry::node_name(node) + ")";
    co_return status;
  }
}

Task<Result<OrderStatus>> OrderSender::send(NodeId node, OrderRequest request) {
  if (node == parts_.self) co_return co_await parts_.worker.serve(std::move(request));
  BufferChain body{Buffer::take(encode_json(request))};
  PREDA_CO_TRY(const Buffer response,
               co_await parts_.client.call(node, rpc::MessageType::import_order, std::move(body),
                                           env_.clock.now() + kPoolCallTimeout));
  OrderStatus status;
  PREDA_CO_CHECK(decode_json(response.text(), status));
  co_return status;
}

}  // namespace predastore::importer
