#pragma once

#include <atomic>
#include <set>

#include "shard/local_shards.h"

namespace predastore::shard {

// The shards of this node as readers see them. Nothing is read from a pool that is closed
// (Unavailable, never NotFound): it is known that they are not what they were, and not yet what of
// them is good. Writes and deletes go on, and so does the inventory. On the loop of its owner.
class GatedShards final : public LocalShards {
 public:
  // `shards` outlives this.
  explicit GatedShards(LocalShards& shards) : shards_(shards) {}

  void close(Pool pool) {
    closed_pools_.insert(pool);
    is_closed_ = true;
  }
  void open() {
    closed_pools_.clear();
    is_closed_ = false;
  }
  bool is_closed() const { return is_closed_; }

  Task<Result<std::unique_ptr<ShardWriter>>> begin(PooledKey key, ShardStamp stamp, RoleSet apart,
                                                   Instant deadline) override {
    return shards_.begin(key, stamp, apart, deadline);
  }
  Task<Result<std::vector<Segment>>> fetch(PooledKey key, WriteId write_id, SegmentIndex first,
                                           std::uint16_t count, Instant deadline) override {
    if (closed_pools_.contains(key.pool)) return refuse<std::vector<Segment>>();
    return shards_.fetch(key, write_id, first, count, deadline);
  }
  Task<Result<Lease>> lease(PooledKey key, WriteId write_id, SegmentIndex first,
                            std::uint16_t count, Instant deadline) override {
    if (closed_pools_.contains(key.pool)) return refuse<Lease>();
    return shards_.lease(key, write_id, first, count, deadline);
  }
  bool is_readable() const override { return !is_closed_; }
  PoolReads* pool_reads() override { return shards_.pool_reads(); }
  Task<Result<Records>> fetch_records(PooledKey key, WriteId write_id, SegmentIndex first,
                                      std::uint16_t count, Instant deadline) override {
    if (closed_pools_.contains(key.pool)) return refuse<Records>();
    return shards_.fetch_records(key, write_id, first, count, deadline);
  }
  Task<Result<ShardInfo>> stat(PooledKey key, Instant deadline) override {
    if (closed_pools_.contains(key.pool)) return refuse<ShardInfo>();
    return shards_.stat(key, deadline);
  }
  Task<Result<void>> remove(std::vector<ShardRemoval> removals, Instant deadline) override {
    return shards_.remove(std::move(removals), deadline);
  }
  Task<Result<std::vector<ShardInfo>>> inventory(std::optional<ShardKey> after,
                                                 std::size_t count_max) override {
    return shards_.inventory(after, count_max);
  }

 private:
  template <class T>
  static Task<Result<T>> refuse() {
    co_return make_error(ErrorCode::Unavailable, "a drive was rolled back and is being reconciled");
  }

  LocalShards& shards_;
  std::set<Pool> closed_pools_;
  std::atomic<bool> is_closed_ = false;  // for any pool
};

}  // namespace predastore::shard
