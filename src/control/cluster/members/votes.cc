#include "cluster/members/votes.h"

#include <algorithm>
#include <utility>

#include "cluster/members/large_cluster.h"
#include "meta/settings.h"
#include "repair/healing/repair_settings.h"
#include "telemetry/log.h"
#include "telemetry/node_names.h"

namespace predastore::cluster {
namespace {

constexpr Duration kInterval = 1s;
constexpr Duration kAskTimeout = 1s;
constexpr Duration kTimeout = 10s;
// A leader acts only on a silence that it has observed itself for this long.
constexpr Duration kSilenceMin = 3s;
// A replica that is damaged or short of resources gets this long to recover on its own node.
constexpr Duration kStoppedGrace = 15s;
// An operator's command stores the number of voters before it changes the voters.
constexpr Duration kOperatorGrace = 5s;
// `node replace` can have a surplus voter for a moment, and a new leader has not heard everyone.
constexpr Duration kSurplusGrace = 2s;
constexpr std::uint64_t kCaughtUpLagMax = 128;  // entries

std::string_view name_of(raft::MemberChange::Kind kind) {
  switch (kind) {
    case raft::MemberChange::Kind::add_learner: return "learner";
    case raft::MemberChange::Kind::promote: return "voter";
    case raft::MemberChange::Kind::demote: return "demoted to learner";
    case raft::MemberChange::Kind::remove: break;
  }
  return "removed";
}

std::vector<VoteNode> nodes_of(const meta::Topology& topology, const raft::GroupStatus& group,
                               std::uint64_t commit_index) {
  std::vector<VoteNode> nodes;
  for (const NodeRecord& record : topology.nodes) {
    VoteNode node;
    node.node = record.node;
    node.is_draining = topology.draining.contains(record.node);
    node.has_departed = record.is_departed;
    const auto slot = std::ranges::find(topology.ring.slots, record.node, &RingSlot::node);
    node.is_in_ring = slot != topology.ring.slots.end();
    if (node.is_in_ring) node.zone = slot->zone;
    for (const raft::MemberStatus& each : group.members) {
      if (each.member.node != record.node) continue;
      node.is_replaced = node.has_replica;
      node.has_replica = true;
      node.votes = node.votes || each.member.is_voter;
      node.is_up = node.is_up || each.is_heard;
      node.leads = node.leads || each.member.id == group.self;
      node.is_caught_up = !each.needs_snapshot && !each.is_state_damaged && each.stored_index > 0 &&
                          each.stored_index + kCaughtUpLagMax >= commit_index;
    }
    nodes.push_back(std::move(node));
  }
  return nodes;
}

// The next step if all nodes without a replica were up.
std::optional<VoteStep> step_with_all_spares(std::vector<VoteNode> nodes, VoteGoal goal) {
  for (VoteNode& node : nodes) node.is_up = node.is_up || !node.has_replica;
  return next_vote_step(nodes, goal);
}

bool has_same_members(const raft::GroupStatus& left, const raft::GroupStatus& right) {
  return std::ranges::equal(left.members, right.members, {}, &raft::MemberStatus::member,
                            &raft::MemberStatus::member);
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
  if (is_stopping() || !members_.leads()) co_return Result<void>{};
  const raft::GroupStatus group = members_.group();
  std::vector<VoteNode> nodes = nodes_of(topology, group, members_.status().commit_index);
  const auto voters = static_cast<std::size_t>(std::ranges::count_if(nodes, &VoteNode::votes));
  if (voters == 0) co_return Result<void>{};
  const bool is_large = is_large_cluster(topology);
  PREDA_CO_TRY(const std::size_t aim, co_await wanted(voters, is_large, deadline));
  if (aim == 0 || is_stopping()) co_return Result<void>{};
  observe(group, nodes, aim);
  const bool has_all_voters = staying_voters(nodes) == aim;
  PREDA_CO_TRY(const std::optional<VoteStep> step, co_await plan(std::move(nodes), deadline));
  if (is_stopping() || !has_same_members(group, members_.group())) co_return Result<void>{};
  Result<void> changed;
  if (step) changed = co_await members_.change_node(step->kind, step->node, deadline);
  if (!changed && step->kind == raft::MemberChange::Kind::add_learner)
    ++seen_.failed_additions[step->node];
  if (!step || !changed) {
    co_await ping_suspects();
    co_return changed;
  }
  telemetry::log_info("changed the metadata voters", {{"node", telemetry::node_name(step->node)},
                                                      {"now", name_of(step->kind)},
                                                      {"voters_wanted", aim}});
  // The second half of an exchange follows immediately.
  if (has_all_voters && step->kind == raft::MemberChange::Kind::promote)
    seen_.trims_at = env_.clock.now();
  if (has_all_voters && step->kind != raft::MemberChange::Kind::add_learner) wake();
  co_return Result<void>{};
}

void Votes::observe(const raft::GroupStatus& group, std::vector<VoteNode>& nodes,
                    std::size_t voter_count) {
  const Instant now = env_.clock.now();
  const std::uint64_t term = members_.status().term;
  if (seen_.term != term) {
    seen_ = {};
    seen_.term = term;
  }
  if (std::exchange(seen_.voter_count, voter_count) != voter_count) seen_.voter_count_since = now;
  observe_stalls(group, nodes);
  for (VoteNode& node : nodes) {
    if (node.has_replica) seen_.failed_additions[node.node] = 0;
    node.failed_additions = seen_.failed_additions[node.node];
    if (node.is_up) seen_.heard.insert(node.node);
    if (node.votes && !node.is_up) {
      seen_.silent.try_emplace(node.node, Silence{now});
    } else {
      seen_.silent.erase(node.node);
    }
  }
  if (staying_voters(nodes) <= voter_count) {
    seen_.trims_at.reset();
  } else if (!seen_.trims_at) {
    seen_.trims_at = now + kSurplusGrace;
  }
}

// A blocked replica confirms heartbeats but adds nothing to a write quorum, so it counts as down.
void Votes::observe_stalls(const raft::GroupStatus& group, std::vector<VoteNode>& nodes) {
  const std::uint64_t commit_index = members_.status().commit_index;
  std::map<NodeId, Stall> stalled;
  for (const raft::MemberStatus& each : group.members) {
    if (!each.is_heard || each.stored_index >= commit_index) continue;
    const auto known = seen_.stalled.find(each.member.node);
    const bool lasts =
        known != seen_.stalled.end() && known->second.stored_index == each.stored_index;
    stalled[each.member.node] = lasts ? known->second : Stall{each.stored_index, env_.clock.now()};
    stalled[each.member.node].is_learner = !each.member.is_voter;
  }
  seen_.stalled = std::move(stalled);
  for (VoteNode& node : nodes) {
    const auto stall = seen_.stalled.find(node.node);
    if (stall != seen_.stalled.end() && stall->second.is_blocked) node.is_up = false;
  }
}

// Reads settings and pings nodes only if the step can depend on them.
Task<Result<std::optional<VoteStep>>> Votes::plan(std::vector<VoteNode> nodes, Instant deadline) {
  std::optional<VoteStep> step;
  VoteGoal goal{seen_.voter_count, true};
  if (seen_.silent.empty() && !step_with_all_spares(nodes, goal)) co_return step;
  if (seen_.trims_at && env_.clock.now() < *seen_.trims_at) co_return step;
  PREDA_CO_TRY(const auto is_chosen,
               co_await meta::settings::kIsVoterCountChosen.get(meta_, deadline));
  if (is_chosen && env_.clock.now() < seen_.voter_count_since + kOperatorGrace) co_return step;
  // The commands that choose the number also name the nodes.
  goal.spreads_zones = !is_chosen;
  PREDA_CO_CHECK(co_await apply_settings(&nodes, deadline));
  if (next_vote_step(nodes, goal) != step_with_all_spares(nodes, goal))
    co_await ping_spares(&nodes);
  co_return next_vote_step(nodes, goal);
}

// `nodes` is the caller's, which waits.
Task<Result<void>> Votes::apply_settings(std::vector<VoteNode>* nodes, Instant deadline) {
  PREDA_CO_TRY(const auto promotions, co_await meta::settings::kPromotion.list(meta_, deadline));
  PREDA_CO_TRY(const repair::RepairSettings settings,
               co_await repair::fetch_repair_settings(&meta_, deadline));
  const Duration delay = std::chrono::seconds{settings.rebuild_after_seconds};
  for (VoteNode& node : *nodes) {
    const std::string id = meta::settings::id_of(node.node);
    node.awaits_vote =
        std::ranges::any_of(promotions, [&id](const auto& each) { return each.first == id; });
    node.is_in_maintenance = settings.maintenance.contains(node.node);
    const auto silence = seen_.silent.find(node.node);
    if (silence == seen_.silent.end()) continue;
    const Duration silent_for = env_.clock.now() - silence->second.since;
    if (silent_for < kSilenceMin) continue;
    // The stored outage carries the downtime across leaders. It concerns the node's shards, so it
    // does not count if this leader has heard the replica.
    const auto outage = settings.outages.nodes.find(node.node);
    const bool is_overdue = outage != settings.outages.nodes.end() &&
                            !seen_.heard.contains(node.node) &&
                            outage->second.down_seconds >= settings.rebuild_after_seconds;
    node.has_failed = silence->second.is_stopped ||
                      (settings.rebuild_after_seconds != 0 && (silent_for >= delay || is_overdue));
  }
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
  PREDA_CO_TRY(const auto is_chosen, co_await kIsVoterCountChosen.get(meta_, deadline));
  if (is_chosen) co_return count;
  meta::SettingChange raise{kVoterCount.key(), std::to_string(count),
                            std::to_string(kLargeClusterVoters)};
  PREDA_CO_CHECK(co_await meta_.change_setting(std::move(raise), deadline));
  co_return std::size_t{kLargeClusterVoters};
}

// The Raft group reports nothing about nodes without a replica. `nodes` is the caller's.
Task<void> Votes::ping_spares(std::vector<VoteNode>* nodes) {
  std::vector<NodeId> spares;
  for (const VoteNode& node : *nodes) {
    if (!node.has_replica && !node.is_draining && !node.has_departed) spares.push_back(node.node);
  }
  const NodeStatuses statuses =
      co_await peers_.ping_all(std::move(spares), env_.clock.now() + kAskTimeout);
  for (const auto& [node, status] : statuses) {
    std::ranges::find(*nodes, node, &VoteNode::node)->is_up =
        status.drive.is_available && status.replica.failure.empty();
  }
}

Task<void> Votes::ping_suspects() {
  std::vector<NodeId> suspects;
  for (const auto& [node, silence] : seen_.silent) {
    if (env_.clock.now() - silence.since >= kStoppedGrace) suspects.push_back(node);
  }
  for (const auto& [node, stall] : seen_.stalled) {
    if (env_.clock.now() - stall.since >= kStoppedGrace && std::ranges::count(suspects, node) == 0)
      suspects.push_back(node);
  }
  if (suspects.empty()) co_return;
  const NodeStatuses statuses =
      co_await peers_.ping_any_build(std::move(suspects), env_.clock.now() + kAskTimeout);
  const auto reports_failure = [&statuses](NodeId node) {
    const auto status = statuses.find(node);
    return status != statuses.end() && !status->second.replica.failure.empty();
  };
  for (auto& [node, silence] : seen_.silent) silence.is_stopped = reports_failure(node);
  for (auto& [node, stall] : seen_.stalled) {
    // A learner without space for the snapshot keeps running, and reports no failure.
    const bool is_full = statuses.contains(node) && statuses.at(node).is_metadata_full;
    stall.is_blocked = reports_failure(node) || (stall.is_learner && is_full);
  }
}

}  // namespace predastore::cluster
