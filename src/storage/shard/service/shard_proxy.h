#pragma once

#include "env/call_on.h"
#include "shard/shard_service.h"

namespace predastore::shard {

// The shards of every node for a gateway on another loop than the service's own: every call is made
// there. The bytes are not copied. Used on one loop.
class ShardProxy final : public ShardService {
 public:
  // `shards` is used on the loop `home`, and outlives this and its writers.
  ShardProxy(Executor home, ShardService& shards) : home_(std::move(home)), shards_(shards) {}

  Task<Result<std::unique_ptr<ShardWriter>>> create(NodeId node, PooledKey key, ShardStamp stamp,
                                                    RoleSet apart, Instant deadline) override;
  Task<Result<std::vector<Segment>>> fetch(NodeId node, PooledKey key, WriteId write_id,
                                           SegmentIndex first, std::uint16_t count,
                                           Instant deadline) override;
  Task<Result<std::vector<Segment>>> fetch_relayed(NodeId node, PooledKey key, WriteId write_id,
                                                   SegmentIndex first, std::uint16_t count,
                                                   Instant deadline) override;
  Task<Result<ShardInfo>> stat(NodeId node, PooledKey key, Instant deadline) override;
  Task<Result<void>> remove(NodeId node, std::vector<ShardRemoval> removals,
                            Instant deadline) override;

 private:
  Executor home_;
  ShardService& shards_;
};

}  // namespace predastore::shard
