#include "chunk/shard_drives.h"

#include <set>
#include <utility>

namespace predastore::chunk {
namespace {

ShardRole role_at(std::size_t index) { return ShardRole{static_cast<std::uint8_t>(index)}; }

}  // namespace

RoleSet others_on(const ChunkLayout& layout, NodeId node, ShardRole role) {
  RoleSet others;
  for (std::size_t i = 0; i < layout.places.size(); ++i) {
    const ShardPlace& place = layout.places[i];
    if (place.node == node && place.is_stored && !place.is_missing) others.add(role_at(i));
  }
  others.remove(role);
  return others;
}

void take_drives(ChunkLayout& layout, NodeId node, const std::vector<shard::ShardDrive>& drives) {
  for (const shard::ShardDrive& shard : drives) {
    if (shard.role.value() >= layout.places.size()) continue;
    ShardPlace& place = layout.places[shard.role.value()];
    if (place.node == node) place.drive = shard.drive;
  }
}

RoleSet settle_drives(ChunkLayout& layout) {
  RoleSet misplaced;
  std::set<std::pair<NodeId, ShortDriveId>> taken;
  for (std::size_t i = 0; i < layout.places.size(); ++i) {
    ShardPlace& place = layout.places[i];
    const bool is_there = place.is_stored && !place.is_missing;
    if (!is_there || others_on(layout, place.node, role_at(i)).empty()) {
      place.drive = ShortDriveId{};
    } else if (place.drive == ShortDriveId{} || !taken.emplace(place.node, place.drive).second) {
      misplaced.add(role_at(i));
    }
  }
  return misplaced;
}

}  // namespace predastore::chunk
