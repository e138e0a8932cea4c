#include "shard/service/peer_streams.h"

#include <algorithm>
#include <utility>

#include "shard/service/write_slots.h"

namespace predastore::shard {

const PeerStreams::Share& PeerStreams::share_of(Pool pool) {
  const auto [found, is_new] = shares_.try_emplace(pool);
  if (!is_new) return found->second;
  if (!is_divided_ && pool.is_default()) {
    found->second.writes = std::make_shared<WriteSlots>(clock_, streams_max_ - streams_max_ / 4);
    return found->second;
  }
  // A named pool leaves room for a second pool from its first request. The transport reserves an
  // eighth of the streams.
  const bool was_divided = std::exchange(is_divided_, true);
  const std::size_t streams = streams_max_ / std::max<std::size_t>(shares_.size(), 2);
  for (auto& [name, share] : shares_) {
    if (was_divided && shares_.size() == 2 && share.writes) continue;
    share.writes = std::make_shared<WriteSlots>(clock_, std::max<std::size_t>(streams / 2, 1));
    share.reads = std::make_shared<Semaphore>(clock_, std::max<std::size_t>(streams * 3 / 8, 1));
  }
  return found->second;
}

}  // namespace predastore::shard
