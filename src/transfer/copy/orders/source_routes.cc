#include "copy/orders/source_routes.h"

#include <utility>

#include "telemetry/log.h"
#include "telemetry/node_names.h"

namespace predastore::copy {
namespace {

constexpr Duration kRouteProbeTimeout = 3s;
constexpr Duration kRouteCheckPause = 3s;      // after progress or a check
constexpr Duration kRouteRecheckTimeout = 2s;  // the job waits for it
constexpr Duration kRouteRecheckInterval = 10s;
constexpr Duration kUnusedRouteLifetime = 10min;

// Any response proves the route, also a denial.
std::string route_probe() {
  s3source::Request request;
  request.method = "HEAD";
  return s3source::encode_relayed(request);
}

}  // namespace

Error directory_node_error(const DirectorySpec& directories, const Error& error) {
  return make_error(ErrorCode::Unavailable,
                    "node " + directories.node +
                        " has the directories, but is unavailable: " + error.to_string());
}

bool SourceRoutes::avoids(const SourceSpec& source, NodeId node) {
  return route(source, node).unreachable && choose_other(source, node);
}

void SourceRoutes::note_progress(const SourceSpec& source, NodeId node) {
  route(source, node).check_due = env_.clock.now() + kRouteCheckPause;
}

// The other node goes first, so that the end of an outage does not look like a missing route.
Task<void> SourceRoutes::check(const SourceSpec& source, NodeId node, const bool* is_cancelled) {
  if (source.directories) co_return;
  if (route(source, node).unreachable || env_.clock.now() < route(source, node).check_due)
    co_return;
  route(source, node).check_due = env_.clock.now() + 2 * kRouteProbeTimeout;
  Call probe{source, route_probe(), env_.clock.now() + kRouteProbeTimeout, is_cancelled};
  const Result<std::string> other = co_await send_from_other(node, probe);
  if (!other) co_return;
  probe.deadline = env_.clock.now() + kRouteProbeTimeout;
  const Result<std::string> own = co_await send_from(node, probe);
  if (own || own.error().code == ErrorCode::Cancelled) co_return;
  route(source, node).unreachable = source;
  telemetry::log_warn("failed to reach the source from a node; other nodes took over its work",
                      {{"worker", telemetry::node_name(node)},
                       {"source", source.endpoint},
                       {"error", own.error().to_string()}});
}

Task<void> SourceRoutes::recheck() {
  const Instant now = env_.clock.now();
  if (now < recheck_due_) co_return;
  recheck_due_ = now + kRouteRecheckInterval;
  std::erase_if(routes_, [now](const auto& entry) {
    return now - entry.second.used_at > kUnusedRouteLifetime;
  });
  auto oldest = routes_.end();
  for (auto each = routes_.begin(); each != routes_.end(); ++each) {
    if (!each->second.unreachable || !up_.contains(each->first.second)) continue;
    if (oldest == routes_.end() || each->second.check_due < oldest->second.check_due) oldest = each;
  }
  if (oldest == routes_.end()) co_return;
  oldest->second.check_due = now;
  const NodeId node = oldest->first.second;
  const SourceSpec source = *oldest->second.unreachable;
  const Call probe{source, route_probe(), now + kRouteRecheckTimeout};
  const Result<std::string> response = co_await send_from(node, probe);
  if (!response) co_return;
  route(source, node).unreachable.reset();
  telemetry::log_info("a node reached the source again",
                      {{"worker", telemetry::node_name(node)}, {"source", source.endpoint}});
}

Task<Result<std::string>> SourceRoutes::send(const Call& call) {
  if (const auto& directories = call.source.directories) {
    const NodeId node{directories->node_id};
    Result<std::string> reply = co_await send_from(node, call);
    if (reply || reply.error().code == ErrorCode::Cancelled) co_return reply;
    co_return directory_node_error(*directories, reply.error());
  }
  PREDA_CO_TRY(std::string response, co_await send_from_other(self_, call));
  co_await check(call.source, self_, call.is_cancelled);
  co_return response;
}

// A new CA or key may have repaired the route, so the next probe uses them.
SourceRoutes::Route& SourceRoutes::route(const SourceSpec& source, NodeId node) {
  Route& found = routes_[{source.endpoint, node}];
  found.used_at = env_.clock.now();
  if (found.unreachable) found.unreachable = source;
  return found;
}

std::optional<NodeId> SourceRoutes::choose_other(const SourceSpec& source, NodeId excluded) {
  std::optional<NodeId> first;
  for (const NodeId node : up_) {
    if (node == excluded || route(source, node).unreachable) continue;
    if (node > last_failed_) return node;
    if (!first) first = node;
  }
  return first;
}

Task<Result<std::string>> SourceRoutes::send_from_other(NodeId excluded, const Call& call) {
  const std::optional<NodeId> node = choose_other(call.source, excluded);
  if (!node) co_return make_error(ErrorCode::Unavailable, "no other node can reach the source");
  Result<std::string> response = co_await send_from(*node, call);
  if (!response && response.error().code != ErrorCode::Cancelled) last_failed_ = *node;
  co_return response;
}

// The order changes nothing, so an abandoned one is left to its lease.
Task<Result<std::string>> SourceRoutes::send_from(NodeId node, const Call& call) {
  OrderRequest request{.id = env_.random.next_u64(), .is_forwarding = true};
  request.order.emplace().context.source = call.source;
  request.order->tasks.push_back({.action = Action::forward, .argument = call.request});
  while (call.is_cancelled == nullptr || !*call.is_cancelled) {
    if (env_.clock.now() >= call.deadline)
      co_return make_error(ErrorCode::TimedOut, "the source did not respond");
    PREDA_CO_TRY(OrderStatus status, co_await poll_(node, request));
    request.order.reset();
    if (!status.has_ended) continue;
    if (status.results.size() != 1 || status.results.front().outcome != Outcome::done)
      co_return status.abort_error();
    co_return std::move(status.results.front().detail);
  }
  co_return make_error(ErrorCode::Cancelled);
}

}  // namespace predastore::copy
