#include "cluster/upgrades/upgrades.h"

#include <fmt/format.h>

#include <utility>

#include "cluster/upgrades/upgrade_obstacles.h"
#include "telemetry/log.h"
#include "telemetry/node_names.h"

namespace predastore::cluster {
namespace {

constexpr Duration kLookTimeout = 10s;
constexpr Duration kAskTimeout = 1500ms;
constexpr Duration kUnservedInterval = 500ms;  // of the leader, while clients wait
constexpr Duration kTransferTimeout = 2s;
constexpr Duration kTransferPause = 10s;  // a leader accepts no command during an attempt

std::uint32_t number_of(FeatureLevel level) { return static_cast<std::uint32_t>(level); }

}  // namespace

meta::UpgradeFacts upgrade_facts(const meta::ClusterState& state) {
  meta::UpgradeFacts facts;
  facts.level = state.feature_level;
  facts.write_epoch = state.write_epoch;
  facts.nodes = member_ids(state.nodes);
  return facts;
}

Upgrades::Upgrades(Environment env, UpgradeOptions options, meta::MetaService& meta, Peers& peers,
                   raft::Replica& replica, const Registry& registry)
    : PeriodicTask(env.clock, {.name = "upgrade", .interval = options.interval}),
      env_(env),
      options_(std::move(options)),
      meta_(meta),
      peers_(peers),
      replica_(replica),
      registry_(registry) {}

Instant Upgrades::next_run(Instant now) {
  return is_unserved_ ? now + kUnservedInterval : PeriodicTask::next_run(now);
}

Task<Result<void>> Upgrades::run_once() {
  if (is_unserved_ && !peers_.self().is_leader() && env_.clock.now() < follower_looks_at_)
    co_return Result<void>{};
  follower_looks_at_ = env_.clock.now() + options_.interval;
  const Instant deadline = env_.clock.now() + kLookTimeout;
  PREDA_CO_TRY(auto record, co_await meta::load_upgrade(&meta_, deadline));
  PREDA_CO_TRY(const auto state, co_await meta_.cluster_state(deadline));
  if (is_stopping()) co_return Result<void>{};
  Result<void> led;
  is_unserved_ = state.feature_level < options_.lowest_served_level;
  if (is_unserved_)
    led = co_await leave_unserved_level(state, &record, deadline);
  else if (peers_.self().is_leader() && !options_.is_read_only)
    led = co_await lead(state, &record, deadline);
  if (!led && !is_stopping())
    telemetry::log_warn("failed to check or raise the feature level",
                        {{"error", led.error().to_string()}});
  note_refused(state, record);
  co_return led;
}

// `record` is the caller's, which waits for this. The nodes are asked anew each time, so that a
// node that has gone back to an earlier build since is known to have.
Task<Result<void>> Upgrades::lead(meta::ClusterState state, meta::UpgradeRecord* record,
                                  Instant deadline) {
  meta::UpgradeFacts facts = upgrade_facts(state);
  const NodeStatuses statuses =
      co_await peers_.ping_any_build(facts.nodes, env_.clock.now() + kAskTimeout);
  PREDA_CO_CHECK(co_await record_builds(statuses, record, deadline));
  std::erase_if(facts.nodes, [&](NodeId node) {
    return record->is_excused(node, facts.level) && !statuses.contains(node);
  });
  const meta::UpgradePlan plan = meta::plan_upgrade(*record, facts, options_.epochs_to_wait());
  std::optional<meta::UpgradeRecord::Ready> ready;
  if (plan.next > facts.level) {
    const bool is_known = record->ready && record->ready->level == plan.next &&
                          record->ready->since <= facts.write_epoch;
    ready = is_known ? *record->ready : meta::UpgradeRecord::Ready{plan.next, facts.write_epoch};
  }
  if (ready != record->ready) {
    PREDA_CO_CHECK(co_await meta::set_ready(&meta_, ready, deadline));
  }
  if (!plan.is_due) co_return Result<void>{};
  co_return co_await raise(facts.level, plan.next, statuses, record, deadline);
}

// Runs on every node, so that each log says what the cluster waits for. `record` is the caller's.
Task<Result<void>> Upgrades::leave_unserved_level(meta::ClusterState state,
                                                  meta::UpgradeRecord* record, Instant deadline) {
  const NodeStatuses statuses =
      co_await peers_.ping_any_build(member_ids(state.nodes), env_.clock.now() + kAskTimeout);
  if (is_stopping()) co_return Result<void>{};
  // An operator may have set a hold during the pings.
  PREDA_CO_TRY(*record, co_await meta::load_upgrade(&meta_, deadline));
  UpgradeObstacles obstacles = find_obstacles(state, *record, statuses, registry_);
  if (options_.is_read_only) obstacles = {};
  if (!obstacles.is_empty()) {
    const std::string text = describe(obstacles, state.feature_level).problems.front().text;
    if (std::exchange(logged_obstacles_, text) != text)
      telemetry::log_warn("waiting for the upgrade of the cluster", {{"reason", text}});
  }
  if (!peers_.self().is_leader()) co_return Result<void>{};
  if (!obstacles.is_empty()) {
    co_await hand_over_to_earlier_release(statuses);
    co_return Result<void>{};
  }
  PREDA_CO_CHECK(co_await record_builds(statuses, record, deadline));
  co_return co_await raise(state.feature_level, kBuildFeatureLevel, statuses, record, deadline);
}

// Under a leader of their own release, the old nodes keep serving clients.
Task<void> Upgrades::hand_over_to_earlier_release(NodeStatuses statuses) {
  if (env_.clock.now() < hands_over_at_) co_return;
  const raft::GroupStatus group = replica_.group();
  for (const raft::MemberStatus& each : group.members) {
    const NodeId node = each.member.node;
    const auto status = statuses.find(node);
    const bool can_win = each.member.is_voter && each.is_heard && !each.is_state_damaged &&
                         each.stored_index >= group.last_index;
    if (!can_win || status == statuses.end() || status->second.feature_level >= kBuildFeatureLevel)
      continue;
    if (!co_await replica_.transfer_leadership(node, env_.clock.now() + kTransferTimeout)) {
      hands_over_at_ = env_.clock.now() + kTransferPause;
      continue;
    }
    telemetry::log_info("left the leadership to a node of an earlier release",
                        {{"node", telemetry::node_name(node)}});
    co_return;
  }
}

// An excused node may return with its old package, so it is refused until the leader has seen its
// build. `record` is the caller's.
Task<Result<void>> Upgrades::raise(FeatureLevel from, FeatureLevel to, NodeStatuses statuses,
                                   meta::UpgradeRecord* record, Instant deadline) {
  for (const NodeId node : record->excused) {
    if (!record->is_excused(node, from) || statuses.contains(node)) continue;
    meta::NodeBuild& build = record->nodes[node];
    if (build.name.empty() || build.level >= to) build = {"", from};
    PREDA_CO_CHECK(co_await meta::report_build(&meta_, node, build, deadline));
  }
  PREDA_CO_CHECK(co_await meta_.raise_feature_level(from, to, deadline, options_.account_id));
  telemetry::log_info(options_.is_read_only ? "raised the feature level in memory only"
                                            : "raised the feature level of the cluster",
                      {{"from", number_of(from)}, {"to", number_of(to)}});
  co_return Result<void>{};
}

// `record` is the caller's, which waits for this.
Task<Result<void>> Upgrades::record_builds(NodeStatuses statuses, meta::UpgradeRecord* record,
                                           Instant deadline) {
  for (const auto& [node, status] : statuses) {
    const meta::NodeBuild build{status.version, status.feature_level};
    const auto known = record->nodes.find(node);
    if (known != record->nodes.end() && known->second == build) continue;
    PREDA_CO_CHECK(co_await meta::report_build(&meta_, node, build, deadline));
    record->nodes[node] = build;
  }
  co_return Result<void>{};
}

void Upgrades::note_refused(const meta::ClusterState& state, const meta::UpgradeRecord& record) {
  const meta::UpgradePlan plan =
      meta::plan_upgrade(record, upgrade_facts(state), options_.epochs_to_wait());
  std::map<NodeId, std::string> refused;
  for (const NodeId node : plan.refused) {
    if (node == peers_.self().id) continue;
    const std::string& build = record.nodes.at(node).name;
    const std::string needed = meta::build_with(record, state.feature_level);
    // An excused node has no build until the leader has reached it.
    const std::string text =
        build.empty()
            ? fmt::format("this node missed the upgrade, and must return with build {} or later",
                          needed)
            : fmt::format(
                  "the cluster is at feature level {}, which build {} of this node does "
                  "not support: install build {} or later",
                  number_of(state.feature_level), build, needed);
    if (!refused_.contains(node) && !build.empty())
      telemetry::log_error("rejected a node",
                           {{"node", telemetry::node_name(node)}, {"reason", text}});
    refused.emplace(node, text);
  }
  refused_ = std::move(refused);
}

Result<void> Upgrades::admit(NodeId peer, rpc::MessageType type) const {
  const auto refused = refused_.find(peer);
  // The record follows a node's upgrade only after some seconds, but the node serves at once.
  if (refused == refused_.end() || peers_.has_shown_this_build(peer)) return {};
  switch (type) {
    case rpc::MessageType::ping:
    case rpc::MessageType::health_report:
    case rpc::MessageType::raft:
    case rpc::MessageType::read_index:
    case rpc::MessageType::snapshot:
    case rpc::MessageType::members: return {};
    default: return make_error(ErrorCode::Unavailable, refused->second);
  }
}

}  // namespace predastore::cluster
