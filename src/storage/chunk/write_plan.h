#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <vector>

#include "chunk/chunk_service.h"

namespace predastore::chunk {

// Why an earlier attempt at the same chunk failed on a node. Such a node gets no shard: a late
// commit of that attempt could replace it.
using NodeFailures = std::map<NodeId, Error>;

// Chooses the scheme and the nodes of one attempt to write a chunk, from what NodeHealth knows.
// A role stays on its home, the ring's choice, unless that node is down, slow or short of space.
class WritePlan {
 public:
  struct Place {
    NodeId node;
    NodeId home;
    bool is_skipped = false;  // no node can take it now, and the others are enough
  };

  // Both references outlive this.
  WritePlan(NodeHealth& health, const ChunkTarget& target, NodeFailures failures);

  // Why the attempt must not start.
  const std::optional<Error>& obstacle() const { return obstacle_; }
  RsConfig rs() const { return rs_; }  // the target's scheme, or the narrowed one
  const std::vector<Place>& places() const { return places_; }
  std::size_t skipped_count() const;
  // A node is a candidate several times, and stores each of its shards on another drive.
  bool is_by_drive() const { return is_by_drive_; }
  // How many durable shards the policy asks for.
  std::size_t wanted_shards() const;

  // Moves a role whose node has just rejected it. False if no other node can take it.
  bool substitute(std::size_t role, const Error& reason);
  // Whether a node that is not full has no role of the chunk.
  bool has_spare_node();
  // For a complete chunk: an error if substitutes have put too many shards into one zone.
  Result<void> check_zones();

 private:
  void load_candidates();
  void choose();
  std::vector<NodeId> bypassed_full_nodes(std::size_t role) const;
  void keep_zone_limit();
  void decide_on_skipped();
  bool is_down(NodeId node);
  bool is_full(NodeId node) const;
  std::size_t down_count() const;
  void mark_down(NodeId node);
  std::optional<NodeId> best_for(std::size_t role);

  NodeHealth& health_;
  const ChunkTarget& target_;
  NodeFailures failures_;
  RsConfig rs_;
  bool is_by_drive_ = false;
  std::vector<Place> places_;
  std::optional<Error> obstacle_;
  // Empty while all homes are healthy. A drive that is down has Space::none.
  std::vector<ring::Candidate> candidates_;
  std::vector<bool> is_down_;       // parallel to `candidates_`
  std::map<NodeId, bool> may_try_;  // asking uses up the right to probe a failed node
};

// The error of a job that has to wait for this node.
Error node_obstacle(NodeId node, const Error& reason);

}  // namespace predastore::chunk
