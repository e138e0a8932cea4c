#pragma once

#include <deque>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "base/buffer.h"
#include "digest/md5_lanes.h"
#include "env/environment.h"
#include "env/sync.h"
#include "object/transfer_memory.h"

namespace predastore::object {

class HashLane;

// Hashes bodies beside the loop, what waits of several uploads together in SIMD lanes, which take
// the same time for one as for eight. So bytes wait for those of other bodies that are under way,
// but not until somebody would have to wait for their hash or for the memory they hold. On the
// loop.
//
// The pools of several loops may share their queue: then each takes the bodies of all of them.
class HashPool {
 public:
  // Any thread.
  class Queue {
   public:
    // So many batches at the same time, each on a thread.
    explicit Queue(std::size_t batches_max) : batches_max_(batches_max) {}

   private:
    friend class HashPool;
    friend class HashLane;
    const std::size_t batches_max_;
    std::mutex mutex_;  // for all below, and for the lanes
    bool is_hurried_ = false;
    std::size_t running_count_ = 0;
    std::size_t body_count_ = 0;  // that have come here and not ended
    std::deque<std::shared_ptr<HashLane>> waiting_;
  };

  // `tasks` and `memory` outlive what is added.
  HashPool(Environment env, TaskGroup& tasks, const TransferMemory& memory,
           std::shared_ptr<Queue> queue)
      : env_(env), tasks_(tasks), memory_(memory), queue_(std::move(queue)) {}
  ~HashPool();

  // Somebody is about to wait for memory.
  void hurry();

 private:
  friend class HashLane;
  using Lock = std::unique_lock<std::mutex>;
  void consider(Lock lock);  // whether it is time for a batch; unlocks
  bool is_time() const;      // with the lock held
  std::size_t batch_pieces(const std::vector<std::shared_ptr<HashLane>>& lanes) const;
  bool take(std::vector<std::shared_ptr<HashLane>>& lanes, std::vector<digest::Md5Work>& works);
  void give_back(std::shared_ptr<HashLane> lane);
  Task<void> run();

  Environment env_;
  TaskGroup& tasks_;
  const TransferMemory& memory_;
  std::shared_ptr<Queue> queue_;
  bool is_closed_ = false;
};

// The MD5 of one body, computed while the bytes are on their way. On the loop.
class HashLane : public std::enable_shared_from_this<HashLane> {
 public:
  // `pool` outlives this.
  HashLane(Clock& clock, HashPool& pool, std::size_t backlog_max)
      : pool_(pool), backlog_max_(backlog_max), changed_(clock) {}
  ~HashLane();

  // On the loop, at once; only as long as add() was not called.
  void add_inline(ByteSpan bytes);
  // Keeps `bytes` and `hold` until they are hashed. Returns when the backlog has room again.
  // With `has_more`, the next call follows immediately, and only that one wakes a thread.
  Task<void> add(Buffer bytes, std::shared_ptr<void> hold, bool has_more);
  // No more comes, or nobody wants the hash any more: what is here waits for no other body.
  void end();
  // After end(): of everything, 16 raw bytes.
  Task<std::string> finish();

 private:
  friend class HashPool;
  struct Piece {
    Buffer bytes;
    std::shared_ptr<void> hold;
  };
  // With the lock of the pool's queue held, like all that reads or changes what is below.
  digest::Md5Work begin_work(std::size_t pieces_max);
  bool is_urgent() const { return is_ending_ || 2 * queue_.size() >= backlog_max_; }
  HashPool::Lock lock() const { return HashPool::Lock{pool_.queue_->mutex_}; }
  bool is_full() const;
  bool is_busy() const;

  HashPool& pool_;
  std::size_t backlog_max_;
  digest::Md5Stream md5_;
  std::deque<Piece> queue_;
  std::vector<Piece> in_work_;
  bool is_busy_ = false;   // waits in the pool, or is in work
  bool is_known_ = false;  // counts as a body of the pool
  bool is_ending_ = false;
  Signal changed_;
};

}  // namespace predastore::object
