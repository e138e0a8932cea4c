#include "cluster/growth/automatic_growth_plan.h"

#include <algorithm>
#include <functional>
#include <numeric>

#include "model/rs_scheme.h"
#include "repair/jobs/ring_change.h"
#include "ring/ring.h"
#include "shard/drives/drive_size.h"

namespace predastore::cluster {

std::size_t member_count(const RingRecord& ring) {
  return holder_count(ring) +
         static_cast<std::size_t>(std::ranges::count_if(ring.slots, &RingSlot::is_vacant));
}

std::optional<RingRecord> with_drives(RingRecord ring,
                                      const std::map<NodeId, std::uint32_t>& drives) {
  const bool is_by_drive = ring.algorithm_version == ring::kByDriveVersion;
  if (!is_by_drive && holder_count(ring) != 1) return std::nullopt;
  const RingRecord before = ring;
  for (RingSlot& slot : ring.slots) {
    const auto found = drives.find(slot.node);
    if (found != drives.end() && !slot.is_vacant)
      slot.drives = std::clamp(found->second, std::uint32_t{1}, ring::kDrivesPerNodeMax);
  }
  if (ring.slots == before.slots) return std::nullopt;
  ring.algorithm_version = ring::kByDriveVersion;
  return ring;
}

namespace {

// Of the places for shards: nodes, or their drives. Drives on one file system share what is free.
std::vector<double> capacities(const RingRecord& ring, const std::map<NodeId, NodeStatus>& nodes) {
  const bool is_by_drive = ring.algorithm_version == ring::kByDriveVersion;
  std::vector<double> found;
  for (const auto& [node, status] : nodes) {
    std::map<std::uint64_t, double> sharers;
    for (const shard::DriveInfo& drive : status.drives) ++sharers[drive.status.file_system];
    sharers[0] = 1;  // not known
    double sum = 0;
    for (const shard::DriveInfo& drive : status.drives) {
      if (drive.is_leaving) continue;
      const auto used = static_cast<double>(drive.status.used_bytes);
      const double free = static_cast<double>(drive.status.capacity_bytes) - used;
      const double capacity = used + std::max(0.0, free) / sharers[drive.status.file_system];
      if (is_by_drive) found.push_back(capacity);
      sum += capacity;
    }
    if (!is_by_drive) found.push_back(sum);
  }
  return found;
}

double overhead(RsConfig rs) {
  return static_cast<double>(rs.width()) / static_cast<double>(rs.data_shards);
}

// Each shard of a chunk needs a different node or drive, so the largest may be only partly usable.
// Requires at least rs.width() sizes.
double usable_bytes(std::vector<double> sizes, RsConfig rs) {
  std::ranges::sort(sizes, std::greater<>{});
  double remaining = std::accumulate(sizes.begin(), sizes.end(), 0.0);
  double bytes_per_role = remaining;
  for (std::size_t i = 0; i < rs.width(); ++i) {
    bytes_per_role = std::min(bytes_per_role, remaining / static_cast<double>(rs.width() - i));
    remaining -= sizes[i];
  }
  return bytes_per_role * rs.data_shards;
}

}  // namespace

std::optional<bool> is_mirroring_larger(const RingRecord& ring,
                                        const std::map<NodeId, NodeStatus>& nodes) {
  // With two equal drives and a smaller third, this is where 2+1 stores as much as the two did.
  constexpr double kBreakEvenShare = 0.8;
  std::map<NodeId, NodeStatus> holders;
  for (const RingSlot& slot : ring.slots) {
    if (slot.weight == 0) continue;
    const auto found = nodes.find(slot.node);
    if (found == nodes.end()) return std::nullopt;
    // The files of other programs must not start a migration.
    for (shard::DriveInfo& drive : (holders[slot.node] = found->second).drives) {
      if (drive.status.size_bytes == 0) continue;
      drive.status.capacity_bytes = shard::nominal_bytes(drive.status, found->second.drives);
      drive.status.file_system = 0;  // already divided
    }
  }
  const std::vector<double> sizes = capacities(ring, holders);
  const RsConfig striped = automatic_rs(kAutomaticNodes);
  if (sizes.size() < striped.width() || std::ranges::min(sizes) <= 0) return std::nullopt;
  return usable_bytes(sizes, striped) < kBreakEvenShare * usable_bytes(sizes, automatic_rs(2));
}

bool has_room_to_grow(const RingRecord& ring, const std::map<NodeId, NodeStatus>& nodes,
                      RsConfig before, RsConfig now, double share) {
  double live = 0;
  for (const auto& [node, status] : nodes) {
    for (const shard::DriveInfo& drive : status.drives)
      live += static_cast<double>(drive.status.live_bytes);
  }
  const double needed = live * overhead(now) / overhead(before);
  // No place takes two shards of a chunk.
  const double at_one_place = needed / static_cast<double>(now.width());
  double taken = 0;
  for (const double capacity : capacities(ring, nodes)) {
    const double above_reserve = std::max(0.0, capacity - double{shard::kDriveReserveBytes});
    taken += std::min({capacity * share, above_reserve, at_one_place});
  }
  return taken >= needed * (1 - 1e-9);
}

std::vector<NodeId> waiting_nodes(const meta::Topology& topology, std::size_t nodes_max) {
  std::vector<NodeId> waiting;
  if (member_count(topology.ring) >= nodes_max) return waiting;
  for (const NodeRecord& node : topology.nodes) {
    if (!node.is_departed && !topology.draining.contains(node.node) &&
        !repair::names(topology.ring, node.node))
      waiting.push_back(node.node);
  }
  return waiting;
}

bool is_outgrown(RsConfig rs, RsConfig now) {
  return rs.width() < now.width() && rs == automatic_rs(rs.width());
}

bool has_outgrown_chunks(const meta::Topology& topology, const std::vector<BucketRecord>& buckets,
                         RsConfig now) {
  return std::ranges::any_of(topology.schemes, [&](RsConfig rs) {
    return is_outgrown(rs, now) &&
           std::ranges::find(buckets, rs, &BucketRecord::rs) == buckets.end() &&
           std::ranges::none_of(topology.classes,
                                [rs](const StorageClass& each) { return each.rs == rs; });
  });
}

}  // namespace predastore::cluster
