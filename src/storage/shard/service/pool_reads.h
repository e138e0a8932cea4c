#pragma once

#include <atomic>
#include <cstddef>
#include <map>
#include <memory>
#include <mutex>

#include "base/overload.h"
#include "base/result.h"
#include "model/pool.h"

namespace predastore::shard {

// Divides the read slots of a node's RPC servers among its pools, so that the requests for slow
// drives cannot occupy all of them. Any thread.
class PoolReads {
 public:
  // Fewer than rpc::Server has, because a rejection needs a slot too.
  static constexpr std::size_t kSlots = 960;
  using Slot = std::shared_ptr<void>;

  void set_pool_count(std::size_t count) { pool_count_ = count; }
  bool is_divided() const { return pool_count_ > 1; }

  // An overload error if the pool has used its share. This object outlives the slot.
  Result<Slot> admit(Pool pool) {
    const std::lock_guard lock{mutex_};
    if (in_flight_[pool] >= kSlots / pool_count_)
      return make_overload_error("a pool has too many requests in flight");
    ++in_flight_[pool];
    return Slot{this, [pool](PoolReads* self) { self->release(pool); }};
  }

 private:
  void release(Pool pool) {
    const std::lock_guard lock{mutex_};
    if (--in_flight_[pool] == 0) in_flight_.erase(pool);
  }

  std::atomic<std::size_t> pool_count_ = 1;
  std::mutex mutex_;
  std::map<Pool, std::size_t> in_flight_;
};

}  // namespace predastore::shard
