// Keeps every pool wide enough for what is stored in it and for what selects it.
#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "base/reason.h"
#include "meta/state/pool_table.h"
#include "meta/state/storage_classes.h"
#include "meta/state/transaction.h"

namespace predastore::meta {
namespace {

struct PoolFacts {
  RingRecord default_ring;
  Pools pools;
  std::vector<StorageClass> classes;

  Selections selections(const std::vector<BucketRecord>& buckets) const {
    return selections_of(default_ring, pools, buckets, classes);
  }
};

Result<PoolFacts> load_pool_facts(Transaction& txn) {
  auto ring = txn.state.find_ring(current_epoch(txn.system, Pool{}));
  if (!ring) return make_error(ErrorCode::NotFound, "ring");
  PREDA_TRY(Pools pools, from_message(load_pools(txn.state, txn.system)));
  return PoolFacts{*std::move(ring), std::move(pools), load_storage_classes(txn.state)};
}

// One bucket for each combination of pool and scheme.
std::vector<BucketRecord> load_distinct_buckets(Transaction& txn) {
  StateView& view = txn.state.view();
  std::set<Selection> seen;
  std::vector<BucketRecord> buckets;
  Cursor cursor{view, kBuckets, kEndOfFamily};
  for (cursor.seek({}); cursor.valid(); cursor.next()) {
    const auto message = view.decode<pb::Bucket>(cursor.value());
    auto bucket = message ? view.kept(from_message(*message)) : std::nullopt;
    if (!bucket) break;
    if (seen.insert({bucket->pool, bucket->rs}).second) buckets.push_back(*std::move(bucket));
  }
  return buckets;
}

Result<void> set_overflow(Transaction& txn, PoolFacts facts, Pool pool,
                          const pb::SetPool& command) {
  Pools& pools = facts.pools;
  pools.overflow.erase(pool);
  if (command.has_overflow()) {
    PREDA_TRY(const Pool target, Pool::from_stored(command.overflow()));
    PREDA_CHECK(check_pool_exists(facts.default_ring, pools, target));
    PREDA_CHECK(check_no_cycle(pools, pool, target));
    const Selections selections = facts.selections(load_distinct_buckets(txn));
    const Selections before = overflow_selections(facts.default_ring, pools, selections);
    pools.overflow[pool] = target;
    PREDA_CHECK(check_selections(
        facts.default_ring, pools,
        added_selections(before, overflow_selections(facts.default_ring, pools, selections))));
  }
  txn.system.mutable_pools()->clear_overflow();
  for (const auto& [source, target] : pools.overflow) {
    pb::Pair* link = txn.system.mutable_pools()->add_overflow();
    link->set_key(source.stored());
    link->set_value(target.stored());
  }
  return {};
}

}  // namespace

Result<void> apply_set_pool(Transaction& txn, pb::SetPool& command) {
  PREDA_TRY(const Pool pool, Pool::from_stored(command.pool()));
  PREDA_TRY(PoolFacts facts, load_pool_facts(txn));
  PREDA_CHECK(check_pool_exists(facts.default_ring, facts.pools, pool));
  if (command.has_defaults()) {
    if (!txn.has_reached(feature::kPoolSchemes))
      return make_error(ErrorCode::Unsupported, "the schemes of pools require feature level 23");
    if (command.takes_new_buckets() && facts.pools.is_chosen)
      return make_error(Reason::ring_changed);
    PREDA_TRY(facts.pools.defaults, from_message(command.defaults()));
    *txn.system.mutable_pools()->mutable_defaults() = command.defaults();
  } else if (command.takes_new_buckets() && txn.has_reached(feature::kPoolSchemes)) {
    txn.system.mutable_pools()->set_is_chosen(true);
  }
  if (command.takes_new_buckets()) {
    facts.pools.of_new_buckets = pool;
    PREDA_CHECK(check_selections(facts.default_ring, facts.pools, facts.selections({})));
    txn.system.mutable_pools()->set_of_new_buckets(pool.stored());
  }
  if (!command.sets_overflow()) return {};
  return set_overflow(txn, std::move(facts), pool, command);
}

Result<void> check_pool_ring(Transaction& txn, const RingRecord& ring) {
  if (!txn.has_reached(feature::kPools))
    return make_error(ErrorCode::Unsupported, "pools require feature level 22");
  PREDA_TRY(const PoolFacts facts, load_pool_facts(txn));
  const RingRecord* before = facts.pools.find(facts.default_ring, ring.pool);
  const bool is_removal = before != nullptr && ring.slots.empty();
  if (!ring.pool.is_default() && holder_count(ring) == 0 && !is_removal)
    return make_error(ErrorCode::InvalidArgument, "the ring of a pool needs a node");
  if (before == nullptr && facts.pools.rings.size() + 1 >= kPoolsMax)
    return make_error(ErrorCode::Conflict,
                      fmt::format("a cluster can have at most {} pools", kPoolsMax));
  if (before == nullptr || place_count(ring) >= place_count(*before)) return {};
  return check_ring_fits(ring, facts.pools, facts.selections(load_distinct_buckets(txn)));
}

Result<void> check_pool_members(Transaction& txn) {
  if (!has_pools(txn.system)) return {};
  PREDA_TRY(const PoolFacts facts, load_pool_facts(txn));
  std::set<NodeId> members;
  for (const RingSlot& slot : facts.default_ring.slots) members.insert(slot.node);
  for (const RingRecord& ring : facts.pools.rings) {
    for (const RingSlot& slot : ring.slots) {
      if (!members.contains(slot.node)) return make_error(Reason::ring_changed);
    }
  }
  return {};
}

Result<void> check_bucket_pool(Transaction& txn, const BucketRecord& bucket) {
  PREDA_TRY(const PoolFacts facts, load_pool_facts(txn));
  return check_selections(facts.default_ring, facts.pools, facts.selections({bucket}));
}

Result<void> check_class_pool(Transaction& txn, const StorageClass& storage_class) {
  PREDA_TRY(PoolFacts facts, load_pool_facts(txn));
  const Pool pool = storage_class.pool.value_or(facts.pools.of_new_buckets);
  PREDA_CHECK(check_pool_exists(facts.default_ring, facts.pools, pool));
  const std::string user = "the storage class " + storage_class.name;
  Selections selections;
  if (storage_class.rs) selections.try_emplace({pool, *storage_class.rs}, user);
  for (const BucketRecord& bucket : load_distinct_buckets(txn))
    selections.try_emplace(requested_selection(facts.default_ring, facts.pools,
                                               {bucket.pool, bucket.rs}, storage_class),
                           user + " in the bucket " + bucket.name);
  return check_selections(facts.default_ring, facts.pools, selections);
}

}  // namespace predastore::meta
