#include "admin/handlers/upgrade_option.h"

#include <fmt/format.h>

#include <algorithm>

#include "cluster/health/cluster_view.h"
#include "cluster/upgrades/level_gate.h"
#include "meta/administration.h"
#include "meta/settings.h"

namespace predastore::admin {
namespace {

constexpr Duration kPingTimeout = 1500ms;
constexpr Duration kRiseWait = 5s;
constexpr Duration kRisePollInterval = 100ms;

Error invalid(std::string text) { return make_error(ErrorCode::InvalidArgument, std::move(text)); }

// A waiting cluster admits node certificates, but only to end the wait.
Task<Result<void>> check_caller(const Call& call, meta::UpgradeWish wish) {
  if (call.caller.identity != nullptr || call.caller.holder.role != crypto::Role::node)
    co_return Result<void>{};
  PREDA_CO_TRY(const auto admins,
               co_await meta::settings::kAdministeredBy.get(call.meta, call.deadline()));
  if (admins != meta::kByOperators) co_return Result<void>{};
  PREDA_CO_TRY(const bool is_served,
               co_await call.meta.has_reached(kLowestServedLevel, call.deadline()));
  if (!is_served && wish == meta::UpgradeWish::now) co_return Result<void>{};
  co_return make_error(ErrorCode::Unauthorized, "this change requires an operator certificate");
}

}  // namespace

Task<Result<UpgradeOption>> UpgradeOption::resolve(const Call& call,
                                                   const api::SetCluster& request) {
  UpgradeOption option;
  if (request.upgrade) option.wish = meta::parse_upgrade_wish(*request.upgrade);
  if (request.upgrade && !option.wish) co_return invalid("\"upgrade\" must be auto, now or hold");
  if (option.wish) {
    PREDA_CO_CHECK(co_await check_caller(call, *option.wish));
  }
  if (!request.upgrade_without) co_return option;
  if (option.wish != meta::UpgradeWish::now)
    co_return invalid("an upgrade without some nodes requires `--upgrade now`");

  PREDA_CO_TRY(const auto state, co_await call.meta.cluster_state(call.deadline()));
  for (const std::string& name : *request.upgrade_without) {
    const auto node = std::ranges::find_if(state.nodes, [&name](const NodeRecord& each) {
      return each.name == name && !each.is_departed;
    });
    if (node == state.nodes.end())
      co_return make_error(ErrorCode::NotFound,
                           fmt::format("the cluster has no node named \"{}\"", name));
    option.excused.insert(node->node);
  }
  std::vector<NodeId> named{option.excused.begin(), option.excused.end()};
  const cluster::NodeStatuses statuses =
      co_await call.view.sources().peers.ping_all(std::move(named), call.deadline(kPingTimeout));
  for (const NodeRecord& node : state.nodes) {
    const auto status = statuses.find(node.node);
    if (status == statuses.end()) continue;
    const char* const advice = status->second.feature_level < kBuildFeatureLevel
                                   ? "with an earlier release. Upgrade it or stop it first"
                                   : "with this release. Name only nodes that are down";
    co_return make_error(ErrorCode::Conflict,
                         fmt::format("node {} is running {}", node.name, advice));
  }
  co_return option;
}

Task<Result<void>> UpgradeOption::store(const Call& call) const {
  if (!wish) co_return Result<void>{};
  PREDA_CO_CHECK(co_await meta::wish_upgrade(&call.meta, *wish, call.deadline(), excused));
  // Clients are waiting, so the response should show whether this was enough.
  const Instant until = call.deadline(kRiseWait);
  while (wish != meta::UpgradeWish::hold && call.level_gate.is_below() &&
         call.env.clock.now() < until)
    co_await sleep_for(call.env.clock, kRisePollInterval);
  co_return Result<void>{};
}

}  // namespace predastore::admin
