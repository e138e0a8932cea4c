#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/result.h"
#include "model/layout.h"
#include "ring/ring.h"

namespace predastore::repair {

// One role of a chunk that is to be on another node than it is.
struct ShardMove {
  ShardRole role;
  NodeId from;
  NodeId to;
  bool is_missing = false;  // there is nothing to copy
  friend bool operator==(const ShardMove&, const ShardMove&) = default;
};

// The states of the nodes, for the choice of substitutes.
struct Detour {
  std::set<NodeId> out;   // down, and being rebuilt elsewhere
  std::set<NodeId> open;  // up, and accepting shards
  std::set<NodeId> full;  // without space for moves
  std::set<NodeId> departed;
};

// The node of every role of a chunk by `ring`: a node that stays keeps its role, newcomers take the
// vacated ones. Empty when the ring has too few nodes (or drives) for its scheme. A node that is
// out gets no new role if there is a substitute.
std::vector<NodeId> wanted_nodes(const ChunkLayout& layout, const ring::Ring& ring,
                                 const Detour& detour = {});
// What has to move for a chunk to be where `wanted` says: shards with bytes, and those that are
// missing. `wanted` has a node for every role.
std::vector<ShardMove> moves_to(const ChunkLayout& layout, const std::vector<NodeId>& wanted);
// The layout with its places by `wanted` and no shard moved: what a swap starts from. Places of
// roles without bytes are those of `wanted`, all others stay.
ChunkLayout in_epoch(ChunkLayout layout, RingEpoch epoch, const std::vector<NodeId>& wanted);

}  // namespace predastore::repair
