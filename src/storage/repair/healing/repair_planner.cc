#include "repair/healing/repair_planner.h"

#include <algorithm>
#include <utility>

namespace predastore::repair {
namespace {

// Longer than it takes a node's report to reach the planner.
constexpr Duration kChargePeriod = 3s;

double sum_of(const std::map<ShortDriveId, double>& bytes) {
  double sum = 0;
  for (const auto& [drive, count] : bytes) sum += count;
  return sum;
}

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

// A drive that holds another shard of the chunk has none.
double RepairPlanner::room_on(const meta::RepairItem& item, NodeId node, ShortDriveId drive,
                              std::uint64_t reported_bytes) const {
  for (std::uint8_t role = 0; role < item.layout.rs.width(); ++role) {
    const ShardPlace& place = item.layout.places[role];
    if (place.node == node && place.drive == drive && drive != ShortDriveId{} &&
        !is_lost(item, role))
      return 0;
  }
  auto left = static_cast<double>(reported_bytes);
  for (const DriveBytes& period : charges_) {
    if (const auto charged = period.find(drive); charged != period.end()) left -= charged->second;
  }
  return std::max(left, 0.0);
}

// Runs for every node and chunk, so it usually stops at the first drive.
bool RepairPlanner::has_room(const meta::RepairItem& item, NodeId node,
                             const NodeCapacity& capacity) const {
  double missing = static_cast<double>(item.layout.size_bytes) / item.layout.rs.data_shards;
  for (const auto& [drive, room_bytes] : capacity.rooms) {
    if (room_bytes > 0) missing -= room_on(item, node, drive, room_bytes);
    if (missing < 0) return true;
  }
  return false;
}

// The node selects the drive, so each is charged in proportion to its room.
void RepairPlanner::charge(const meta::RepairItem& item, const RepairOrder& order) {
  for (const DriveUse& use : uses_of(item, order)) {
    const auto capacity = capacities.find(use.node);
    if (use.written_bytes == 0 || capacity == capacities.end()) continue;
    DriveBytes rooms;
    for (const auto& [drive, room_bytes] : capacity->second.rooms) {
      if (const double room = room_on(item, use.node, drive, room_bytes); room > 0)
        rooms.emplace(drive, room);
    }
    const double total = sum_of(rooms);
    for (const auto& [drive, room] : rooms)
      charges_.front()[drive] += use.written_bytes * room / total;
  }
}

void RepairPlanner::expire_charges(Instant now) {
  if (now < charges_expire_at_) return;
  charges_.back() = std::exchange(charges_.front(), {});
  if (now >= charges_expire_at_ + kChargePeriod) charges_.back().clear();
  charges_expire_at_ = now + kChargePeriod;
}

// Of the node's n-th place for shards of the chunk.
ring::Space RepairPlanner::space_of(const meta::RepairItem& item, NodeId node,
                                    std::uint32_t drive) const {
  if (!up.contains(node)) return ring::Space::none;
  const auto found = capacities.find(node);
  if (found == capacities.end()) return ring::Space::ample;
  const NodeCapacity& capacity = found->second;
  if (!has_room(item, node, capacity))
    return drive > capacity.open_drives ? ring::Space::none : ring::Space::reserved;
  if (drive > capacity.drives) return ring::Space::none;
  return capacity.is_near_full ? ring::Space::low : ring::Space::ample;
}

// A layout names a shard's drive only if its node has several shards of the chunk. Otherwise any
// lost shard of a node with an offline drive counts.
bool RepairPlanner::is_of_lost_drive(const meta::RepairItem& item, std::uint8_t role) const {
  const ShardPlace& place = item.layout.places[role];
  const auto capacity = capacities.find(place.node);
  return ring_.node_count() > 0 && is_lost(item, role) && capacity != capacities.end() &&
         capacity->second.offline_drives > 0 && !capacity->second.rooms.contains(place.drive);
}

// The best node for a role, given the relocations that `order` has so far. The shards of a dead
// node or drive can fill all other drives, so they leave the clients their reserve (rule 38).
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
  const bool may_use_reserve = is_lost(item, role) && !is_of_lost_drive(item, role) &&
                               !out.contains(layout.places[role].node);
  const ring::Space worst = may_use_reserve ? ring::Space::reserved : ring::Space::low;
  std::vector<ring::Candidate> candidates = ring_.candidate_drives(layout.placement_hash);
  std::map<NodeId, std::uint32_t> drives;
  for (ring::Candidate& candidate : candidates) {
    const NodeId node = candidate.node;
    candidate.space = space_of(item, node, ++drives[node]);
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
    if (!to && is_readable && is_of_lost_drive(item, role)) continue;  // until it is replaced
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

bool RepairPlanner::has_absent_holder(const ChunkLayout& layout) const {
  return std::ranges::any_of(layout.places, [this](const ShardPlace& place) {
    return place.is_stored && !place.is_missing && !up.contains(place.node);
  });
}

bool RepairPlanner::lacks_only_space(const meta::RepairItem& item) const {
  return redundancy_of(item) >= 0 &&
         std::ranges::any_of(ring_.drives(), [&](const ring::Candidate& candidate) {
           return up.contains(candidate.node) &&
                  std::ranges::count(item.layout.places, candidate.node, &ShardPlace::node) == 0;
         });
}

const RepairPlanner& PoolPlanners::of(const meta::RepairItem& item) const {
  static const RepairPlanner kUnknown{};
  const auto found = by_pool.find(item.layout.pool);
  return found == by_pool.end() ? kUnknown : found->second;
}

}  // namespace predastore::repair
