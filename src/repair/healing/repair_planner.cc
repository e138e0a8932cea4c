#include "repair/healing/repair_planner.h"

#include <algorithm>

namespace predastore::repair {
namespace {

bool is_reported(const meta::RepairItem& item, std::uint8_t role) {
  return std::ranges::find(item.damaged, ShardRole{role}) != item.damaged.end();
}

}  // namespace

int RepairPlanner::redundancy_of(const meta::RepairItem& item) const {
  const ChunkLayout& layout = item.layout;
  int redundancy = -static_cast<int>(layout.rs.data_shards);
  for (std::uint8_t role = 0; role < layout.places.size(); ++role) {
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
  for (std::uint8_t role = 0; role < layout.places.size(); ++role) {
    const ShardPlace& place = layout.places[role];
    if (!place.is_stored || !up.contains(place.node)) continue;
    if (place.is_missing) {
      order.buildable_roles |= 1U << role;
    } else if (is_reported(item, role)) {
      order.is_damaged = true;
    }
  }
  return order;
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
