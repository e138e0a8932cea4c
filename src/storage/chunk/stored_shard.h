#pragma once

#include <cstdint>

#include "shard/shard_service.h"

namespace predastore::chunk {

// Reads all of a shard; the fetch checks every record. Corruption: it is damaged, or has fewer
// segments. NotFound: the store has no shard of this key, or that of another try.
Task<Result<void>> read_whole(shard::ShardService* shards, NodeId node, shard::PooledKey key,
                              WriteId write_id, std::uint32_t segment_count, Instant deadline);

// A shard whose segments have all been handed to its writer.
struct WrittenShard {
  NodeId node;
  shard::PooledKey key;
  shard::ShardStamp stamp;
  std::uint32_t segment_count = 0;
  // No layout names shards that are older, or ever will: taken before the layout was read.
  WriteEpoch nameable_since;
};
struct StoredTry {
  WriteId write_id;
  WriteEpoch write_epoch;  // a swap that names it must carry this one, or an earlier one
};
// Commits a shard that was made of others, unless its store has one of the same generation: of a
// rebuild that was faster, or ended before its layout was accepted. That one has the same bytes. It
// is read whole and stays, so that the layout names what the store holds, whoever wins. One that is
// damaged, or too old to be named, is removed, and the answer is Conflict: the next try takes its
// place. Both pointers outlive the call.
Task<Result<StoredTry>> commit_or_adopt(shard::ShardService* shards, shard::ShardWriter* writer,
                                        WrittenShard shard, Instant deadline);

}  // namespace predastore::chunk
