#pragma once

#include "chunk/hedge_policy.h"
#include "chunk/node_health.h"
#include "chunk/options.h"
#include "env/sync.h"
#include "ring/ring.h"

namespace predastore::chunk {

// What a ChunkService keeps separately for each pool of drives.
struct PoolState {
  PoolState(Clock& clock, NodeHealth& shared_health, const ChunkOptions& options)
      : health(shared_health),
        hedge(clock, options.hedge_delay_min, options.hedge_delay_max),
        rewrite_slots(clock, options.rewrites_max) {}

  NodeHealth& health;
  HedgePolicy hedge;
  ring::Ring ring;          // the last one; an epoch never changes
  Semaphore rewrite_slots;  // a rewrite has no share of the upload memory budget
};

}  // namespace predastore::chunk
