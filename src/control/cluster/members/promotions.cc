#include "cluster/members/promotions.h"

#include <vector>

#include "base/parse.h"
#include "meta/settings.h"
#include "telemetry/log.h"
#include "telemetry/node_names.h"

namespace predastore::cluster {
namespace {

constexpr Duration kInterval = 1s;
constexpr Duration kTimeout = 10s;

NodeId node_of(std::string_view setting) {
  return NodeId{parse_integer<std::uint64_t>(setting, 16).value_or(0)};
}

}  // namespace

Promotions::Promotions(Environment env, meta::SettingsService& meta, MemberReplica& members)
    : PeriodicTask(env.clock, {.name = "voter-promotion", .interval = kInterval}),
      env_(env),
      meta_(meta),
      members_(members) {}

Task<Result<void>> Promotions::run_once() {
  const auto& setting = meta::settings::kPromotion;
  PREDA_CO_TRY(const auto wanted, co_await setting.list(meta_, env_.clock.now() + kTimeout));
  for (const auto& [id, value] : wanted) {
    if (is_stopping()) break;
    const Instant deadline = env_.clock.now() + kTimeout;
    if (!co_await is_done(node_of(id), deadline)) continue;
    meta::SettingChange gone{setting.key(id), std::to_string(value), std::nullopt};
    (void)co_await meta_.change_setting(std::move(gone), deadline);
  }
  co_return Result<void>{};
}

// Also when there is nobody left to be promoted. What is refused now, because it lags or the
// majority would be at stake, is tried again. While the old replica of the node is still a member,
// its vote says nothing, and the new one must not vote beside it.
Task<bool> Promotions::is_done(NodeId node, Instant deadline) {
  const auto group = co_await members_.list(deadline);
  if (!group) co_return false;
  std::vector<raft::Member> replicas;
  for (const raft::MemberStatus& each : group->members) {
    if (each.member.node == node) replicas.push_back(each.member);
  }
  if (replicas.empty()) co_return true;
  if (replicas.size() > 1) co_return false;
  if (replicas.front().is_voter) co_return true;
  const auto promoted =
      co_await members_.change_node(raft::MemberChange::Kind::promote, node, deadline);
  if (promoted)
    telemetry::log_info("promoted a replacement replica to voter",
                        {{"node", telemetry::node_name(node)}});
  co_return promoted.has_value();
}

}  // namespace predastore::cluster
