#pragma once

#include <cstdint>
#include <vector>

#include "cluster/local_node.h"
#include "raft/replica.h"

namespace predastore::cluster {

// Every configured node founds the metadata group unless it has `meta = false`. If that is more
// than a Raft group can hold, this keeps the five lowest ids, so that all nodes choose the same.
void limit_founders(std::vector<NodeEntry>& nodes);

// Whether this node could found the cluster without the agreement of any other node.
bool is_sole_founder(const LocalNode& local);

// A committed log index at which a metadata group had several voters. Zero: none is known.
struct GrowthMark {
  std::uint64_t group = 0;
  std::uint64_t index = 0;
};

std::size_t count_voters(const raft::GroupStatus& group);

// Whether a local replica was rolled back to the time when it was the only voter. It would elect
// itself and fork the metadata.
bool predates_growth(const raft::GroupStatus& local, GrowthMark mark);

}  // namespace predastore::cluster
