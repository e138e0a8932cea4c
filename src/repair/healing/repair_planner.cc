#include "repair/healing/repair_planner.h"

#include <algorithm>

namespace predastore::repair {
namespace {

bool is_reported(const meta::RepairItem& item, std::uint8_t role) {
  return std::ranges::find(item.damaged, ShardRole{role}) != item.damaged.end();
}

}  // namespace

Result<void> RepairPlanner::set_ring(const RingRecord& ring) {
  if (ring_.epoch() == ring.epoch && ring_.node_count() > 0) return {};
  PREDA_TRY(ring_, ring::Ring::make(ring));
  zones_.clear();
  for (const RingSlot& slot : ring.slots) zones_[slot.node] = slot.zone;
  return {};
}

std::string RepairPlanner::zone_of(NodeId node) const {
  const auto found = zones_.find(node);
  return found == zones_.end() ? std::string{} : found->second;
}

// The first candidate of the ring that has room and no role of the chunk, among those whose zone
// holds the fewest of its shards.
std::optional<NodeId> RepairPlanner::substitute(const ChunkLayout& layout,
                                                const RepairOrder& order) const {
  std::vector<NodeId> holders;
  for (const ShardPlace& place : layout.places) {
    if (!out.contains(place.node)) holders.push_back(place.node);
  }
  for (const Relocation& relocation : order.relocations) holders.push_back(relocation.to);
  std::optional<NodeId> best;
  std::ptrdiff_t best_neighbours = 0;
  for (const NodeId node : ring_.candidates(layout.placement_hash, ring_.node_count())) {
    if (!up.contains(node) || std::ranges::count(holders, node) > 0) continue;
    const auto capacity = capacities.find(node);
    if (capacity != capacities.end() &&
        capacity->second.room_bytes <= layout.size_bytes / layout.rs.data_shards)
      continue;
    const std::string zone = zone_of(node);
    const std::ptrdiff_t neighbours = std::ranges::count_if(
        holders, [&](NodeId holder) { return !zone.empty() && zone_of(holder) == zone; });
    if (neighbours == 0) return node;
    if (best && neighbours >= best_neighbours) continue;
    best = node;
    best_neighbours = neighbours;
  }
  return best;
}

int RepairPlanner::redundancy_of(const meta::RepairItem& item) const {
  const ChunkLayout& layout = item.layout;
  int redundancy = -static_cast<int>(layout.rs.data_shards);
  for (std::uint8_t role = 0; role < layout.rs.width(); ++role) {
    const ShardPlace& place = layout.places[role];
    // A role without bytes is known to be zero.
    if (!place.is_stored ||
        (up.contains(place.node) && !place.is_missing && !is_reported(item, role)))
      ++redundancy;
  }
  return redundancy;
}

RepairOrder RepairPlanner::order_for(const meta::RepairItem& item) const {
  const ChunkLayout& layout = item.layout;
  RepairOrder order;
  order.object_id = layout.object_id;
  order.chunk_index = layout.chunk_index;
  for (std::uint8_t role = 0; role < layout.rs.width(); ++role) {
    const ShardPlace& place = layout.places[role];
    if (!place.is_stored) continue;
    if (!up.contains(place.node)) {
      if (!out.contains(place.node) || redundancy_of(item) < 0) continue;
      if (const auto to = substitute(layout, order))
        order.relocations.push_back({ShardRole{role}, place.node, *to});
    } else if (place.is_missing) {
      order.buildable_roles |= 1U << role;
    } else if (is_reported(item, role)) {
      order.is_damaged = true;
    }
  }
  return order;
}

std::vector<DriveUse> RepairPlanner::uses_of(const meta::RepairItem& item,
                                             const RepairOrder& order) const {
  const ChunkLayout& layout = item.layout;
  const auto chunk_bytes = static_cast<double>(layout.size_bytes);
  const double shard_bytes = chunk_bytes / layout.rs.data_shards;
  std::vector<DriveUse> uses;
  for (const Relocation& relocation : order.relocations)
    uses.push_back({relocation.to, 0, shard_bytes});
  std::vector<NodeId> sources;
  for (std::uint8_t role = 0; role < layout.rs.width(); ++role) {
    const ShardPlace& place = layout.places[role];
    if (!place.is_stored || !up.contains(place.node)) continue;
    if (place.is_missing || is_reported(item, role)) {
      uses.push_back({place.node, 0, shard_bytes});
    } else {
      sources.push_back(place.node);
    }
  }
  for (const NodeId node : sources)
    uses.push_back({node, chunk_bytes / static_cast<double>(sources.size()), 0});
  return uses;
}

bool RepairPlanner::is_workable(const meta::RepairItem& item) const {
  if (order_for(item).has_work()) return true;
  // An entry without a known fault is verified, and so leaves the queue.
  const auto& places = item.layout.places;
  return item.damaged.empty() && std::ranges::none_of(places, &ShardPlace::is_missing) &&
         std::ranges::any_of(places, [this](const ShardPlace& place) {
           return place.is_stored && up.contains(place.node);
         });
}

}  // namespace predastore::repair
