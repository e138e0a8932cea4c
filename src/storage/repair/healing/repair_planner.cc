#include "repair/healing/repair_planner.h"

#include <algorithm>

namespace predastore::repair {
namespace {

bool is_reported(const meta::RepairItem& item, std::uint8_t role) {
  return std::ranges::find(item.damaged, ShardRole{role}) != item.damaged.end();
}

bool is_lost(const meta::RepairItem& item, std::uint8_t role) {
  return item.layout.places[role].is_missing || is_reported(item, role);
}

}  // namespace

Result<void> RepairPlanner::set_ring(const RingRecord& ring) {
  if (ring_.epoch() == ring.epoch && ring_.node_count() > 0) return {};
  PREDA_TRY(ring_, ring::Ring::make(ring));
  return {};
}

ring::Space RepairPlanner::space_of(NodeId node, std::uint32_t drive, std::uint64_t bytes) const {
  if (!up.contains(node)) return ring::Space::none;
  const auto found = capacities.find(node);
  if (found == capacities.end()) return ring::Space::ample;
  const NodeCapacity& capacity = found->second;
  if (drive > capacity.open_drives) return ring::Space::none;
  if (capacity.room_bytes <= bytes) return ring::Space::reserved;
  return capacity.is_near_full ? ring::Space::low : ring::Space::ample;
}

// The best node for a role, given the relocations that `order` has so far. Only a shard that is
// lost may use the space that is reserved for clients.
std::optional<NodeId> RepairPlanner::best_node(const meta::RepairItem& item,
                                               const RepairOrder& order, std::uint8_t role) const {
  const ChunkLayout& layout = item.layout;
  std::vector<NodeId> others;
  std::set<NodeId> empty_roles;  // a worker rejects these nodes as destinations
  for (std::uint8_t other = 0; other < layout.rs.width(); ++other) {
    const ShardPlace& place = layout.places[other];
    const auto moved = std::ranges::find(order.relocations, ShardRole{other}, &Relocation::role);
    if (!place.is_stored) {
      empty_roles.insert(place.node);
    } else if (moved != order.relocations.end()) {
      others.push_back(moved->to);
    } else if (other != role && (up.contains(place.node) || !must_leave(item, other))) {
      others.push_back(place.node);
    }
  }
  const ring::Space worst = is_lost(item, role) ? ring::Space::reserved : ring::Space::low;
  std::vector<ring::Candidate> candidates = ring_.candidate_drives(layout.placement_hash);
  std::map<NodeId, std::uint32_t> drives;
  for (ring::Candidate& candidate : candidates) {
    const NodeId node = candidate.node;
    candidate.space = space_of(node, ++drives[node], layout.size_bytes / layout.rs.data_shards);
    if (candidate.space > worst || (empty_roles.contains(node) && node != layout.places[role].node))
      candidate.space = ring::Space::none;
  }
  // One order must not give a node one role and take another from it.
  for (const Relocation& relocation : order.relocations) {
    for (ring::Candidate& candidate : candidates) {
      if (candidate.node == relocation.from && !ring_.is_by_drive())
        candidate.space = ring::Space::none;
    }
  }
  return ring::place_shard(candidates, {others, {&layout.places[role].node, 1}});
}

// Whether the shard of a node that is down is rebuilt elsewhere now. A lost shard has nothing to
// wait for, so it waits for the delay only while the chunk has a spare one.
bool RepairPlanner::must_leave(const meta::RepairItem& item, std::uint8_t role) const {
  return out.contains(item.layout.places[role].node) ||
         (is_lost(item, role) && redundancy_of(item) <= 0);
}

// Moves one shard out of a zone that has too many, if another zone then still has fewer.
void RepairPlanner::improve_zones(const meta::RepairItem& item, RepairOrder& order) const {
  const ChunkLayout& layout = item.layout;
  if (!ring_.is_misplaced(layout)) return;
  std::vector<NodeId> holders;
  for (const ShardPlace& place : layout.places) {
    if (place.is_stored && !place.is_missing) holders.push_back(place.node);
  }
  const ring::Candidates drives = ring_.drives();
  const std::size_t limit = ring::zone_limit(drives, layout.rs);
  const std::vector<NodeId> homes = ring_.candidates(layout.placement_hash, layout.rs.width());
  // Substitutes move first, which usually restores the ring's own placement.
  for (const bool is_home : {false, true}) {
    for (std::uint8_t role = 0; role < layout.rs.width(); ++role) {
      const ShardPlace& place = layout.places[role];
      if (!place.is_stored || place.is_missing) continue;
      const std::size_t before = ring::shards_in_zone_of(drives, holders, place.node);
      if (before <= limit || (std::ranges::count(homes, place.node) > 0) != is_home) continue;
      const std::optional<NodeId> to = best_node(item, order, role);
      if (!to || ring::shards_in_zone_of(drives, holders, *to) + 1 >= before) continue;
      order.relocations.push_back({ShardRole{role}, place.node, *to});
      return;
    }
  }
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
  const bool is_readable = redundancy_of(item) >= 0;
  for (std::uint8_t role = 0; role < layout.rs.width(); ++role) {
    const ShardPlace& place = layout.places[role];
    const bool is_up = up.contains(place.node);
    if (!place.is_stored || !(is_up ? is_lost(item, role) : must_leave(item, role))) continue;
    const auto to = is_readable ? best_node(item, order, role) : std::nullopt;
    if (to && *to != place.node) {
      order.relocations.push_back({ShardRole{role}, place.node, *to});
    } else if (is_up && place.is_missing) {
      order.buildable_roles |= 1U << role;
    } else if (is_up) {
      order.is_damaged = true;
    }
  }
  if (is_readable && !order.has_work()) improve_zones(item, order);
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
    if (!place.is_stored || !up.contains(place.node) ||
        std::ranges::count(order.relocations, ShardRole{role}, &Relocation::role) > 0)
      continue;
    if (is_lost(item, role)) {
      uses.push_back({place.node, 0, shard_bytes});
    } else {
      sources.push_back(place.node);
    }
  }
  for (const NodeId node : sources)
    uses.push_back({node, chunk_bytes / static_cast<double>(sources.size()), 0});
  for (DriveUse& use : uses) use.pool = layout.pool;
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

const RepairPlanner& PoolPlanners::of(const meta::RepairItem& item) const {
  static const RepairPlanner kUnknown{};
  const auto found = by_pool.find(item.layout.pool);
  return found == by_pool.end() ? kUnknown : found->second;
}

}  // namespace predastore::repair
