#include "cluster/topology/pool_defaults.h"

#include <algorithm>
#include <tuple>

#include "cluster/growth/automatic_growth_plan.h"
#include "cluster/topology/pool_follower.h"
#include "model/rs_scheme.h"

namespace predastore::cluster {
namespace {

// A pool that stores 2+1 never returns to 1+1.
bool should_mirror(const meta::Pools& pools, const RingRecord& ring, const NodeStatuses& statuses) {
  if (meta::place_count(ring) < kAutomaticNodes || meta::holder_count(ring) > kAutomaticNodes)
    return false;
  const bool is_mirrored = pools.defaults.mirrored.contains(ring.pool);
  const auto stored = pools.chunks.find(ring.pool);
  if (!is_mirrored && stored != pools.chunks.end() &&
      stored->second.contains(automatic_rs(kAutomaticNodes)))
    return false;
  return is_mirroring_larger(ring, statuses_in_pool(statuses, ring.pool)).value_or(is_mirrored);
}

// A class with a scheme and without a pool applies to new buckets too.
bool can_protect_new_buckets(const meta::Topology& topology, const RingRecord& ring) {
  meta::Pools pools = topology.pools;
  pools.of_new_buckets = ring.pool;
  const auto selections = meta::selections_of(topology.ring, pools, {}, topology.classes);
  return meta::place_count(ring) > 1 &&
         meta::check_selections(topology.ring, pools, selections).has_value();
}

}  // namespace

meta::PoolChange plan_pool_defaults(const meta::Topology& topology, const NodeStatuses& statuses,
                                    bool is_rs_automatic) {
  const meta::Pools& pools = topology.pools;
  meta::PoolChange change{.pool = pools.of_new_buckets};
  meta::PoolDefaults& defaults = change.defaults.emplace();
  if (!is_rs_automatic || !topology.has_pools()) return change;
  defaults.is_automatic = true;
  std::vector<RingRecord> rings = topology.rings();
  for (const RingRecord& ring : rings) {
    if (should_mirror(pools, ring, statuses)) defaults.mirrored.insert(ring.pool);
  }
  if (pools.is_chosen) return change;

  Pool first = pools.defaults.bypassed.value_or(pools.of_new_buckets);
  if (std::ranges::count(rings, first, &RingRecord::pool) == 0) first = pools.of_new_buckets;
  std::erase_if(rings, [&topology](const RingRecord& ring) {
    return !can_protect_new_buckets(topology, ring);
  });
  const auto best = std::ranges::max_element(rings, {}, [&](const RingRecord& ring) {
    return std::tuple{ring.pool == first, ring.pool == pools.of_new_buckets,
                      meta::holder_count(ring), meta::place_count(ring)};
  });
  if (best != rings.end()) change.pool = best->pool;
  if (change.pool != first) defaults.bypassed = first;
  change.takes_new_buckets = change.pool != pools.of_new_buckets;
  return change;
}

}  // namespace predastore::cluster
