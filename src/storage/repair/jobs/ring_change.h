#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "base/result.h"
#include "model/layout.h"
#include "ring/ring.h"

// Changes of a ring before they are applied. Pure: nothing here is the ring of the cluster.
namespace predastore::repair {

// The node gets a slot (the lowest that is free), or its slots another weight and zone.
Result<RingRecord> with_node(RingRecord ring, NodeId node, std::uint32_t weight, std::string zone);
// NotFound: the ring does not name the node.
Result<RingRecord> without_node(RingRecord ring, NodeId node);
// The slots of `before` go to `after`, so that only their shards move. AlreadyExists: `after` has
// slots of its own.
Result<RingRecord> with_replaced(RingRecord ring, NodeId before, NodeId after);
bool names(const RingRecord& ring, NodeId node);

// What would move, counted over layouts.
class RingPreview {
 public:
  explicit RingPreview(ring::Ring ring) { set_ring(std::move(ring)); }
  // For another pool. The layouts of a pool without a ring are ignored.
  void set_ring(ring::Ring ring) {
    const Pool pool = ring.pool();
    rings_[pool] = std::move(ring);
  }
  void add(const ChunkLayout& layout);

  struct Counts {
    std::uint64_t chunks = 0;
    std::uint64_t chunks_moving = 0;
    std::uint64_t shards_moving = 0;
    std::uint64_t bytes_moving = 0;  // logical, of the shards
    std::uint64_t bytes_held = 0;    // likewise, of all shards that there are
    std::uint64_t chunks_stuck = 0;  // wider than the ring
    std::map<NodeId, std::uint64_t> shards_before;
    std::map<NodeId, std::uint64_t> shards_after;
    std::map<NodeId, std::uint64_t> bytes_into;  // of what moves there
    std::map<NodeId, std::uint64_t> bytes_out_of;
  };
  const Counts& counts() const { return counts_; }

 private:
  std::map<Pool, ring::Ring> rings_;
  Counts counts_;
};

}  // namespace predastore::repair
