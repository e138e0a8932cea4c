#include "ring/placement.h"

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>
#include <vector>

namespace predastore::ring {
namespace {

// A named zone, or else a node.
using Domain = std::pair<Zone, NodeId>;

Domain domain_of(const Candidate& candidate) {
  return {candidate.zone, candidate.zone == 0 ? candidate.node : NodeId{}};
}

// A node that is not a candidate has no known zone.
Domain domain_of(Candidates candidates, NodeId node) {
  const auto found = std::ranges::find(candidates, node, &Candidate::node);
  return domain_of(found == candidates.end() ? Candidate{node} : *found);
}

std::vector<Domain> domains_of(Candidates candidates, std::span<const NodeId> nodes) {
  std::vector<Domain> domains;
  for (const NodeId node : nodes) domains.push_back(domain_of(candidates, node));
  return domains;
}

}  // namespace

std::optional<NodeId> place_shard(Candidates candidates, const ShardRequest& request) {
  const std::vector<Domain> occupied = domains_of(candidates, request.others);
  std::map<NodeId, std::ptrdiff_t> usable_drives;
  std::optional<NodeId> best;
  std::tuple<std::ptrdiff_t, std::ptrdiff_t, Space, bool, bool> best_cost;
  for (const Candidate& candidate : candidates) {
    if (candidate.space == Space::none) continue;
    const std::ptrdiff_t on_node = std::ranges::count(request.others, candidate.node);
    if (on_node > 0 && ++usable_drives[candidate.node] <= on_node) continue;
    const std::tuple cost{on_node, std::ranges::count(occupied, domain_of(candidate)),
                          candidate.space, candidate.is_slow,
                          std::ranges::count(request.preferred, candidate.node) == 0};
    if (best && cost >= best_cost) continue;
    best = candidate.node;
    best_cost = cost;
  }
  return best;
}

std::size_t shards_in_zone_of(Candidates candidates, std::span<const NodeId> holders, NodeId node) {
  const std::vector<Domain> occupied = domains_of(candidates, holders);
  return static_cast<std::size_t>(std::ranges::count(occupied, domain_of(candidates, node)));
}

std::size_t shards_in_fullest_zone(Candidates candidates, std::span<const NodeId> holders) {
  const std::vector<Domain> occupied = domains_of(candidates, holders);
  std::ptrdiff_t most = 0;
  for (const Domain& domain : occupied) most = std::max(most, std::ranges::count(occupied, domain));
  return static_cast<std::size_t>(most);
}

std::size_t zone_limit(Candidates candidates, RsConfig rs) {
  std::map<Domain, std::size_t> drive_counts;
  for (const Candidate& candidate : candidates) ++drive_counts[domain_of(candidate)];
  std::size_t limit = std::max<std::size_t>(1, rs.parity_shards);
  for (; limit < rs.width(); ++limit) {
    std::size_t places = 0;
    for (const auto& [domain, count] : drive_counts) places += std::min(count, limit);
    if (places >= rs.width()) break;
  }
  return limit;
}

std::size_t places_within_zones(Candidates candidates, RsConfig rs, Space worst) {
  const std::size_t limit = zone_limit(candidates, rs);
  std::map<Domain, std::size_t> used;
  std::size_t places = 0;
  for (const Candidate& candidate : candidates) {
    if (candidate.space <= worst && ++used[domain_of(candidate)] <= limit) ++places;
  }
  return places;
}

}  // namespace predastore::ring
