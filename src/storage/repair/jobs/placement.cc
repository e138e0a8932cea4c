#include "repair/jobs/placement.h"

#include <algorithm>

namespace predastore::repair {
namespace {

// The ring's choice, with substitutes for the nodes that `detour` avoids. A substitute must not
// make the loss of a zone worse for the chunk, unless the chunk has lost a shard anyway.
void take_detour(const ChunkLayout& layout, const ring::Ring& ring, const Detour& detour,
                 const std::vector<NodeId>& current, std::vector<NodeId>& wanted) {
  std::vector<ring::Candidate> candidates = ring.candidate_drives(layout.placement_hash);
  for (ring::Candidate& candidate : candidates) {
    const bool holds_shard = std::ranges::count(current, candidate.node) > 0;
    if (!detour.open.contains(candidate.node) ||
        (detour.full.contains(candidate.node) && !holds_shard))
      candidate.space = ring::Space::none;
  }
  const bool is_leaving = std::ranges::any_of(current, [&candidates](NodeId node) {
    return std::ranges::count(candidates, node, &ring::Candidate::node) == 0;
  });
  const bool has_lost_shard = std::ranges::any_of(layout.places, [&](const ShardPlace& place) {
    return place.is_stored && (place.is_missing || detour.departed.contains(place.node));
  });
  const std::size_t limit = std::max(ring::zone_limit(candidates, layout.rs),
                                     ring::shards_in_fullest_zone(candidates, current));
  // Repair relocates the shards that a node still has. A full node is avoided only for a shard
  // that must move: otherwise the job fails, and tells the operator about the node.
  const auto is_avoided = [&](NodeId node) {
    return std::ranges::count(current, node) == 0 &&
           (detour.out.contains(node) || (is_leaving && detour.full.contains(node)));
  };
  for (NodeId& node : wanted) {
    if (!is_avoided(node)) continue;
    std::vector<NodeId> others = wanted;
    std::erase_if(others, is_avoided);
    const auto best = ring::place_shard(candidates, {others, current});
    if (best && (has_lost_shard || ring::shards_in_zone_of(candidates, others, *best) < limit))
      node = *best;
  }
}

}  // namespace

std::vector<NodeId> wanted_nodes(const ChunkLayout& layout, const ring::Ring& ring,
                                 const Detour& detour) {
  std::vector<NodeId> wanted = ring.candidates(layout.placement_hash, layout.places.size());
  if (wanted.size() < layout.places.size()) return {};
  std::vector<NodeId> current;
  for (const ShardPlace& place : layout.places) current.push_back(place.node);
  const auto is_blocked = [&detour](NodeId node) {
    return detour.out.contains(node) || detour.full.contains(node);
  };
  if (std::ranges::any_of(wanted, is_blocked)) take_detour(layout, ring, detour, current, wanted);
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
