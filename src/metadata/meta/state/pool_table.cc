#include "meta/state/pool_table.h"

#include <algorithm>
#include <map>

namespace predastore::meta {

RingEpoch current_epoch(const pb::System& system, Pool pool) {
  if (pool.is_default()) return RingEpoch{system.ring_epoch()};
  const std::string name = pool.stored();
  for (const pb::PoolEpoch& each : system.pools().current()) {
    if (each.pool() == name) return RingEpoch{each.epoch()};
  }
  return RingEpoch{};
}

bool is_current_epoch(const pb::System& system, std::uint32_t epoch) {
  return epoch == system.ring_epoch() ||
         std::ranges::count(system.pools().current(), epoch, &pb::PoolEpoch::epoch) > 0;
}

std::uint32_t last_ring_epoch(const pb::System& system) {
  return std::max(system.ring_epoch(), system.pools().last_epoch());
}

void set_current_ring(pb::System& system, const RingRecord& ring) {
  if (ring.pool.is_default()) system.set_ring_epoch(ring.epoch.value());
  if (ring.pool.is_default() && !system.has_pools()) return;
  pb::PoolTable& table = *system.mutable_pools();
  table.set_last_epoch(ring.epoch.value());
  const std::string name = ring.pool.stored();
  const auto link = std::ranges::find(table.overflow(), name, &pb::Pair::key);
  if (holder_count(ring) == 0 && link != table.overflow().end())
    table.mutable_overflow()->erase(link);
  if (ring.pool.is_default()) return;
  std::map<std::string, std::uint32_t> epochs;
  for (const pb::PoolEpoch& each : table.current()) epochs[each.pool()] = each.epoch();
  epochs[name] = ring.epoch.value();
  if (ring.slots.empty()) epochs.erase(name);
  table.clear_current();
  for (const auto& [pool, epoch] : epochs) {
    pb::PoolEpoch* added = table.add_current();
    added->set_pool(pool);
    added->set_epoch(epoch);
  }
}

std::shared_ptr<const ring::Ring> current_ring(State& state, const pb::System& system, Pool pool) {
  return state.made_ring(current_epoch(system, pool));
}

RsConfig load_bucket_scheme(State& state, const pb::System& system, Pool pool, RsConfig rs) {
  if (!has_pools(system) || !system.pools().defaults().is_automatic()) return rs;
  const auto defaults = state.view().kept(from_message(system.pools().defaults()));
  const auto ring = state.find_ring(current_epoch(system, pool));
  return defaults && ring ? defaults->for_bucket(*ring, rs) : rs;
}

Selection load_selection(State& state, const pb::System& system, Selection bucket,
                         const StorageClass& storage_class) {
  const Pool pool = storage_class.pool.value_or(bucket.pool);
  if (storage_class.rs || pool == bucket.pool) return {pool, storage_class.rs.value_or(bucket.rs)};
  if (!system.pools().defaults().is_automatic()) {
    const auto made = current_ring(state, system, pool);
    return selection_of(bucket, storage_class, made == nullptr ? 0 : made->place_count());
  }
  const auto defaults = state.view().kept(from_message(system.pools().defaults()));
  const auto ring = state.find_ring(current_epoch(system, pool));
  return {pool, defaults && ring ? defaults->for_class(*ring, bucket.rs) : bucket.rs};
}

Result<PoolDefaults> from_message(const pb::PoolDefaults& message) {
  PoolDefaults defaults{.is_automatic = message.is_automatic()};
  for (const std::string& name : message.mirrored()) {
    PREDA_TRY(const Pool pool, Pool::from_stored(name));
    defaults.mirrored.insert(pool);
  }
  if (!message.bypassed().empty()) {
    PREDA_TRY(defaults.bypassed, Pool::parse(message.bypassed()));
  }
  return defaults;
}

pb::PoolsAnswer load_pools(State& state, const pb::System& system) {
  pb::PoolsAnswer message;
  *message.mutable_table() = system.pools();
  *message.mutable_schemes() = system.layout_counts().schemes();
  for (const pb::PoolEpoch& each : system.pools().current()) {
    if (const auto ring = state.find_ring(RingEpoch{each.epoch()}))
      *message.add_rings() = to_message(*ring);
  }
  return message;
}

Result<Pools> from_message(const pb::PoolsAnswer& message) {
  Pools pools;
  for (const pb::Ring& ring : message.rings()) {
    PREDA_TRY(pools.rings.emplace_back(), from_message(ring));
  }
  for (const pb::Pair& link : message.table().overflow()) {
    PREDA_TRY(const Pool source, Pool::from_stored(link.key()));
    PREDA_TRY(pools.overflow[source], Pool::from_stored(link.value()));
  }
  PREDA_TRY(pools.of_new_buckets, Pool::from_stored(message.table().of_new_buckets()));
  PREDA_TRY(pools.defaults, from_message(message.table().defaults()));
  pools.is_chosen = message.table().is_chosen();
  pools.last_epoch = RingEpoch{message.table().last_epoch()};
  for (const pb::SchemeCount& scheme : message.schemes()) {
    PREDA_TRY(const Pool pool, Pool::from_stored(scheme.pool()));
    const RsConfig rs{static_cast<std::uint8_t>(scheme.data_shards()),
                      static_cast<std::uint8_t>(scheme.parity_shards())};
    pools.chunks[pool][rs] = scheme.count();
  }
  return pools;
}

}  // namespace predastore::meta
