#include "cluster/health/catch_up.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "chunk/options.h"
#include "cluster/health/voter_check.h"
#include "cluster/members/registry.h"

namespace predastore::cluster {
namespace {

constexpr Duration kUploadCheckTimeout = 750ms;
constexpr int kIncompleteRoundsMax = 3;
constexpr Duration kFallbackAfter = 15s;  // an ordinary start is ready sooner

}  // namespace

bool awaits_shard_on(const meta::RepairItem& item, NodeId node) {
  std::size_t lost = 0;
  bool is_lost_on_node = false;
  for (std::size_t role = 0; role < item.layout.places.size(); ++role) {
    const ShardPlace& place = item.layout.places[role];
    const bool is_damaged =
        std::ranges::count(item.damaged, ShardRole{static_cast<std::uint8_t>(role)}) > 0;
    if (!place.is_stored || (!place.is_missing && !is_damaged)) continue;
    ++lost;
    is_lost_on_node = is_lost_on_node || place.node == node;
  }
  return is_lost_on_node && lost <= item.layout.rs.parity_shards;
}

bool is_fallback_node(NodeId self, std::vector<NodeRecord> nodes, const NodeStatuses& responses) {
  const auto is_ready = [](const auto& response) { return !response.second.is_catching_up; };
  std::erase_if(nodes, [&](const NodeRecord& node) {
    const auto found = responses.find(node.node);
    return found == responses.end() || found->second.is_starting;
  });
  if (nodes.size() < 2 || std::ranges::any_of(responses, is_ready)) return false;
  const auto ordinal = [](const NodeRecord& node) {
    return std::pair{node.name.size(), node.name};
  };
  return std::ranges::min_element(nodes, {}, ordinal)->node == self;
}

Task<bool> CatchUp::is_fallback() {
  if (!connected_at_ || clock_.now() - *connected_at_ < kFallbackAfter) co_return false;
  const std::vector<NodeId> ids = member_ids(node_.registry.nodes());
  const NodeStatuses responses =
      co_await node_.peers.ping_all(ids, clock_.now() + kUploadCheckTimeout);
  co_return is_fallback_node(node_.local.node_id, node_.registry.nodes(), responses);
}

Task<Result<void>> CatchUp::check(Instant deadline) {
  PREDA_CO_TRY(const meta::ClusterState state, co_await node_.meta.cluster_state(deadline));
  // No other node relies on the only node, and no other node could serve its clients.
  if (std::ranges::count(state.nodes, false, &NodeRecord::is_departed) == 1)
    co_return Result<void>{};
  if (!connected_at_) connected_at_ = clock_.now();

  PREDA_CO_TRY(const VoterFacts voters,
               co_await fetch_voter_facts(&node_.members, &node_.meta, deadline));
  const NodeStatus own = node_.peers.self().status();
  std::string problem = voter_problem(voters, own.node, own.replica);
  if (!problem.empty()) co_return make_error(ErrorCode::Unavailable, std::move(problem));

  // Drives are checked before the queue, because reconciling a drive adds to the queue.
  if (!are_drives_good(own) || is_verifying_shards(own) || own.heal.reports_waiting > 0) {
    scanned_to_.clear();
    co_return make_error(ErrorCode::Unavailable, "a drive has failed or is being verified");
  }
  // Gateways write without this node until their backoff expires.
  if (clock_.now() - *connected_at_ < chunk::ChunkOptions{}.backoff_max + 1s)
    co_return make_error(ErrorCode::Unavailable, "the other nodes are reconnecting");
  // Uploads are checked before the queue, because their commits add to the queue.
  PREDA_CO_CHECK(co_await check_uploads(std::min(deadline, clock_.now() + kUploadCheckTimeout)));
  co_return co_await check_repair_queue(deadline);
}

// A node that repeatedly fails to respond counts as down, and so do its uploads.
Task<Result<void>> CatchUp::check_uploads(Instant deadline) {
  const NodeStatus own = node_.peers.self().status();
  const std::vector<NodeId> nodes = member_ids(node_.registry.nodes());
  const NodeStatuses responses = co_await node_.peers.ping_all(nodes, deadline);
  incomplete_rounds_ = responses.size() < nodes.size() ? incomplete_rounds_ + 1 : 0;
  for (const auto& [id, gateway] : responses) {
    if (!has_upload_without(gateway, own)) continue;
    scanned_to_.clear();
    co_return make_error(ErrorCode::Unavailable,
                         "uploads in flight may lack their shards on this node");
  }
  if (incomplete_rounds_ > 0 && incomplete_rounds_ <= kIncompleteRoundsMax)
    co_return make_error(ErrorCode::Unavailable, "another node has not reported its uploads");
  co_return Result<void>{};
}

Task<Result<void>> CatchUp::check_repair_queue(Instant deadline) {
  constexpr std::uint32_t kQueuePageItems = 500;
  while (clock_.now() < deadline) {
    PREDA_CO_TRY(const auto page,
                 co_await node_.meta.repair_queue_after(scanned_to_, kQueuePageItems, deadline));
    if (page.empty()) co_return Result<void>{};
    for (const meta::RepairItem& item : page) {
      if (!awaits_shard_on(item, node_.local.node_id)) continue;
      scanned_to_.clear();
      co_return make_error(
          ErrorCode::Unavailable,
          "shards of this node are waiting for repair; see `predastore heal status`");
    }
    scanned_to_ = chunk_key(page.back().layout.object_id, page.back().layout.chunk_index);
    if (page.size() < kQueuePageItems) co_return Result<void>{};
  }
  co_return make_error(ErrorCode::TimedOut, "the repair queue is being checked");
}

}  // namespace predastore::cluster
