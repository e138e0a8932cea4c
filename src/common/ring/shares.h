#pragma once

#include <cstdint>
#include <vector>

#include "ring/ring.h"

namespace predastore::ring {

// One number for each slot of a ring, in the order of its record.
using BySlot = std::vector<double>;

// How many shards of an average chunk each slot gets under various weights. Computed from the arcs
// between the tokens, in time proportional to their number. Assumes one slot for each node.
class Shares {
 public:
  Shares(const RingRecord& record, RsConfig rs);

  // Weights are rounded. A slot that has weight 0 in the record gets nothing.
  BySlot under(const BySlot& weights);
  // The shares that are closest to the proportions of `sizes`, among those that weights can
  // produce. A slot of size 0 keeps its share in `current`.
  BySlot targets(const BySlot& sizes, const BySlot& current) const;
  // The shards that a slot gets under any weight, in a ring by drive. Weights add up to one more.
  double floor_of(std::size_t slot) const { return floors_[slot]; }

 private:
  struct Token {
    std::uint64_t position;
    std::uint32_t slot;
    std::uint32_t vnode;
  };
  std::vector<Token> tokens_under(const BySlot& weights);
  void prepend(std::vector<std::uint32_t>& chosen, std::uint32_t slot) const;

  RingRecord record_;
  BySlot floors_;
  std::size_t contested_ = 0;  // the shards of a chunk that are above the floors
  std::vector<std::vector<std::uint32_t>> zones_;  // the slots that compete for them
  std::vector<std::size_t> zone_of_;
  std::vector<Token> tokens_;  // counterclockwise; all that were needed so far
  std::vector<std::uint32_t> token_counts_;
};

}  // namespace predastore::ring
