#include "cluster/health/peers.h"

#include "env/sync.h"

namespace predastore::cluster {

std::vector<NodeId> member_ids(const std::vector<NodeRecord>& nodes) {
  std::vector<NodeId> ids;
  for (const NodeRecord& node : nodes) {
    if (!node.is_departed) ids.push_back(node.node);
  }
  return ids;
}

BufferChain ping_body(FeatureLevel known_level) {
  return BufferChain{Buffer::take(std::string(1, static_cast<char>(known_level)))};
}

Task<Result<NodeStatus>> Peers::ping(NodeId node, Instant deadline) {
  PREDA_CO_TRY(NodeStatus status, co_await fetch_status(node, deadline));
  if (node != self_.id && is_outdated(status))
    co_return make_error(ErrorCode::Unavailable,
                         "its release is too old for the cluster. Upgrade it, and restart it");
  co_return status;
}

Task<NodeStatuses> Peers::ping_all(std::vector<NodeId> nodes, Instant deadline) {
  NodeStatuses statuses = co_await ping_any_build(std::move(nodes), deadline);
  std::erase_if(statuses, [this](const auto& each) {
    return each.first != self_.id && is_outdated(each.second);
  });
  co_return statuses;
}

// Below the served levels, the upgrade must see every node that runs, and waits for it.
bool Peers::is_outdated(const NodeStatus& status) const {
  const FeatureLevel level = self_.cluster_level ? self_.cluster_level() : feature::kBase;
  return level >= kLowestServedLevel && status.feature_level < level;
}

Task<Result<NodeStatus>> Peers::fetch_status(NodeId node, Instant deadline) {
  if (node == self_.id) co_return self_.status();
  BufferChain body = ping_body(self_.known_level);
  PREDA_CO_TRY(const Buffer response,
               co_await client_.call(node, rpc::MessageType::ping, std::move(body), deadline));
  co_return decode_node_status(response);
}

Task<NodeStatuses> Peers::ping_any_build(std::vector<NodeId> nodes, Instant deadline) {
  NodeStatuses statuses;
  TaskGroup pings{env_.executor, env_.clock};
  for (const NodeId node : nodes) pings.spawn(collect(node, deadline, &statuses));
  (void)co_await pings.join();
  co_return statuses;
}

Task<void> Peers::collect(NodeId node, Instant deadline, NodeStatuses* statuses) {
  auto status = co_await fetch_status(node, deadline);
  // A node that misses the upgrade may return with its old package.
  if (!status && self_.awaits_upgrade && self_.awaits_upgrade()) upgraded_.erase(node);
  if (status) statuses->emplace(node, *std::move(status));
}

Task<void> Peers::answer(rpc::Call call) {
  const std::string_view level = call.body().text();
  const bool is_earlier = level.empty() || level.front() < static_cast<char>(self_.known_level);
  if (is_earlier)
    upgraded_.erase(call.peer());
  else
    upgraded_.insert(call.peer());
  if (is_earlier && self_.awaits_upgrade && self_.awaits_upgrade()) {
    Error waiting = make_error(ErrorCode::Unavailable,
                               "it runs a newer release, and waits until all nodes do. Upgrade the "
                               "others, or return it to its old package");
    co_await call.answer(std::move(waiting));
    co_return;
  }
  BufferChain body{Buffer::take(encode_node_status(self_.status()))};
  co_await call.answer(std::move(body));
}

}  // namespace predastore::cluster
