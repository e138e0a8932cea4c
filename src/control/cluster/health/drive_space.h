#pragma once

#include <cstdint>
#include <string>

#include "cluster/health/verdict.h"

// What the space of drives means for an operator.
namespace predastore::cluster {

// What occupies a drive that is full or near full.
std::string describe_space(const shard::DriveInfo& drive);

// False if a full drive has no space for deletes, or would be full even without shards.
bool does_deleting_help(const ClusterReport& report);

void check_metadata_space(const NodeReport& node, Verdict& verdict);

// What the node's drives still accept, including reclaimable space.
std::uint64_t writable_bytes(const NodeReport& node, double full_share);

}  // namespace predastore::cluster
