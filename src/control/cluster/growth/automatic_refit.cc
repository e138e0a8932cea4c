#include "cluster/growth/automatic_refit.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "cluster/growth/refit_obstacle.h"
#include "cluster/topology/node_rooms.h"
#include "cluster/topology/ring_fitter.h"
#include "meta/settings.h"
#include "telemetry/log.h"

namespace predastore::cluster {
namespace {

using meta::settings::kLastRefitMs;

bool are_holders_healthy(const RingRecord& ring, const ClusterReport& report,
                         const ring::Rooms& sizes) {
  return std::ranges::all_of(ring.slots, [&](const RingSlot& slot) {
    const auto node = std::ranges::find(report.nodes, slot.node, &NodeReport::id);
    return slot.weight == 0 || (sizes.contains(slot.node) && node->is_drive_good);
  });
}

}  // namespace

Task<Result<void>> AutomaticRefit::run_once() {
  const RingFitter fitter{env_, view_};
  PREDA_CO_TRY(const bool is_on, co_await fitter.is_enabled());
  if (!is_on) co_return Result<void>{};
  PREDA_CO_TRY(const meta::Topology topology, co_await meta_.topology(deadline()));
  if (topology.ring.slots.size() < 2) co_return Result<void>{};
  if (std::exchange(stored_schemes_, topology.schemes) != topology.schemes) {
    for (auto& [pool, timer] : timers_) timer.note_new_scheme();
  }
  const ClusterReport drives = co_await fitter.fetch_drives(topology);
  const std::vector<RingRecord> rings = topology.rings();
  for (const RingRecord& each : rings) {
    const ClusterReport own = with_drives_of(drives, each.pool);
    PREDA_CO_TRY(const bool is_changed, co_await refit(topology, each, own));
    if (is_changed) break;
  }
  co_return Result<void>{};
}

Task<Result<bool>> AutomaticRefit::refit(const meta::Topology& topology, RingRecord ring,
                                         ClusterReport drives) {
  const std::string pool = ring.pool.name();
  RefitTimer& timer = timers_[ring.pool];
  const ring::Rooms sizes = empty_rooms(drives);
  const bool is_urgent = has_nearly_full_holder(ring, free_rooms(drives));
  if (!timer.is_due(ring.epoch, sizes, is_urgent, env_.clock.now())) co_return false;
  if (is_stopping() || !are_holders_healthy(ring, drives, sizes)) co_return false;
  PREDA_CO_TRY(const bool may_move, co_await may_move_data(ring, is_urgent));
  if (!may_move) co_return false;

  const RingFitter fitter{env_, view_};
  PREDA_CO_TRY(const auto schemes, co_await fitter.fetch_main_schemes(topology, ring.pool));
  auto work = std::bind_front(refitted, ring, sizes, schemes);
  const RingRecord fitted = co_await run_blocking(env_.blocking, std::move(work));
  if (fitted == ring) {
    timer.note_fit(env_.clock.now());
    co_return false;
  }
  // An operator may have acted during the fit.
  PREDA_CO_TRY(const bool may_still_move, co_await may_move_data(ring, is_urgent));
  PREDA_CO_TRY(const bool is_still_on, co_await fitter.is_enabled());
  if (!may_still_move || !is_still_on) co_return false;
  meta::ShapeChange change;
  change.from = topology.ring.epoch;
  change.departed_count = static_cast<std::uint32_t>(
      std::ranges::count(topology.nodes, true, &NodeRecord::is_departed));
  if (fitted.pool.is_default()) {
    change.ring = fitted;
  } else {
    change.pool_rings.push_back(fitted);
  }
  PREDA_CO_TRY(const JobRecord job, co_await meta_.change_shape(std::move(change), deadline()));
  telemetry::log_info("fitted the ring weights to the node sizes", {{"job", job.id.value()}});
  // The first data may have another scheme, and an empty ring has moved nothing.
  if (!topology.pools.chunks.contains(ring.pool)) co_return true;
  const std::int64_t now_ms = env_.clock.wall_now().time_since_epoch().count();
  PREDA_CO_CHECK(co_await kLastRefitMs.put(meta_, now_ms, deadline(), pool));
  co_return true;
}

Task<Result<bool>> AutomaticRefit::may_move_data(const RingRecord& ring, bool is_urgent) {
  const WallTime now = env_.clock.wall_now();
  PREDA_CO_TRY(const std::string obstacle,
               co_await fetch_refit_obstacle(&meta_, ring, is_urgent, now, deadline()));
  const bool is_clear = obstacle.empty();
  co_return is_clear;
}

}  // namespace predastore::cluster
