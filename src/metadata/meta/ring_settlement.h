#pragma once

#include <cstdint>
#include <set>

#include "meta/client/client.h"
#include "model/ids.h"

// A rebalance does not rewrite a layout whose shards stay where they are. The number of layouts per
// ring epoch therefore does not show whether data has to move, so the rebalance records the result
// of its last pass.
namespace predastore::meta {

struct RingSettlement {
  // No layout has to move while this is Topology::last_epoch(). Zero if that is not verified.
  RingEpoch ring_epoch;
  // Counts the events that invalidate a pass: commits under an old ring, and node activations.
  std::uint64_t change_count = 0;
  // Draining or removed nodes that no live layout places a shard on. Apply rejects new shards on
  // such nodes, so they stay empty until they are activated.
  std::set<NodeId> empty_nodes;
};

Task<Result<RingSettlement>> fetch_ring_settlement(Client* client, Instant deadline);
// `settlement` has the ring, the change count and the closed nodes from before the pass. Conflict:
// the ring or the count has changed, and another pass is required.
Task<Result<void>> settle_ring(Client* client, RingSettlement settlement, Instant deadline);

}  // namespace predastore::meta
