#pragma once

#include <cstddef>
#include <set>

#include "meta/topology_service.h"
#include "model/rs_scheme.h"

// The defaults of a large cluster tolerate the failure of two nodes, and leave a node to rebuild
// on.
namespace predastore::cluster {

inline constexpr std::size_t kLargeClusterVoters = 5;

// Counts the nodes that accept new data.
inline bool is_large_cluster(const meta::Topology& topology) {
  const std::set<NodeId> closed = topology.closed();
  std::set<NodeId> open;
  for (const RingSlot& slot : topology.ring.slots) {
    if ((slot.weight > 0 || slot.is_vacant) && !closed.contains(slot.node)) open.insert(slot.node);
  }
  return open.size() >= kLargeClusterNodes;
}

}  // namespace predastore::cluster
