#pragma once

#include <cstdint>
#include <string>

#include "standby/mirror/origin.h"
#include "standby/records.h"

// Whether the source has gone back in time. See docs/internals/timeline.md.
namespace predastore::standby {

inline constexpr const char* kRollbackPause =
    "the source was restored to an earlier state, so this cluster may have the only copy of newer "
    "data. To bring that data back, demote the source and run `predastore standby promote "
    "--diverged`. To follow the "
    "source, run `predastore standby resume`";

// `overview` was requested with the position of `state`. False for another cluster.
// The state has no position if it was stored before the source had feature level 23.
bool is_rolled_back(const State& state, const Overview& overview);
// Reveals some rollbacks without a position. `progress` was read before the overview.
bool is_feed_rolled_back(const Spec& spec, const std::string& bucket,
                         const BucketProgress& progress, const Overview& overview);
// The value of meta::kDivergedBeforeMs that covers all present versions.
std::int64_t divergence_time_ms(const State& state, std::int64_t now_ms);

}  // namespace predastore::standby
