#include "cluster/topology/pool_follower.h"

#include <algorithm>

#include "base/reason.h"
#include "cluster/growth/automatic_growth.h"
#include "cluster/health/cluster_view.h"
#include "cluster/topology/pool_defaults.h"
#include "telemetry/log.h"

namespace predastore::cluster {
namespace {

constexpr Duration kDriveReportTimeout = 1s;
// New rings, the buckets, the ring of `default`, the defaults, and retries after concurrent
// changes.
constexpr int kFollowRoundsMax = 10;

// If no member has a drive in `default`: the pool of the first drive that is wide enough for the
// existing buckets.
std::optional<Pool> substitute_for_default(const PoolFollower::Facts& facts) {
  const meta::Topology& topology = facts.topology;
  if (topology.pools.chunks.contains(Pool{})) return std::nullopt;
  std::size_t width = 1;
  for (const BucketRecord& bucket : facts.buckets) {
    if (bucket.pool.is_default()) width = std::max<std::size_t>(width, bucket.rs.width());
  }
  std::optional<Pool> found;
  for (const RingSlot& slot : topology.ring.slots) {
    const auto status = facts.statuses.find(slot.node);
    if (status == facts.statuses.end() || status->second.drives.empty()) {
      if (slot.is_vacant) continue;
      return std::nullopt;
    }
    for (const shard::DriveInfo& drive : status->second.drives) {
      if (drive.pool.is_default()) return std::nullopt;
      const RingRecord* ring = topology.ring_of(drive.pool);
      if (!found && ring != nullptr && meta::place_count(*ring) >= width) found = drive.pool;
    }
  }
  return found;
}

// Chunks without parity stay until they are migrated: on more nodes, more failures would lose some.
bool needs_rebalance(const meta::Topology& topology, const RingRecord& ring) {
  const auto stored = topology.pools.chunks.find(ring.pool);
  const RingRecord* current = topology.ring_of(ring.pool);
  if (stored == topology.pools.chunks.end() || current == nullptr) return false;
  const std::set<NodeId> before = repair::holders_of(*current);
  const std::set<NodeId> after = repair::holders_of(ring);
  if (!std::ranges::includes(after, before)) return true;
  const auto has_parity = [](const auto& scheme) { return scheme.first.parity_shards > 0; };
  return after != before && std::ranges::all_of(stored->second, has_parity);
}

void add_drives(NodeId node, const std::vector<shard::DriveInfo>& drives,
                repair::DriveCounts& counts) {
  for (const shard::DriveInfo& drive : drives)
    counts[node][drive.pool] += drive.is_leaving ? 0U : 1U;
}

}  // namespace

repair::DriveCounts count_drives(const ClusterReport& report) {
  repair::DriveCounts counts;
  for (const NodeReport& node : report.nodes) {
    if (node.is_up) add_drives(node.id, node.drives, counts);
  }
  return counts;
}

repair::DriveCounts count_drives(const NodeStatuses& statuses) {
  repair::DriveCounts counts;
  for (const auto& [node, status] : statuses) add_drives(node, status.drives, counts);
  return counts;
}

NodeStatuses statuses_in_pool(NodeStatuses statuses, Pool pool) {
  for (auto node = statuses.begin(); node != statuses.end();) {
    auto& drives = node->second.drives;
    const auto others = std::erase_if(drives, [pool](const auto& d) { return d.pool != pool; });
    node = others > 0 && drives.empty() ? statuses.erase(node) : std::next(node);
  }
  return statuses;
}

bool has_labels(const NodeStatus& status) {
  return std::ranges::any_of(status.drives, [](const shard::DriveInfo& drive) {
    return !drive.pool.is_default() && !drive.is_leaving;
  });
}

bool should_follow_pools(const meta::Topology& topology, const NodeStatus& own, bool is_leader) {
  if (repair::involves_pools(topology, {})) return is_leader;
  return has_labels(own) && repair::holders_of(topology.ring).contains(own.node);
}

std::map<std::string, std::string> weakened_classes(const meta::Topology& topology,
                                                    const std::vector<BucketRecord>& buckets) {
  std::map<std::string, std::string> found;
  if (topology.pools.defaults.is_automatic) return found;
  for (const StorageClass& each : topology.classes) {
    const RingRecord* ring = each.pool && !each.rs ? topology.ring_of(*each.pool) : nullptr;
    if (ring == nullptr) continue;
    const std::size_t places = meta::place_count(*ring);
    for (const BucketRecord& bucket : buckets) {
      if (bucket.rs.parity_shards >= places) found.try_emplace(each.name, bucket.name);
    }
  }
  return found;
}

PoolFollower::PoolFollower(Environment env, const ClusterView& view)
    : env_(env),
      meta_(view.sources().meta),
      peers_(view.sources().peers),
      fitter_(env, view),
      is_rs_automatic_(view.sources().growth.is_automatic()) {}

Task<Result<PoolFollower::Facts>> PoolFollower::follow(bool may_narrow) {
  for (int round = 0; round < kFollowRoundsMax; ++round) {
    PREDA_CO_TRY(Facts facts, co_await fetch_facts());
    if (!repair::involves_pools(facts.topology, count_drives(facts.statuses))) co_return facts;
    PREDA_CO_TRY(facts.buckets, co_await meta_.list_stored_buckets(deadline()));
    Result<bool> changed = co_await change_rings(&facts, may_narrow && round == 0);
    if (changed && !*changed) changed = co_await leave_default(&facts);
    if (changed && !*changed) changed = co_await change_defaults(&facts);
    if (changed && !*changed) co_return facts;
    if (!changed && reason_of(changed) != Reason::ring_epoch_changed &&
        reason_of(changed) != Reason::ring_changed)
      co_return changed.error();
  }
  co_return make_error(ErrorCode::Unavailable, "the pools are changing; retry the request");
}

// The drives are newer than the rings, so an outdated report cannot undo a change.
Task<Result<PoolFollower::Facts>> PoolFollower::fetch_facts() {
  Facts facts;
  PREDA_CO_TRY(facts.topology, co_await meta_.topology(deadline()));
  facts.statuses = co_await peers_.ping_all(member_ids(facts.topology.nodes),
                                            env_.clock.now() + kDriveReportTimeout);
  co_return facts;
}

Task<Result<bool>> PoolFollower::change_rings(const Facts* facts, bool may_narrow) {
  const meta::Topology& topology = facts->topology;
  const repair::DriveCounts drives = count_drives(facts->statuses);
  const meta::Selections selections =
      meta::selections_of(topology.ring, topology.pools, facts->buckets, topology.classes);
  std::vector<RingRecord> rings =
      repair::derive_rings({topology, selections, drives}, topology.ring);
  std::erase_if(rings, [&](const RingRecord& ring) {
    const RingRecord* before = topology.ring_of(ring.pool);
    return !may_narrow && before != nullptr && ring == repair::by_node(*before);
  });
  // `default` may lose its last node only when another pool can take the buckets.
  if (rings.size() > 1 && rings.front().pool.is_default()) rings.erase(rings.begin());
  for (const RingRecord& ring : rings) {
    PREDA_CO_CHECK(co_await replace_ring(facts, ring));
    telemetry::log_info("adapted the ring of a pool to its drives",
                        {{"pool", ring.pool.name()}, {"nodes", meta::holder_count(ring)}});
  }
  co_return !rings.empty();
}

Task<Result<void>> PoolFollower::replace_ring(const Facts* facts, RingRecord ring) {
  const meta::Topology& topology = facts->topology;
  const RingRecord* before = topology.ring_of(ring.pool);
  if (before == nullptr || repair::holders_of(*before) != repair::holders_of(ring)) {
    PREDA_CO_TRY(ring, co_await fitter_.fit(ring));
  }
  if (!needs_rebalance(topology, ring))
    co_return co_await meta_.new_ring(ring.epoch, ring, deadline());
  meta::ShapeChange change;
  change.from = topology.ring.epoch;
  change.departed_count =
      static_cast<std::uint32_t>(std::ranges::count_if(topology.nodes, &NodeRecord::is_departed));
  change.pool_rings.push_back(std::move(ring));
  PREDA_CO_CHECK(co_await meta_.change_shape(std::move(change), deadline()));
  co_return Result<void>{};
}

// A cluster whose drives all have labels must work without a choice for each bucket.
Task<Result<bool>> PoolFollower::leave_default(const Facts* facts) {
  const std::optional<Pool> substitute = substitute_for_default(*facts);
  if (!substitute) co_return false;
  const Pool chosen = facts->topology.pools.of_new_buckets;
  bool is_changed = false;
  for (const BucketRecord& bucket : facts->buckets) {
    if (!bucket.pool.is_default()) continue;
    meta::BucketOptions options;
    options.bucket = bucket.name;
    options.pool = substitute;
    const meta::WriteDeadline until{deadline(), bucket.incarnation};
    PREDA_CO_CHECK(co_await meta_.set_bucket_options(std::move(options), until));
    is_changed = true;
  }
  if (!chosen.is_default()) co_return is_changed;
  meta::PoolChange change{.pool = *substitute, .takes_new_buckets = true};
  if (!facts->topology.pools.is_chosen) change.defaults = facts->topology.pools.defaults;
  PREDA_CO_CHECK(co_await meta_.set_pool(change, deadline()));
  telemetry::log_info("selected a pool for new buckets, because no drive is in the pool default",
                      {{"pool", substitute->name()}});
  co_return true;
}

Task<Result<bool>> PoolFollower::change_defaults(const Facts* facts) {
  const meta::PoolChange change =
      plan_pool_defaults(facts->topology, facts->statuses, is_rs_automatic_);
  if (!change.takes_new_buckets && change.defaults == facts->topology.pools.defaults)
    co_return false;
  PREDA_CO_CHECK(co_await meta_.set_pool(change, deadline()));
  if (change.takes_new_buckets)
    telemetry::log_info("selected a pool with redundancy for new buckets",
                        {{"pool", change.pool.name()}});
  co_return true;
}

}  // namespace predastore::cluster
