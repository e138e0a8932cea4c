#include "cluster/members/votes.h"

#include <algorithm>

#include "cluster/members/large_cluster.h"
#include "meta/settings.h"
#include "telemetry/log.h"
#include "telemetry/node_names.h"

namespace predastore::cluster {
namespace {

constexpr Duration kInterval = 1s;
constexpr Duration kAskTimeout = 1s;
constexpr Duration kTimeout = 10s;

std::string_view name_of(raft::MemberChange::Kind kind) {
  switch (kind) {
    case raft::MemberChange::Kind::add_learner: return "learner";
    case raft::MemberChange::Kind::promote: return "voter";
    case raft::MemberChange::Kind::demote: return "demoted to learner";
    case raft::MemberChange::Kind::remove: break;
  }
  return "removed";
}

std::vector<VoteNode> nodes_of(const meta::Topology& topology, const raft::GroupStatus& group) {
  std::vector<VoteNode> nodes;
  for (const NodeRecord& record : topology.nodes) {
    VoteNode node;
    node.node = record.node;
    node.is_draining = topology.draining.contains(record.node);
    node.has_departed = record.is_departed;
    const auto slot = std::ranges::find(topology.ring.slots, record.node, &RingSlot::node);
    if (slot != topology.ring.slots.end()) node.zone = slot->zone;
    for (const raft::MemberStatus& each : group.members) {
      if (each.member.node != record.node) continue;
      node.is_replaced = node.has_replica;
      node.has_replica = true;
      node.votes = node.votes || each.member.is_voter;
      node.is_up = node.is_up || each.is_heard;
    }
    nodes.push_back(std::move(node));
  }
  return nodes;
}

}  // namespace

Votes::Votes(Environment env, meta::MetaService& meta, MemberReplica& members, Peers& peers)
    : PeriodicTask(env.clock, {.name = "voter-count", .interval = kInterval}),
      env_(env),
      meta_(meta),
      members_(members),
      peers_(peers) {}

Task<Result<void>> Votes::run_once() {
  const Instant deadline = env_.clock.now() + kTimeout;
  PREDA_CO_TRY(const auto topology, co_await meta_.topology(deadline));
  if (is_stopping()) co_return Result<void>{};
  std::vector<VoteNode> nodes = nodes_of(topology, members_.group());
  const auto voters = static_cast<std::size_t>(std::ranges::count_if(nodes, &VoteNode::votes));
  if (voters == 0) co_return Result<void>{};  // it leads no more
  const bool is_large = is_large_cluster(topology);
  PREDA_CO_TRY(const std::size_t aim, co_await wanted(voters, is_large, deadline));
  if (aim == 0 || is_stopping()) co_return Result<void>{};
  if (staying_voters(nodes) < aim) co_await ask_nodes(&nodes, env_.clock.now() + kAskTimeout);
  const auto step = next_vote_step(nodes, aim);
  if (!step || is_stopping()) co_return Result<void>{};
  PREDA_CO_CHECK(co_await members_.change_node(step->kind, step->node, deadline));
  telemetry::log_info("changed the metadata voters", {{"node", telemetry::node_name(step->node)},
                                                      {"now", name_of(step->kind)},
                                                      {"voters_wanted", aim}});
  co_return Result<void>{};
}

// Stores the count, so that it persists when nodes leave.
Task<Result<std::size_t>> Votes::wanted(std::size_t voters, bool is_large, Instant deadline) {
  using meta::settings::kIsVoterCountChosen;
  using meta::settings::kVoterCount;
  PREDA_CO_TRY(const auto stored, co_await kVoterCount.get(meta_, deadline));
  if (!stored) {
    // The configuration of a cluster that was founded large names its voters.
    if (is_large && voters > 1) {
      PREDA_CO_CHECK(co_await kIsVoterCountChosen.put(meta_, 1, deadline));
    }
    const std::size_t count = std::max(voters, kVotersMin);
    meta::SettingChange first{kVoterCount.key(), std::nullopt, std::to_string(count)};
    PREDA_CO_CHECK(co_await meta_.change_setting(std::move(first), deadline));
    co_return count;
  }
  const std::size_t count = *stored;
  if (!is_large || count != kVotersMin) co_return count;
  // An older node would not record that an operator chose the count.
  PREDA_CO_TRY(const bool is_supported,
               co_await meta_.has_reached(feature::kLargeClusterDefaults, deadline));
  PREDA_CO_TRY(const auto is_chosen, co_await kIsVoterCountChosen.get(meta_, deadline));
  if (!is_supported || is_chosen) co_return count;
  meta::SettingChange raise{kVoterCount.key(), std::to_string(count),
                            std::to_string(kLargeClusterVoters)};
  PREDA_CO_CHECK(co_await meta_.change_setting(std::move(raise), deadline));
  co_return std::size_t{kLargeClusterVoters};
}

// Of those without a replica the group says nothing.
Task<void> Votes::ask_nodes(std::vector<VoteNode>* nodes, Instant deadline) {
  std::vector<NodeId> candidates;
  for (const VoteNode& node : *nodes) {
    if (!node.has_replica && !node.is_draining && !node.has_departed)
      candidates.push_back(node.node);
  }
  const NodeStatuses statuses = co_await peers_.ping_all(std::move(candidates), deadline);
  for (const auto& [node, status] : statuses)
    std::ranges::find(*nodes, node, &VoteNode::node)->is_up = status.drive.is_available;
}

}  // namespace predastore::cluster
