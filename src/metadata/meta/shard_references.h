#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "meta/client/client.h"
#include "model/layout.h"

namespace predastore::meta {

// A shard that a layout places on a node, and does not record as missing.
struct ShardReference {
  ShardKey key;
  WriteId write_id;
  Pool pool;
  friend bool operator==(const ShardReference&, const ShardReference&) = default;
};

struct ReferencePage {
  std::vector<ShardReference> shards;  // sorted by key; without those of deleted objects
  std::string next_after;              // the last chunk key that was scanned; empty at the end
};

void append_references(const ChunkLayout& layout, NodeId node, std::vector<ShardReference>& shards);

// The node's shards in the next `scanned_max` layouts after a chunk key.
Task<Result<ReferencePage>> fetch_references(Client* client, NodeId node, std::string after,
                                             std::uint32_t scanned_max, Instant deadline);

}  // namespace predastore::meta
