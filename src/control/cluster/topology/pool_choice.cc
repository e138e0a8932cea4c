#include "cluster/topology/pool_choice.h"

#include <fmt/format.h>

#include <algorithm>

#include "cluster/growth/automatic_growth.h"
#include "meta/administration.h"
#include "model/rs_scheme.h"

namespace predastore::cluster {
namespace {

Instant choice_deadline(const PoolChooser& chooser) { return chooser.env.clock.now() + 10s; }

Result<void> check_known_pool(const meta::Topology& topology, Pool pool) {
  const Result<void> exists = meta::check_pool_exists(topology.ring, topology.pools, pool);
  if (!exists) return make_error(ErrorCode::InvalidArgument, exists.error().detail);
  return {};
}

// Empty if the choice is about a scheme only, in a cluster with one pool.
Task<Result<std::optional<PoolFollower::Facts>>> fetch_choice_facts(PoolChooser chooser,
                                                                    bool names_pool) {
  const ClusterView::Sources& node = chooser.view.sources();
  PREDA_CO_TRY(const auto topology, co_await node.meta.topology(choice_deadline(chooser)));
  std::optional<PoolFollower::Facts> facts;
  if (!names_pool && !topology.has_pools()) co_return facts;
  PoolFollower follower{chooser.env, chooser.view};
  PREDA_CO_TRY(facts, co_await follower.follow(false));
  co_return facts;
}

Task<Result<void>> prepare_choice(PoolChooser chooser, const PoolFollower::Facts* facts,
                                  meta::Selections chosen) {
  const ClusterView::Sources& node = chooser.view.sources();
  PREDA_CO_TRY(const std::vector<RingRecord> rings,
               plan_choice(facts->topology, count_drives(facts->statuses), std::move(chosen),
                           node.growth.rs(), chooser.is_forced));
  for (const RingRecord& ring : rings) {
    PREDA_CO_CHECK(co_await node.meta.new_ring(ring.epoch, ring, choice_deadline(chooser)));
  }
  co_return Result<void>{};
}

// The classes without a pool follow the bucket.
meta::Selections selections_in_bucket(const meta::Topology& topology, meta::Selection bucket,
                                      const std::string& user) {
  meta::Selections chosen{{bucket, user}};
  for (const StorageClass& each : topology.classes) {
    if (each.rs && !each.pool)
      chosen.try_emplace({bucket.pool, *each.rs}, "the storage class " + each.name + " in " + user);
  }
  return chosen;
}

}  // namespace

meta::Selection selection_after(const meta::Topology& topology, meta::Selection before,
                                const meta::BucketOptions& options, bool is_rs_named) {
  const Pool pool = options.pool.value_or(before.pool);
  const RingRecord* ring = topology.ring_of(pool);
  if (options.rs || is_rs_named || pool == before.pool || ring == nullptr ||
      meta::holder_count(*ring) == 0)
    return {pool, options.rs.value_or(before.rs)};
  return {pool, topology.pools.defaults.for_bucket(*ring, before.rs)};
}

Result<void> check_keeps_parity(const std::string& user, RsConfig before, meta::Selection after) {
  if (before.parity_shards == 0 || after.rs.parity_shards > 0) return {};
  return make_error(ErrorCode::Conflict,
                    fmt::format("{} would have no redundancy, because the pool {} has one drive. "
                                "Add a drive to that pool, or pass --force",
                                user, after.pool.name()));
}

Result<meta::Selections> class_selections(const meta::Topology& topology,
                                          const std::vector<BucketRecord>& buckets,
                                          const StorageClass& storage_class, RsConfig usual_rs,
                                          bool is_forced) {
  if (storage_class.pool) {
    PREDA_CHECK(check_known_pool(topology, *storage_class.pool));
  }
  std::set<meta::Selection> sources;
  for (const BucketRecord& bucket : buckets) sources.insert({bucket.pool, bucket.rs});
  const Pool usual = topology.pools.of_new_buckets;
  sources.insert({usual, topology.pools.defaults.for_bucket(*topology.ring_of(usual), usual_rs)});
  const std::string user = "the storage class " + storage_class.name;
  meta::Selections chosen;
  for (const meta::Selection& source : sources) {
    const auto requested =
        meta::requested_selection(topology.ring, topology.pools, source, storage_class);
    if (!storage_class.rs && !is_forced) {
      PREDA_CHECK(check_keeps_parity(user, source.rs, requested));
    }
    chosen.try_emplace(requested, user);
  }
  return chosen;
}

Result<std::vector<RingRecord>> plan_choice(meta::Topology topology,
                                            const repair::DriveCounts& drives,
                                            meta::Selections chosen, RsConfig usual_rs,
                                            bool is_forced) {
  chosen.merge(meta::overflow_selections(topology.ring, topology.pools, chosen));
  const RingRecord usual = *topology.ring_of(topology.pools.of_new_buckets);
  std::vector<RingRecord> widened;
  for (const auto& [selection, user] : chosen) {
    PREDA_CHECK(check_known_pool(topology, selection.pool));
    const auto ring = std::ranges::find(topology.pools.rings, selection.pool, &RingRecord::pool);
    if (ring == topology.pools.rings.end() || meta::place_count(*ring) >= selection.rs.width())
      continue;
    *ring = repair::by_drive(*ring, drives);
    widened.push_back(*ring);
  }
  PREDA_CHECK(meta::check_selections(topology.ring, topology.pools, chosen));
  if (is_forced) return widened;
  const std::uint32_t expected = repair::tolerated_node_failures(usual, usual_rs);
  for (const auto& [selection, user] : chosen) {
    const RingRecord& ring = *topology.ring_of(selection.pool);
    const std::uint32_t tolerated = repair::tolerated_node_failures(ring, selection.rs);
    const std::size_t nodes = meta::holder_count(ring);
    if (tolerated >= expected || (nodes >= selection.rs.width() && nodes > 1)) continue;
    return make_error(
        ErrorCode::Conflict,
        fmt::format("{} would tolerate fewer node failures than the pool {} ({} instead of {}), "
                    "because it would use {} in the pool {}, which is on {} node{}. Add drives "
                    "to that pool on more nodes, or pass --force",
                    user, usual.pool.name(), tolerated, expected, to_text(selection.rs),
                    ring.pool.name(), nodes, nodes == 1 ? "" : "s"));
  }
  return widened;
}

Task<Result<void>> check_bucket_choice(PoolChooser chooser, meta::BucketOptions options) {
  if (!options.pool && !options.rs) co_return Result<void>{};
  PREDA_CO_TRY(const auto facts, co_await fetch_choice_facts(chooser, options.pool.has_value()));
  if (!facts) co_return Result<void>{};
  const meta::Topology& topology = facts->topology;
  meta::Selection before{topology.pools.of_new_buckets, chooser.view.sources().growth.rs()};
  const auto bucket = std::ranges::find(facts->buckets, options.bucket, &BucketRecord::name);
  bool is_rs_named = false;
  if (bucket != facts->buckets.end()) {
    before = {bucket->pool, bucket->rs};
    PREDA_CO_TRY(const meta::BucketDocument mark,
                 co_await chooser.view.sources().meta.get_bucket_document(
                     options.bucket, meta::kChosenRs, choice_deadline(chooser)));
    is_rs_named = mark.value.has_value();
  }
  const meta::Selection after = selection_after(topology, before, options, is_rs_named);
  if (after == before) co_return Result<void>{};
  const std::string user = "the bucket " + options.bucket;
  if (!options.rs && !chooser.is_forced) {
    PREDA_CO_CHECK(check_keeps_parity(user, before.rs, after));
  }
  auto chosen = selections_in_bucket(topology, after, user);
  for (const StorageClass& each : topology.classes) {
    const auto requested = meta::requested_selection(topology.ring, topology.pools, after, each);
    if (requested != meta::requested_selection(topology.ring, topology.pools, before, each))
      chosen.try_emplace(requested, "the storage class " + each.name);
  }
  co_return co_await prepare_choice(chooser, &*facts, std::move(chosen));
}

Task<Result<void>> check_class_choice(PoolChooser chooser, meta::StorageClassChange change) {
  if (!change.sets_pool && !change.sets_rs) co_return Result<void>{};
  StorageClass& after = change.settings;
  PREDA_CO_TRY(const auto facts, co_await fetch_choice_facts(chooser, after.pool.has_value()));
  if (!facts) co_return Result<void>{};
  const meta::Topology& topology = facts->topology;
  const auto before = std::ranges::find(topology.classes, after.name, &StorageClass::name);
  if (before != topology.classes.end()) {
    if (!change.sets_rs) after.rs = before->rs;
    if (!change.sets_pool) after.pool = before->pool;
    if (after.rs == before->rs && after.pool == before->pool) co_return Result<void>{};
  }
  if (!after.rs && !after.pool) co_return Result<void>{};
  PREDA_CO_TRY(meta::Selections chosen,
               class_selections(topology, facts->buckets, after, chooser.view.sources().growth.rs(),
                                chooser.is_forced));
  co_return co_await prepare_choice(chooser, &*facts, std::move(chosen));
}

Task<Result<void>> check_pool_choice(PoolChooser chooser, meta::PoolChange change) {
  PREDA_CO_TRY(auto facts, co_await fetch_choice_facts(chooser, true));
  meta::Topology& topology = facts->topology;
  meta::Pools& pools = topology.pools;
  PREDA_CO_CHECK(check_known_pool(topology, change.pool));
  const AutomaticGrowth& growth = chooser.view.sources().growth;
  meta::Selections chosen;
  if (change.sets_overflow) {
    auto written = meta::selections_of(topology.ring, pools, facts->buckets, topology.classes);
    written.try_emplace({pools.of_new_buckets, growth.rs()}, "new buckets");
    const meta::Selections before = meta::overflow_selections(topology.ring, pools, written);
    pools.overflow.erase(change.pool);
    if (change.overflow) {
      PREDA_CO_CHECK(check_known_pool(topology, *change.overflow));
      PREDA_CO_CHECK(meta::check_no_cycle(pools, change.pool, *change.overflow));
      pools.overflow[change.pool] = *change.overflow;
    }
    chosen =
        meta::added_selections(before, meta::overflow_selections(topology.ring, pools, written));
  }
  if (change.takes_new_buckets && change.pool != pools.of_new_buckets) {
    const std::size_t places = meta::place_count(*topology.ring_of(change.pool));
    const RsConfig rs = growth.is_automatic() ? automatic_rs(places) : growth.rs();
    chosen.merge(selections_in_bucket(topology, {change.pool, rs}, "new buckets"));
  }
  co_return co_await prepare_choice(chooser, &*facts, std::move(chosen));
}

}  // namespace predastore::cluster
