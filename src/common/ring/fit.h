#pragma once

#include "ring/capacity.h"

// Fits the weights of one ring to the sizes of its nodes. All functions are pure.
namespace predastore::ring {

// Releases before 0.6.0 did not record who set a weight, but only operators did.
inline bool is_pinned(const RingSlot& slot) {
  return slot.weight_source == WeightSource::pinned ||
         (slot.weight_source == WeightSource::unspecified && slot.weight > 0 &&
          slot.weight != RingSlot{}.weight);
}

// Returns `ring`, the successor of `before`, with weights that fill its nodes evenly. Pass the same
// ring twice for a refit. `sizes` describes the drives as if they were empty.
//
// A node that is pinned, or absent from `sizes`, keeps its weight. A node that is new or no longer
// pinned is always fitted, and the others only for a clear gain, so a second fit changes nothing.
// Takes 0.1 to 2 s for 100 nodes: call it through run_blocking().
RingRecord fit_weights(RingRecord ring, const RingRecord& before, const Rooms& sizes, RsConfig rs);

// The additional bytes of objects that empty nodes would store after a refit. As slow as a fit.
std::uint64_t refit_gain_bytes(const RingRecord& ring, const Rooms& sizes, RsConfig rs);

// The shards that a rebalance moves, divided by the net growth of the nodes that grow. A sample.
double moved_per_necessary(const Ring& from, const Ring& to, RsConfig rs);

// The shards of an average chunk on each node that has a weight.
std::map<NodeId, double> node_shares(const RingRecord& ring, RsConfig rs);

// The bytes of objects at which the first node of `sizes` is full, and substitutes are needed.
double even_fill_bytes(const RingRecord& ring, const Rooms& sizes, RsConfig rs);

}  // namespace predastore::ring
