#pragma once

#include <cstdint>
#include <set>

#include "env/clock.h"
#include "meta/meta_service.h"
#include "repair/shape/shape_plan.h"

// What a change of shape means for the chunks, found out in a short time.
namespace predastore::repair {

struct ShapeLookOptions {
  std::uint32_t page_layouts = 1000;
  std::uint32_t counted_max = 50'000;  // chunks that tell for all what moves
  Duration moves_for = 2s;
  Duration loss_for = 4s;
};

// Covers the pool of `ring`.
// Estimates from the first chunks by key if there are too many to count. `used_bytes`: what drives
// hold now; less than the chunks' bytes where these are compressed.
Task<Result<ShapeMoves>> count_moves(Clock& clock, meta::MetaService& meta, RingRecord ring,
                                     std::uint64_t used_bytes, ShapeLookOptions options = {});

// What is left without `gone`, when the shards on `away` (nodes that do not answer) do not count
// either. Chunks that could not be read with it count for nothing. When all other nodes answer,
// only the repair queue needs a look.
Task<Result<DataLeft>> count_loss(Clock& clock, meta::MetaService& meta, NodeId gone,
                                  std::set<NodeId> away, ShapeLookOptions options = {});

}  // namespace predastore::repair
