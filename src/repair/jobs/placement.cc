#include "repair/jobs/placement.h"

#include <algorithm>
#include <optional>
#include <utility>

namespace predastore::repair {
namespace {

std::ptrdiff_t shards_in_zone_of(NodeId node, const std::vector<NodeId>& wanted,
                                 const Detour& detour) {
  const auto zone = detour.zones.find(node);
  if (zone == detour.zones.end() || zone->second.empty()) return 0;
  return std::ranges::count_if(wanted, [&](NodeId other) {
    const auto found = detour.zones.find(other);
    return !detour.out.contains(other) && found != detour.zones.end() &&
           found->second == zone->second;
  });
}

// Prefers the zone with the fewest shards, as repair does, and then a node that already holds one.
std::optional<NodeId> substitute_for_out_node(const ChunkLayout& layout, const ring::Ring& ring,
                                              const std::vector<NodeId>& wanted,
                                              const Detour& detour) {
  std::optional<NodeId> best;
  std::pair<std::ptrdiff_t, bool> best_cost;
  for (const NodeId node : ring.candidates(layout.placement_hash, ring.node_count())) {
    if (!detour.open.contains(node) || std::ranges::count(wanted, node) > 0) continue;
    const std::pair cost{shards_in_zone_of(node, wanted, detour),
                         std::ranges::count(layout.places, node, &ShardPlace::node) == 0};
    if (best && cost >= best_cost) continue;
    best = node;
    best_cost = cost;
  }
  return best;
}

}  // namespace

std::vector<NodeId> wanted_nodes(const ChunkLayout& layout, const ring::Ring& ring,
                                 const Detour& detour) {
  std::vector<NodeId> wanted = ring.candidates(layout.placement_hash, layout.places.size());
  if (wanted.size() < layout.places.size()) return {};
  std::vector<NodeId> current;
  for (const ShardPlace& place : layout.places) current.push_back(place.node);
  for (NodeId& node : wanted) {
    // Repair relocates the shards that the node still has.
    if (!detour.out.contains(node) || std::ranges::count(current, node) > 0) continue;
    node = substitute_for_out_node(layout, ring, wanted, detour).value_or(node);
  }
  return ring::assign_roles(current, wanted);
}

std::vector<ShardMove> moves_to(const ChunkLayout& layout, const std::vector<NodeId>& wanted) {
  PREDA_ASSERT(wanted.size() == layout.places.size());
  std::vector<ShardMove> moves;
  for (std::size_t i = 0; i < wanted.size(); ++i) {
    const ShardPlace& place = layout.places[i];
    if (!place.is_stored || (place.node == wanted[i] && !place.is_missing)) continue;
    moves.push_back(
        {ShardRole{static_cast<std::uint8_t>(i)}, place.node, wanted[i], place.is_missing});
  }
  return moves;
}

ChunkLayout in_epoch(ChunkLayout layout, RingEpoch epoch, const std::vector<NodeId>& wanted) {
  PREDA_ASSERT(wanted.size() == layout.places.size());
  layout.ring_epoch = epoch;
  for (std::size_t i = 0; i < wanted.size(); ++i) {
    if (!layout.places[i].is_stored) layout.places[i].node = wanted[i];
  }
  return layout;
}

}  // namespace predastore::repair
