#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "model/layout.h"
#include "ring/placement.h"

namespace predastore::ring {

// By node: each node has one shard of a chunk at most.
inline constexpr std::uint32_t kAlgorithmVersion = 1;
// By drive: for rings with fewer nodes than a chunk has shards.
inline constexpr std::uint32_t kByDriveVersion = 2;
inline constexpr std::uint32_t kDrivesPerNodeMax = 32;
inline constexpr std::uint32_t kVnodesPerSlotMax = 4096;
inline constexpr std::uint32_t kSlotsMax = 4096;
inline constexpr std::uint32_t kWeightMax = 1000;  // per cent

// Where on the ring a chunk of a name belongs: first8(SHA-256("bucket/path:chunkIndex")),
// big-endian, the index in decimal ASCII. Kept in the layout, so that a rename moves no data.
std::uint64_t placement_hash(std::string_view bucket, std::string_view key, ChunkIndex chunk_index);

// Where on the ring the n-th vnode of a slot is: first8(SHA-256("slotId:vnode")), both counted from
// 0 in decimal ASCII.
std::uint64_t token(SlotId slot, std::uint32_t vnode);
std::uint32_t vnode_count(const RingRecord& record, std::uint32_t weight);

// One ring epoch, made for lookups; immutable. Pure: the same record gives the same answers for
// ever, which docs/internals/formats/ring.md and the golden vectors hold it to.
class Ring {
 public:
  // An empty ring: no candidates for anything.
  Ring() = default;
  // Unsupported: a version of the algorithm that this build does not know. InvalidArgument: a slot
  // twice, or a number beyond the limits above; several drives of a slot in a ring by node. A slot
  // of weight 0 has no vnodes: its node gets no chunks.
  static Result<Ring> make(const RingRecord& record);

  // Nodes in the order in which they are asked to hold a chunk: role 0 first, and after the first
  // K+M the substitutes; at most `count_max`. First each node once. Clockwise from `hash`; a node
  // comes after all nodes that are the first of their zone, if it is the second of its own, and so
  // on, so that any first n of them lie in as many zones as there are, and as evenly. A node
  // without a zone is a zone of its own. In a ring by drive the nodes with a second drive follow,
  // in the same order, then those with a third one, and so on.
  std::vector<NodeId> candidates(std::uint64_t hash, std::size_t count_max) const;

  // All candidates in that order, with their zones, for ring::place_shard().
  std::vector<Candidate> candidate_drives(std::uint64_t hash) const;
  // The same in no particular order.
  Candidates drives() const { return drives_; }
  // Whether a chunk can have several shards in a zone without having several on a node.
  bool has_shared_zones() const { return !is_by_drive_ && zone_count_ < nodes_.size(); }
  // Whether one zone holds more of the chunk's shards than zone_limit().
  bool is_misplaced(const ChunkLayout& layout) const;

  std::size_t node_count() const { return nodes_.size(); }  // those that have vnodes
  // All candidates: nodes, or their drives in a ring by drive. A chunk can have so many shards.
  std::size_t place_count() const { return place_count_; }
  bool is_by_drive() const { return is_by_drive_; }
  // Of a chunk with so many shards, the most that one node gets; 0 when there are too few places.
  std::size_t shards_on_one_node(std::size_t width) const;
  RingEpoch epoch() const { return epoch_; }
  Pool pool() const { return pool_; }

 private:
  struct Token {
    std::uint64_t position;
    std::uint32_t slot;
    std::uint32_t node_index;  // in nodes_
  };
  struct Node {
    NodeId id;
    std::uint32_t zone_index;
    std::uint32_t drives;
    Zone zone;
  };

  // Calls `visit` with the node of each of the first candidates.
  template <class Visit>
  void walk(std::uint64_t hash, std::size_t count_max, Visit visit) const;

  RingEpoch epoch_;
  Pool pool_;
  std::vector<Token> tokens_;  // by position, then slot
  std::vector<Node> nodes_;
  std::vector<Candidate> drives_;
  std::uint32_t zone_count_ = 0;
  std::size_t place_count_ = 0;
  bool is_by_drive_ = false;
};

// Which node takes which role when the nodes of a chunk change from `current` (by role) to `wanted`
// (any order, as many): nodes that stay keep their roles, newcomers take the vacated ones in
// ascending order. A node may be named several times, and keeps at most so many roles. The answer
// is by role and holds the same nodes as `wanted`, each as often.
std::vector<NodeId> assign_roles(const std::vector<NodeId>& current,
                                 const std::vector<NodeId>& wanted);

}  // namespace predastore::ring
