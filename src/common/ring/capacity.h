#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "ring/ring.h"

// How much object data the nodes of one ring can store. All functions are pure.
namespace predastore::ring {

// In bytes of shards.
struct DriveRoom {
  std::uint64_t free_bytes = 0;   // up to the high watermark
  std::uint64_t ample_bytes = 0;  // of these, up to the low watermark
};
// The working drives of each node. A node without an entry counts as outside the ring.
using Rooms = std::map<NodeId, std::vector<DriveRoom>>;

// In bytes of objects, and within the zone limit.
struct Capacity {
  std::uint64_t possible_bytes = 0;       // with ideal placement
  std::uint64_t writable_bytes = 0;       // with this ring and its substitutes; accurate to 2 %
  std::uint64_t stranded_bytes = 0;       // what the space that then remains free would hold
  std::optional<NodeId> limiting_node{};  // the first to be full
};

// Nothing is writable if `rs` needs more nodes or drives than `rooms` has. Takes about 1 ms for 5
// nodes, and 20 ms for 100.
Capacity capacity_of(const Ring& ring, const Rooms& rooms, RsConfig rs);

}  // namespace predastore::ring
