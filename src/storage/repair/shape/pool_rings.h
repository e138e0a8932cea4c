#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "meta/topology_service.h"

// Derives the ring of each pool from the members of the cluster and their drives. Pure.
namespace predastore::repair {

// The drives that stay in service. A node that has not reported its drives is absent.
using DriveCounts = std::map<NodeId, std::map<Pool, std::uint32_t>>;

struct RingInputs {
  const meta::Topology& topology;
  const meta::Selections& selections;
  const DriveCounts& drives;
};

// False in a cluster that has nothing to do with pools.
bool involves_pools(const meta::Topology& topology, const DriveCounts& drives);

// The rings that differ from the current ones if `members` becomes the ring of `default`, in the
// order of their pools. Each has the epoch of its predecessor. A member keeps its places if it has
// not reported its drives, or if the pool would be too narrow without them.
std::vector<RingRecord> derive_rings(const RingInputs& inputs, const RingRecord& members);

// The ring with one place for each drive.
RingRecord by_drive(RingRecord ring, const DriveCounts& drives);
// The ring with one place for each node.
RingRecord by_node(RingRecord ring);
// The nodes that get chunks.
std::set<NodeId> holders_of(const RingRecord& ring);
// How many nodes may fail without the loss of a new chunk.
std::uint32_t tolerated_node_failures(const RingRecord& ring, RsConfig rs);

}  // namespace predastore::repair
