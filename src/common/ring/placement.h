#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "model/layout.h"

// The one rule by which writers, repair and jobs choose a place for a shard. All functions are
// pure. The caller decides which drives are candidates, so a pool is just a shorter list.
namespace predastore::ring {

// A zone id. Zero means that the node is a separate failure domain.
using Zone = std::uint32_t;

// From best to worst.
enum class Space : std::uint8_t {
  ample,
  low,       // above the low watermark
  reserved,  // only for client writes, and for shards that are lost
  none,      // full, failed or unreachable
};

// One drive. A node is listed once for each shard of a chunk that it may hold.
struct Candidate {
  NodeId node;
  Zone zone = 0;
  Space space = Space::ample;
  bool is_slow = false;
};
using Candidates = std::span<const Candidate>;

struct ShardRequest {
  std::span<const NodeId> others;       // the node of each other shard of the chunk
  std::span<const NodeId> preferred{};  // chosen among equals, because nothing has to move
};

// The best node for one shard; none if no candidate has a free drive with space. The criteria are,
// in this order: the fewest other shards on the node, the fewest in its zone, the most space, a
// drive that is not slow, a preferred node, and the order of `candidates`.
std::optional<NodeId> place_shard(Candidates candidates, const ShardRequest& request);

// How many of `holders` are in the zone of `node`, including the node itself if it is a holder.
std::size_t shards_in_zone_of(Candidates candidates, std::span<const NodeId> holders, NodeId node);
std::size_t shards_in_fullest_zone(Candidates candidates, std::span<const NodeId> holders);

// The most shards of a chunk that one zone should hold: M, so that the zone may fail, or more if
// the candidates allow no better. Ignores their space.
std::size_t zone_limit(Candidates candidates, RsConfig rs);
// How many shards of a chunk fit on candidates with `worst` or more space, within zone_limit().
// Callers omit the drives that are down: an outage relaxes the limit, but a full zone does not.
std::size_t places_within_zones(Candidates candidates, RsConfig rs, Space worst = Space::reserved);

}  // namespace predastore::ring
