#include "cluster/health/pool_report.h"

#include <algorithm>

#include "chunk/chunk_service.h"
#include "cluster/health/node_status.h"
#include "model/rs_scheme.h"
#include "ring/ring.h"

namespace predastore::cluster {
namespace {

void keep_drives_of(const RingRecord& ring, NodeReport& node) {
  const bool is_fault_of_drives = node.upkeep.drives_rolled_back == 0 &&
                                  !std::ranges::all_of(node.drives, shard::is_accounted_for);
  std::erase_if(node.drives, [&ring](const auto& drive) { return drive.pool != ring.pool; });
  // The shards of a node's last drive in a pool are not queued when the drive is marked as lost.
  node.is_drive_good = (node.is_drive_good || is_fault_of_drives) && !node.drives.empty() &&
                       !has_only_failed_drives(node.drives) &&
                       std::ranges::all_of(node.drives, shard::is_accounted_for);
  node.capacity_bytes = node.used_bytes = 0;
  for (const shard::DriveInfo& drive : node.drives) {
    if (drive.state == shard::DriveState::failed) continue;
    node.capacity_bytes += drive.status.capacity_bytes;
    node.used_bytes += drive.status.used_bytes;
  }
  const bool is_in_ring = std::ranges::any_of(ring.slots, [&node](const RingSlot& slot) {
    return slot.node == node.id && slot.weight > 0;
  });
  const bool was_in_ring = node.may_hold_data && (!node.pools || node.pools->contains(ring.pool));
  node.may_hold_data = is_in_ring || (was_in_ring && !(node.is_up && node.drives.empty()));
}

// A pool that does not take new buckets is described by the scheme that it uses most.
void choose_schemes(const ClusterReport& whole, const meta::ClusterState& state, Pool pool,
                    ClusterReport& part) {
  const auto stored = state.pools.chunks.find(pool);
  std::map<RsConfig, std::uint64_t> chunks;
  if (stored != state.pools.chunks.end()) chunks = stored->second;
  part.stored_schemes.clear();
  part.chunk_count = 0;
  for (const auto& [rs, count] : chunks) {
    part.stored_schemes.insert(rs);
    part.chunk_count += count;
  }
  std::set<meta::Selection> selections = whole.selections;
  selections.insert({state.pools.of_new_buckets, whole.rs});
  std::set<RsConfig> candidates;
  part.is_selected = false;
  for (const meta::Selection& each : selections) {
    part.is_selected = part.is_selected || each.pool == pool;
    if (each.pool == pool) candidates.insert(each.rs);
    if (std::ranges::count(state.pools.overflow_of(each.pool), pool) > 0)
      candidates.insert(state.pools.defaults.for_overflow(state.ring, each.rs));
  }
  if (candidates.empty()) candidates = part.stored_schemes;
  part.is_used = !candidates.empty();
  if (pool == state.pools.of_new_buckets) return;
  part.rs = part.is_used ? std::ranges::max(candidates, {}, [&](RsConfig rs) { return chunks[rs]; })
                         : automatic_rs(meta::place_count(state.ring));
}

}  // namespace

bool has_pools(const ClusterReport& report) {
  return report.state && report.state->has_pools() && !report.pool;
}

ClusterReport pool_report(const ClusterReport& report, Pool pool) {
  ClusterReport part = report;
  if (!part.state || !has_pools(report)) return part;
  part.pool = pool;
  meta::ClusterState& state = *part.state;
  for (NodeReport& node : part.nodes) {
    const auto slot = std::ranges::find(state.ring.slots, node.id, &RingSlot::node);
    if (slot != state.ring.slots.end()) node.zone = slot->zone;
  }
  const RingRecord* const found = state.ring_of(pool);
  state.ring = found != nullptr ? *found : RingRecord{};
  state.ring.pool = pool;
  std::erase_if(state.ring.slots, [](const RingSlot& slot) { return slot.is_vacant; });
  for (NodeReport& node : part.nodes) keep_drives_of(state.ring, node);
  choose_schemes(report, state, pool, part);
  part.write_quorum = chunk::write_quorum(part.rs);
  part.shards_on_one_node = shards_on_one_node(state.ring, part.rs);
  if (auto& settings = part.repair_settings) {
    settings->outages = settings->pool_outages[pool];
    settings->drive_bytes_per_second = settings->drive_speed(pool);
  }
  state.layout_count = part.chunk_count;
  for (const auto& [name, count] : state.misplaced_by_pool) {
    if (name != pool.name()) state.misplaced_count -= std::min(state.misplaced_count, count);
  }
  state.misplaced_count = std::min(state.misplaced_count, part.chunk_count);
  std::erase_if(state.shared_nodes, [pool](const auto& shared) { return shared.pool != pool; });
  // Queued chunks that were not examined may be in any pool.
  const std::uint64_t elsewhere =
      std::erase_if(part.waiting, [pool](const auto& item) { return item.layout.pool != pool; });
  state.repair_pending -= std::min(state.repair_pending, elsewhere);
  return part;
}

std::vector<ClusterReport> pool_reports(const ClusterReport& report) {
  if (!report.state || !has_pools(report)) return {report};
  std::set<Pool> pools{report.state->pools.of_new_buckets};
  for (const RingRecord& ring : report.state->rings()) pools.insert(ring.pool);
  for (const auto& [pool, chunks] : report.state->pools.chunks) pools.insert(pool);
  std::vector<ClusterReport> parts;
  parts.reserve(pools.size());
  for (const Pool pool : pools) parts.push_back(pool_report(report, pool));
  return parts;
}

std::uint32_t shards_on_one_node(const RingRecord& record, RsConfig rs) {
  if (record.algorithm_version != ring::kByDriveVersion) return 1;
  const auto ring = ring::Ring::make(record);
  return ring ? std::max(1U, static_cast<std::uint32_t>(ring->shards_on_one_node(rs.width()))) : 1;
}

std::string in_pool(const ClusterReport& report) {
  return report.pool ? " in pool " + report.pool->name() : "";
}

}  // namespace predastore::cluster
