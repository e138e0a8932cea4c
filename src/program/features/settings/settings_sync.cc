#include "features/settings/settings_sync.h"

#include <algorithm>
#include <utility>

#include "meta/state/state_machine.h"
#include "rpc/respond.h"
#include "telemetry/log.h"

namespace predastore::features {
namespace {

constexpr Duration kSettingsSyncTimeout = 5s;
constexpr Duration kSettingsStartInterval = 100ms;
constexpr Duration kSettingsReportTimeout = 250ms;
// As long as the health survey waits, so that `status` names each node whose report is missing.
constexpr Duration kSettingsPollTimeout = 1500ms;

}  // namespace

SettingsSync::SettingsSync(const Host& host)
    : PeriodicTask(host.env.clock, {"shared settings", 1s, true}),
      host_(host),
      id_(meta::settings::id_of(host.options.config.node_id)),
      is_sole_founder_(host.options.config.nodes.size() == 1 && !host.state.is_initialised()) {}

Task<Result<std::optional<SettingsRecord>>> SettingsSync::refresh(Instant deadline) {
  const std::uint64_t read = ++reads_started_;
  PREDA_CO_TRY(auto record, co_await kSettingsRecord.get(host_.meta, deadline));
  if (read > read_applied_ && gateway_.apply) {
    read_applied_ = read;
    apply(record.value_or(SettingsRecord{}));
  }
  co_return record;
}

// The node's configuration applies before it is stored, so that a full disk does not stop reads.
void SettingsSync::apply(SettingsRecord record) {
  record.publish(id_, gateway_.configured);
  if (values_.empty()) values_ = node::default_shared_settings();
  const node::SharedSettings before = std::exchange(values_, record.values_of(id_));
  gateway_.apply(values_, record.resolve(node::kCorsOriginsKey, id_).origin !=
                              ResolvedSetting::Origin::built_in);
  for (const auto& [key, value] : values_) {
    if (value == before.at(key) || gateway_.configured.contains(key)) continue;
    telemetry::log_info("inherited a setting from the cluster",
                        {{"key", key}, {"value", node::describe_shared_setting(key, value)}});
  }
}

Task<Result<void>> SettingsSync::update(const std::function<void(SettingsRecord&)>& change,
                                        Instant deadline) {
  PREDA_CO_TRY(meta::Topology topology, co_await host_.meta.topology(deadline));
  std::ranges::sort(topology.nodes, {}, &NodeRecord::name);
  SettingsRecord first;
  for (const NodeRecord& member : topology.nodes) {
    if (!member.is_departed) first.founders.push_back(meta::settings::id_of(member.node));
  }
  // Nodes may register before the founder has written the record.
  const bool has_peers = !host_.options.config.startup.peer_hosts.empty();
  if (is_sole_founder_ && (has_peers || host_.is_leader())) first.founders = {id_};
  const auto edit = [&](std::optional<SettingsRecord> record) {
    if (!record) record = first;
    change(*record);
    return record;
  };
  for (;;) {
    Result<void> stored = co_await kSettingsRecord.update(host_.meta, edit, deadline);
    if (stored || stored.error().code != ErrorCode::Conflict || host_.env.clock.now() >= deadline)
      co_return stored;
  }
}

Task<Result<void>> SettingsSync::run_once() {
  const Instant deadline = host_.env.clock.now() + kSettingsSyncTimeout;
  PREDA_CO_TRY(const auto stored, co_await refresh(deadline));
  meta::Topology topology;
  if (!is_founded_ || (stored && !stored->entries.empty() && host_.is_leader())) {
    Result<meta::Topology> found = co_await host_.meta.topology(deadline);
    // A new cluster has no ring until its founder has initialized it.
    if (!found && !is_founded_ && found.error().code == ErrorCode::NotFound)
      co_return Result<void>{};
    PREDA_CO_TRY(topology, std::move(found));
    is_founded_ = !topology.nodes.empty();
  }
  if (!is_founded_) co_return Result<void>{};
  // A joining node cannot tell who the founders are, and would count itself among them.
  if (!stored && !is_sole_founder_ && !host_.is_leader()) co_return Result<void>{};
  const std::function<void(SettingsRecord&)> change = [&](SettingsRecord& record) {
    record.publish(id_, gateway_.configured);
    for (const NodeRecord& member : topology.nodes) {
      if (member.is_departed) record.remove_node(meta::settings::id_of(member.node));
    }
  };
  const SettingsRecord before = stored.value_or(SettingsRecord{});
  SettingsRecord wanted = before;
  change(wanted);
  Result<void> updated;
  if (wanted != before) updated = co_await update(change, deadline);
  publish_failure_.clear();
  if (!updated && wanted.entries != before.entries) publish_failure_ = updated.error().to_string();
  co_return updated;
}

Instant SettingsSync::next_run(Instant now) {
  return is_founded_ ? PeriodicTask::next_run(now) : now + kSettingsStartInterval;
}

// A node that cannot refresh reports the values that it still uses.
Task<SettingsReport> SettingsSync::report() {
  (void)co_await refresh(host_.env.clock.now() + kSettingsReportTimeout);
  SettingsReport own{.values = comparable_settings(host_.options.config, values_),
                     .publish_failure = publish_failure_,
                     .is_pending = gateway_.apply && values_.empty()};
  const node::StartupOptions& startup = host_.options.config.startup;
  own.has_one_peer = startup.peer_hosts.size() == 1;
  if (own.has_one_peer && startup.has_peers_in_file) {
    const bool has_grown = co_await run_blocking(host_.env.blocking, startup.has_peers_in_file);
    own.has_one_peer = !has_grown;
  }
  if (gateway_.add_problems) gateway_.add_problems(own);
  co_return own;
}

Task<void> SettingsSync::answer(rpc::Call call) {
  const SettingsReport own = co_await report();
  Result<std::string> response = encode_json(own);
  co_await rpc::respond(call, std::move(response));
}

Task<void> SettingsSync::poll_node(NodeRecord peer, SettingsReports* reports) {
  SettingsReport received;
  if (peer.node == host_.options.config.node_id) {
    received = co_await report();
  } else {
    BufferChain request;
    const auto response =
        co_await host_.client.call(peer.node, rpc::MessageType::node_settings, std::move(request),
                                   host_.env.clock.now() + kSettingsPollTimeout);
    if (!response || !decode_json(response->text(), received)) co_return;
  }
  reports->emplace(std::move(peer.name), std::move(received));
}

Task<SettingsReports> SettingsSync::poll(std::vector<NodeRecord> nodes) {
  SettingsReports reports;
  TaskGroup polls{host_.env.executor, host_.env.clock};
  for (NodeRecord& peer : nodes) {
    if (!peer.is_departed) polls.spawn(poll_node(std::move(peer), &reports));
  }
  (void)co_await polls.join();
  co_return reports;
}

Task<Result<FeatureHealth>> SettingsSync::check(Instant deadline) {
  if (!gateway_.apply) co_return FeatureHealth{};
  PREDA_CO_TRY(const auto record, co_await refresh(deadline));
  PREDA_CO_TRY(meta::Topology topology, co_await host_.meta.topology(deadline));
  const SettingsReports reports = co_await poll(topology.nodes);
  FeatureHealth health = judge_settings(record.value_or(SettingsRecord{}), reports);
  check_peer_lists(topology.nodes, reports, health);
  co_return health;
}

}  // namespace predastore::features
