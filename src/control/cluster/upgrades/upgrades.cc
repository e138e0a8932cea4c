#include "cluster/upgrades/upgrades.h"

#include <fmt/format.h>

#include <utility>

#include "telemetry/log.h"
#include "telemetry/node_names.h"

namespace predastore::cluster {
namespace {

constexpr Duration kLookTimeout = 10s;
constexpr Duration kAskTimeout = 1500ms;

std::uint32_t number_of(FeatureLevel level) { return static_cast<std::uint32_t>(level); }

}  // namespace

meta::UpgradeFacts upgrade_facts(const meta::ClusterState& state) {
  meta::UpgradeFacts facts;
  facts.level = state.feature_level;
  facts.write_epoch = state.write_epoch;
  facts.nodes = member_ids(state.nodes);
  return facts;
}

Upgrades::Upgrades(Environment env, UpgradeOptions options, meta::MetaService& meta, Peers& peers)
    : PeriodicTask(env.clock, {.name = "upgrade", .interval = options.interval}),
      env_(env),
      options_(std::move(options)),
      meta_(meta),
      peers_(peers) {}

Task<Result<void>> Upgrades::run_once() {
  const Instant deadline = env_.clock.now() + kLookTimeout;
  PREDA_CO_TRY(auto record, co_await meta::load_upgrade(&meta_, deadline));
  PREDA_CO_TRY(const auto state, co_await meta_.cluster_state(deadline));
  if (is_stopping()) co_return Result<void>{};
  Result<void> led;
  if (peers_.self().is_leader()) led = co_await lead(state, &record, deadline);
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
  const meta::UpgradeFacts facts = upgrade_facts(state);
  PREDA_CO_CHECK(co_await ask_nodes(facts.nodes, record, deadline));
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
  PREDA_CO_CHECK(
      co_await meta_.raise_feature_level(facts.level, plan.next, deadline, options_.account_id));
  telemetry::log_info("raised the feature level of the cluster",
                      {{"from", number_of(facts.level)}, {"to", number_of(plan.next)}});
  co_return Result<void>{};
}

// `record` is the caller's, which waits for this.
Task<Result<void>> Upgrades::ask_nodes(std::vector<NodeId> nodes, meta::UpgradeRecord* record,
                                       Instant deadline) {
  const NodeStatuses statuses =
      co_await peers_.ping_all(std::move(nodes), env_.clock.now() + kAskTimeout);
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
    const std::string text = fmt::format(
        "the cluster is at feature level {}, which build {} of this node does not support: install "
        "build {} or later",
        number_of(state.feature_level), record.nodes.at(node).name,
        meta::build_with(record, state.feature_level));
    if (!refused_.contains(node))
      telemetry::log_error("rejected a node",
                           {{"node", telemetry::node_name(node)}, {"reason", text}});
    refused.emplace(node, text);
  }
  refused_ = std::move(refused);
}

Result<void> Upgrades::admit(NodeId peer, rpc::MessageType type) const {
  const auto refused = refused_.find(peer);
  if (refused == refused_.end()) return {};
  switch (type) {
    case rpc::MessageType::ping:
    case rpc::MessageType::health_report:
    case rpc::MessageType::raft:
    case rpc::MessageType::read_index:
    case rpc::MessageType::snapshot:
    case rpc::MessageType::members: return {};
    default: return make_error(ErrorCode::Unsupported, refused->second);
  }
}

}  // namespace predastore::cluster
