#pragma once

#include <vector>

#include "model/layout.h"
#include "model/role_set.h"
#include "shard/shard_service.h"

// Chunks with several shards on one node, as in clusters with fewer nodes than a chunk has shards:
// each of these shards is on a drive of its own, and the layout names it.
namespace predastore::chunk {

// The other roles of the chunk that have a shard on the node.
RoleSet others_on(const ChunkLayout& layout, NodeId node, ShardRole role);

// Takes over what the node has said about the drives of its shards (ShardWriter::drives()).
void take_drives(ChunkLayout& layout, NodeId node, const std::vector<shard::ShardDrive>& drives);

// Leaves only the drives of shards that share a node. Answers with the roles of which that drive is
// not known, or has an earlier role: the layout cannot name them as stored.
RoleSet settle_drives(ChunkLayout& layout);

}  // namespace predastore::chunk
