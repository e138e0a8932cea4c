#pragma once

#include <string>
#include <vector>

#include "model/ids.h"
#include "rpc/rpc.h"

namespace predastore::shard {
class DriveSet;
}  // namespace predastore::shard

namespace predastore::cluster {

struct WrittenShard {
  ShardKey key;
  WriteId write_id;
};

// For each requested shard, the place of the working drive that holds it. Empty if there is none.
using ShardDrives = std::vector<std::string>;

// Finds the drives of shards, which only their node knows. Reads indexes, and no data.
class ShardLocator {
 public:
  ShardLocator(NodeId self, shard::DriveSet& drives, rpc::Client& client)
      : self_(self), drives_(drives), client_(client) {}

  // Unavailable or TimedOut if the node is down.
  Task<Result<ShardDrives>> locate(NodeId node, std::vector<WrittenShard> shards, Instant deadline);
  Task<void> answer(rpc::Call call);

 private:
  Task<Result<ShardDrives>> locate_here(std::vector<WrittenShard> shards, Instant deadline);

  NodeId self_;
  shard::DriveSet& drives_;
  rpc::Client& client_;
};

// The formats are in docs/internals/formats/node_messages.md. Decoders fail with Corruption.
std::string encode_locate_request(const std::vector<WrittenShard>& shards);
Result<std::vector<WrittenShard>> decode_locate_request(ByteSpan bytes);
std::string encode_locate_response(const ShardDrives& drives);
Result<ShardDrives> decode_locate_response(ByteSpan bytes);

}  // namespace predastore::cluster
