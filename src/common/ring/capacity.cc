#include "ring/capacity.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "ring/bisect.h"

namespace predastore::ring {
namespace {

constexpr int kModelChunks = 1024;
// 2^64 divided by the golden ratio: any run of its multiples covers the ring evenly.
constexpr std::uint64_t kHashStep = 0x9e3779b97f4a7c15;

struct NodeRoom {
  Zone zone = 0;
  std::vector<double> places;  // the free bytes of each part that takes one shard of a chunk
  double free_bytes = 0;
  double ample_bytes = 0;
};
using NodeRooms = std::map<NodeId, NodeRoom>;

NodeRooms node_rooms(const Ring& ring, const Rooms& rooms) {
  NodeRooms nodes;
  for (const Candidate& candidate : ring.drives()) {
    const auto drives = rooms.find(candidate.node);
    if (drives == rooms.end() || nodes.contains(candidate.node)) continue;
    NodeRoom& node = nodes[candidate.node];
    node.zone = candidate.zone;
    for (const DriveRoom& drive : drives->second) {
      node.places.push_back(static_cast<double>(drive.free_bytes));
      node.free_bytes += node.places.back();
      node.ample_bytes += static_cast<double>(drive.ample_bytes);
    }
    if (!ring.is_by_drive() && !node.places.empty()) node.places.assign(1, node.free_bytes);
  }
  return nodes;
}

// The most bytes of each role. A place holds one role at most, and a zone `limit` roles.
double possible_role_bytes(const NodeRooms& nodes, RsConfig rs, std::size_t limit) {
  std::map<std::pair<Zone, NodeId>, std::vector<double>> zones;
  double total = 0;
  for (const auto& [id, node] : nodes) {
    auto& places = zones[{node.zone, node.zone == 0 ? id : NodeId{}}];
    places.insert(places.end(), node.places.begin(), node.places.end());
    total += node.free_bytes;
  }
  return largest_where(total + 1, [&](double role_bytes) {
    double roles = 0;
    for (const auto& [zone, places] : zones) {
      double in_zone = 0;
      for (const double bytes : places) in_zone += std::min(1.0, bytes / role_bytes);
      roles += std::min(in_zone, static_cast<double>(limit));
    }
    return roles >= static_cast<double>(rs.width());
  });
}

// As a writer chooses them: the ring's nodes, with substitutes for those that lack space. Empty if
// the chunk does not fit.
std::vector<NodeId> choose_holders(Candidates candidates, RsConfig rs, std::size_t limit) {
  std::vector<NodeId> holders;
  for (const Candidate& home : candidates.first(rs.width())) {
    if (home.space == Space::ample) holders.push_back(home.node);
  }
  while (holders.size() < rs.width()) {
    const auto node = place_shard(candidates, {holders});
    if (!node || shards_in_zone_of(candidates, holders, *node) >= limit) return {};
    holders.push_back(*node);
  }
  return holders;
}

Space space_for(const NodeRoom& node, double shard_bytes) {
  if (node.free_bytes < shard_bytes / 2) return Space::none;
  return node.ample_bytes < shard_bytes / 2 ? Space::low : Space::ample;
}

}  // namespace

// Divides the possible bytes into equal chunks, and writes them until one does not fit.
Capacity capacity_of(const Ring& ring, const Rooms& rooms, RsConfig rs) {
  NodeRooms nodes = node_rooms(ring, rooms);
  std::vector<Candidate> places;
  for (const auto& [id, node] : nodes)
    places.insert(places.end(), node.places.size(), Candidate{id, node.zone});
  if (std::min(places.size(), ring.place_count()) < rs.width()) return {};
  const std::size_t limit = zone_limit(places, rs);
  const double role_bytes = possible_role_bytes(nodes, rs, limit);
  const double shard_bytes = role_bytes / kModelChunks;

  Capacity capacity;
  int written = 0;
  for (std::uint64_t hash = 0; written < kModelChunks && role_bytes >= 1; ++written) {
    std::vector<Candidate> candidates = ring.candidate_drives(hash += kHashStep);
    for (Candidate& candidate : candidates) {
      const auto node = nodes.find(candidate.node);
      candidate.space = node == nodes.end() ? Space::none : space_for(node->second, shard_bytes);
      if (node != nodes.end() && candidate.space == Space::none && !capacity.limiting_node)
        capacity.limiting_node = candidate.node;
    }
    const std::vector<NodeId> holders = choose_holders(candidates, rs, limit);
    if (holders.empty()) break;
    for (const NodeId holder : holders) {
      nodes[holder].free_bytes -= shard_bytes;
      nodes[holder].ample_bytes -= shard_bytes;
    }
  }
  const auto free_of = [](const auto& node) { return node.second.free_bytes; };
  if (!capacity.limiting_node)
    capacity.limiting_node = std::ranges::min_element(nodes, {}, free_of)->first;
  double left_bytes = 0;
  for (const auto& node : nodes) left_bytes += free_of(node);
  const auto of_objects = [rs](double bytes) {
    return static_cast<std::uint64_t>(std::round(std::max(0.0, bytes) * rs.data_shards));
  };
  capacity.possible_bytes = of_objects(role_bytes);
  capacity.writable_bytes = of_objects(shard_bytes * written);
  capacity.stranded_bytes = of_objects(left_bytes / static_cast<double>(rs.width()));
  return capacity;
}

}  // namespace predastore::ring
