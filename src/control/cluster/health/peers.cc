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

Task<Result<NodeStatus>> Peers::ping(NodeId node, Instant deadline) {
  if (node == self_.id) co_return self_.status();
  // The body is one byte with the sender's level. Releases up to 0.7.0 send none, and ignore it.
  BufferChain body{Buffer::take(std::string(1, static_cast<char>(self_.known_level)))};
  PREDA_CO_TRY(const Buffer response,
               co_await client_.call(node, rpc::MessageType::ping, std::move(body), deadline));
  co_return decode_node_status(response);
}

Task<NodeStatuses> Peers::ping_all(std::vector<NodeId> nodes, Instant deadline) {
  NodeStatuses statuses;
  TaskGroup pings{env_.executor, env_.clock};
  for (const NodeId node : nodes) pings.spawn(collect(node, deadline, &statuses));
  (void)co_await pings.join();
  co_return statuses;
}

Task<void> Peers::collect(NodeId node, Instant deadline, NodeStatuses* statuses) {
  auto status = co_await ping(node, deadline);
  if (status) statuses->emplace(node, *std::move(status));
}

Task<void> Peers::answer(rpc::Call call) const {
  const std::string_view level = call.body().text();
  const bool is_earlier = level.empty() || level.front() < static_cast<char>(self_.known_level);
  if (is_earlier && self_.awaits_upgrade && self_.awaits_upgrade()) {
    Error waiting =
        make_error(ErrorCode::Unavailable, "it runs a newer release, and waits until all nodes do");
    co_await call.answer(std::move(waiting));
    co_return;
  }
  BufferChain body{Buffer::take(encode_node_status(self_.status()))};
  co_await call.answer(std::move(body));
}

}  // namespace predastore::cluster
