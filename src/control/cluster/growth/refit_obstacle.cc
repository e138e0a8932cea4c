#include "cluster/growth/refit_obstacle.h"

#include <algorithm>

#include "cluster/growth/refit_plan.h"
#include "cluster/topology/staged_ring.h"
#include "meta/settings.h"
#include "repair/healing/repair_settings.h"

namespace predastore::cluster {
namespace {

// A failed pool can queue millions of chunks, so this examines only the start of the queue.
// A missed repair merely shares the drives with the rebalance.
Task<Result<bool>> has_queued_repairs(meta::MetaService* meta, Pool pool, Instant deadline) {
  constexpr std::uint32_t kExaminedMax = 1000;
  PREDA_CO_TRY(const auto queue, co_await meta->repair_queue(kExaminedMax, deadline));
  co_return std::ranges::any_of(queue, [pool](const auto& of) { return of.layout.pool == pool; });
}

}  // namespace

Task<Result<std::string>> fetch_refit_obstacle(meta::MetaService* meta, RingRecord ring,
                                               bool is_urgent, WallTime now, Instant deadline) {
  using namespace std::string_literals;
  PREDA_CO_TRY(const meta::ClusterState state, co_await meta->cluster_state(deadline));
  if (state.is_heal_paused) co_return "repair is paused"s;
  if (!state.unsettled_nodes.empty()) co_return "a removed node is being rebuilt"s;
  // A new ring would discard the staged one.
  PREDA_CO_TRY(const auto staged, co_await kStagedRing.get(*meta, deadline));
  if (staged && staged->ring.epoch == state.ring.epoch && changes_ring(*staged, state.ring))
    co_return "a ring change is staged"s;
  PREDA_CO_TRY(const auto settings, co_await repair::fetch_repair_settings(meta, deadline));
  for (const NodeRecord& node : state.nodes) {
    if (settings.maintenance.contains(node.node) &&
        std::ranges::count(ring.slots, node.node, &RingSlot::node) > 0)
      co_return "node " + node.name + " is in maintenance mode";
  }
  PREDA_CO_TRY(const std::vector<JobRecord> jobs, co_await meta->jobs(deadline));
  if (!jobs_allow_refit(jobs, true)) co_return "the last rebalance is unfinished or cancelled"s;
  // Migrations and repairs may be waiting for space.
  if (is_urgent) co_return ""s;
  if (!jobs_allow_refit(jobs, false)) co_return "a migration is unfinished"s;
  const std::string pool = ring.pool.name();
  PREDA_CO_TRY(const auto last_ms,
               co_await meta::settings::kLastRefitMs.get(*meta, deadline, pool));
  if (last_ms && std::abs(now.time_since_epoch().count() - *last_ms) < 24h / 1ms)
    co_return "it runs at most daily unless a node is nearly full"s;
  PREDA_CO_TRY(const bool has_repairs, co_await has_queued_repairs(meta, ring.pool, deadline));
  co_return has_repairs ? "repairs are pending"s : ""s;
}

}  // namespace predastore::cluster
