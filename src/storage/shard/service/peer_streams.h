#pragma once

#include <cstddef>
#include <map>
#include <memory>

#include "env/sync.h"
#include "model/pool.h"

namespace predastore::shard {

class WriteSlots;

// Divides the streams of a connection among the peer's pools, so that the requests for slow drives
// cannot occupy all of them. It learns the pools from the requests. Used on one loop.
class PeerStreams {
 public:
  // Users keep these pointers while they wait: a further pool replaces all shares.
  struct Share {
    std::shared_ptr<WriteSlots> writes;
    std::shared_ptr<Semaphore> reads;  // also stats and deletes. Null: not limited
  };

  PeerStreams(Clock& clock, std::size_t streams_max) : clock_(clock), streams_max_(streams_max) {}

  const Share& share_of(Pool pool);
  bool is_divided() const { return is_divided_; }

 private:
  Clock& clock_;
  std::size_t streams_max_;
  bool is_divided_ = false;
  std::map<Pool, Share> shares_;
};

}  // namespace predastore::shard
