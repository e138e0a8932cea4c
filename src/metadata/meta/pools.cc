#include "meta/pools.h"

#include <fmt/format.h>

#include <algorithm>

#include "model/rs_scheme.h"
#include "ring/ring.h"

namespace predastore::meta {
namespace {

std::map<NodeId, std::size_t> places_by_node(const RingRecord& ring) {
  const bool is_by_drive = ring.algorithm_version == ring::kByDriveVersion;
  std::map<NodeId, std::size_t> places;
  for (const RingSlot& slot : ring.slots) {
    if (slot.weight == 0) continue;
    std::size_t& most = places[slot.node];
    most = std::max<std::size_t>(most, is_by_drive ? slot.drives : 1);
  }
  return places;
}

// Such as "4+2, which needs 6 drives".
std::string describe_need(RsConfig rs, const RingRecord& ring) {
  const bool counts_drives = ring.algorithm_version == ring::kByDriveVersion ||
                             (holder_count(ring) == 0 && !ring.slots.empty());
  return fmt::format("{}, which needs {} {}{}", to_text(rs), rs.width(),
                     counts_drives ? "drive" : "node", rs.width() == 1 ? "" : "s");
}

Result<void> check_pool_is_unused(const Pools& pools, Pool pool) {
  if (!pools.rings.empty() && pools.of_new_buckets == pool)
    return make_error(ErrorCode::Conflict,
                      fmt::format("the pool {} takes new buckets, but would have no drives. Run "
                                  "`predastore pool set POOL --for-new-buckets` for another pool",
                                  pool.name()));
  for (const auto& [source, target] : pools.overflow) {
    if (target != pool) continue;
    return make_error(ErrorCode::Conflict,
                      fmt::format("the pool {0} overflows to {1}, which would have no drives. Run "
                                  "`predastore pool set {0} --overflow none`",
                                  source.name(), pool.name()));
  }
  return {};
}

// Removes data shards first, and parity only if one data shard is left.
RsConfig narrowed_to_places(RsConfig rs, std::size_t places) {
  while (rs.width() > std::max<std::size_t>(places, 1))
    --(rs.data_shards > 1 ? rs.data_shards : rs.parity_shards);
  return rs;
}

}  // namespace

RsConfig PoolDefaults::scheme_of(const RingRecord& ring) const {
  if (holder_count(ring) >= kLargeClusterNodes) return kLargeClusterRs;
  const std::size_t places = place_count(ring);
  return automatic_rs(mirrored.contains(ring.pool) ? std::min<std::size_t>(places, 2) : places);
}

RsConfig PoolDefaults::for_bucket(const RingRecord& ring, RsConfig rs) const {
  const bool is_kept = rs != automatic_rs(rs.width()) && rs.width() <= place_count(ring);
  return !is_automatic || is_kept ? rs : scheme_of(ring);
}

RsConfig PoolDefaults::for_class(const RingRecord& ring, RsConfig rs) const {
  // 2+1 on the drives of two nodes would not survive a node.
  if (!is_automatic || (rs == automatic_rs(2) && holder_count(ring) == 2)) return rs;
  const RsConfig own = for_bucket(ring, rs);
  const RsConfig narrowed = narrowed_to_places(rs, place_count(ring));
  return narrowed.parity_shards > own.parity_shards ? narrowed : own;
}

RsConfig PoolDefaults::for_overflow(const RingRecord& ring, RsConfig rs) const {
  return for_bucket(ring, rs).parity_shards < rs.parity_shards ? rs : for_class(ring, rs);
}

const RingRecord* Pools::find(const RingRecord& default_ring, Pool pool) const {
  if (pool.is_default()) return &default_ring;
  const auto found = std::ranges::find(rings, pool, &RingRecord::pool);
  return found == rings.end() ? nullptr : &*found;
}

std::vector<RingRecord> Pools::all(const RingRecord& default_ring) const {
  std::vector<RingRecord> found;
  if (rings.empty() || holder_count(default_ring) > 0) found.push_back(default_ring);
  found.insert(found.end(), rings.begin(), rings.end());
  return found;
}

std::vector<Pool> Pools::overflow_of(Pool pool) const {
  std::vector<Pool> chain;
  for (auto link = overflow.find(pool); link != overflow.end() && chain.size() < overflow.size();
       link = overflow.find(link->second))
    chain.push_back(link->second);
  return chain;
}

std::size_t holder_count(const RingRecord& ring) { return places_by_node(ring).size(); }

std::size_t place_count(const RingRecord& ring) {
  std::size_t count = 0;
  for (const auto& [node, places] : places_by_node(ring)) count += places;
  return count;
}

Selection requested_selection(const RingRecord& default_ring, const Pools& pools, Selection bucket,
                              const StorageClass& storage_class) {
  const Pool pool = storage_class.pool.value_or(bucket.pool);
  const RingRecord* ring = pools.find(default_ring, pool);
  if (storage_class.rs || pool == bucket.pool || ring == nullptr)
    return {pool, storage_class.rs.value_or(bucket.rs)};
  return {pool, pools.defaults.for_class(*ring, bucket.rs)};
}

Selection selection_of(Selection bucket, const StorageClass& storage_class, std::size_t places) {
  const Pool pool = storage_class.pool.value_or(bucket.pool);
  if (storage_class.rs) return {pool, *storage_class.rs};
  return {pool, pool == bucket.pool ? bucket.rs : narrowed_to_places(bucket.rs, places)};
}

Selection selection_of(const RingRecord& default_ring, const Pools& pools, Selection bucket,
                       const StorageClass& storage_class) {
  if (pools.defaults.is_automatic)
    return requested_selection(default_ring, pools, bucket, storage_class);
  const RingRecord* ring = pools.find(default_ring, storage_class.pool.value_or(bucket.pool));
  return selection_of(bucket, storage_class, ring == nullptr ? 0 : place_count(*ring));
}

Selections selections_of(const RingRecord& default_ring, const Pools& pools,
                         const std::vector<BucketRecord>& buckets,
                         const std::vector<StorageClass>& classes) {
  Selections of_buckets;
  for (const BucketRecord& bucket : buckets)
    of_buckets.try_emplace({bucket.pool, bucket.rs}, "the bucket " + bucket.name);
  Selections all = of_buckets;
  for (const StorageClass& each : classes) {
    const std::string user = "the storage class " + each.name;
    for (const auto& [bucket, name] : of_buckets)
      all.try_emplace(selection_of(default_ring, pools, bucket, each), user);
    // The class also applies to the next bucket.
    const RingRecord* ring = pools.find(default_ring, each.pool.value_or(pools.of_new_buckets));
    if (ring != nullptr && (each.rs || (each.pool && buckets.empty()))) {
      const RsConfig own = pools.defaults.for_bucket(*ring, automatic_rs(place_count(*ring)));
      all.try_emplace({ring->pool, each.rs.value_or(own)}, user);
    }
  }
  return all;
}

Result<void> check_ring_fits(const RingRecord& ring, const Pools& pools,
                             const Selections& selections) {
  const std::size_t places = place_count(ring);
  const std::string subject = pools.rings.empty() ? "the ring" : "the pool " + ring.pool.name();
  std::string advice =
      "Add a drive or node to it first, or use `predastore drive replace` or `predastore node "
      "replace`";
  if (ring.algorithm_version != ring::kByDriveVersion)
    advice = pools.rings.empty()
                 ? "Add a node first, or move the data to a new node with `predastore node replace`"
                 : fmt::format(
                       "First run `predastore drive add PATH --pool {}` on the node that should "
                       "take the data",
                       ring.pool.name());
  for (const auto& [selection, user] : selections) {
    const bool overflows = std::ranges::count(pools.overflow_of(selection.pool), ring.pool) > 0;
    const RsConfig rs = overflows ? pools.defaults.for_overflow(ring, selection.rs) : selection.rs;
    if ((selection.pool != ring.pool && !overflows) || rs.width() <= places) continue;
    return make_error(
        ErrorCode::Conflict,
        fmt::format("{}{} uses {}, but {} would have {}. {}", overflows ? "the overflow of " : "",
                    user, describe_need(rs, ring), subject, places, advice));
  }
  if (const auto stored = pools.chunks.find(ring.pool); stored != pools.chunks.end()) {
    for (const auto& [rs, count] : stored->second) {
      if (rs.width() <= places) continue;
      return make_error(
          ErrorCode::Conflict,
          fmt::format("existing objects use {}, but {} would have {}. Run `predastore rs migrate "
                      "--all`. Migrated and deleted objects count for 2 to 3 more minutes",
                      describe_need(rs, ring), subject, places));
    }
  }
  if (places == 0) return check_pool_is_unused(pools, ring.pool);
  return {};
}

Result<void> check_no_cycle(const Pools& pools, Pool source, Pool target) {
  if (target != source && std::ranges::count(pools.overflow_of(target), source) == 0) return {};
  return make_error(ErrorCode::Conflict,
                    fmt::format("the pool {} cannot overflow to {}: that would form a cycle",
                                source.name(), target.name()));
}

Result<void> check_pool_exists(const RingRecord& default_ring, const Pools& pools, Pool pool) {
  std::string names;
  for (const RingRecord& ring : pools.all(default_ring)) {
    if (ring.pool == pool) return {};
    names += (names.empty() ? "" : ", ") + ring.pool.name();
  }
  return make_error(ErrorCode::NotFound,
                    fmt::format("unknown pool {0}; the cluster has: {1}. Create it with "
                                "`predastore drive add PATH --pool {0}` on nodes of the ring",
                                pool.name(), names));
}

Result<void> check_selections(const RingRecord& default_ring, const Pools& pools,
                              const Selections& selections) {
  for (const auto& [selection, user] : selections) {
    PREDA_CHECK(check_pool_exists(default_ring, pools, selection.pool));
    const RingRecord& ring = *pools.find(default_ring, selection.pool);
    if (selection.rs.width() <= place_count(ring)) continue;
    return make_error(
        ErrorCode::Conflict,
        fmt::format("{} would use {}, but the pool {} has {}. Extend the pool, or set a narrower "
                    "scheme with --rs",
                    user, describe_need(selection.rs, ring), ring.pool.name(), place_count(ring)));
  }
  return {};
}

Selections overflow_selections(const RingRecord& default_ring, const Pools& pools,
                               const Selections& selections) {
  Selections found;
  for (const auto& [selection, user] : selections) {
    for (const Pool target : pools.overflow_of(selection.pool)) {
      const RingRecord* ring = pools.find(default_ring, target);
      const RsConfig rs =
          ring == nullptr ? selection.rs : pools.defaults.for_overflow(*ring, selection.rs);
      found.try_emplace({target, rs}, "the overflow of " + user);
    }
  }
  return found;
}

Selections added_selections(const Selections& before, Selections after) {
  for (const auto& [selection, user] : before) after.erase(selection);
  return after;
}

}  // namespace predastore::meta
