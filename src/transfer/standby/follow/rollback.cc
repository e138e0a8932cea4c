#include "standby/follow/rollback.h"

#include <algorithm>

namespace predastore::standby {

bool is_rolled_back(const State& state, const Overview& overview) {
  if (!state.has_feed || state.source_cluster != overview.cluster.id) return false;
  if (state.source_position.empty()) return state.source_recovery != overview.cluster.recovery;
  return !overview.contains_known;
}

bool is_feed_rolled_back(const Spec& spec, const std::string& bucket,
                         const BucketProgress& progress, const Overview& overview) {
  if (progress.era == 0 || progress.generation < spec.accepting_generation) return false;
  const auto found = std::ranges::lower_bound(overview.buckets, bucket, {}, &OriginBucket::name);
  return found != overview.buckets.end() && found->name == bucket &&
         found->incarnation == progress.source_incarnation && found->end.era == progress.era &&
         found->end.sequence < progress.sequence;
}

// A version can be dated 1 ms after the last stored time.
std::int64_t divergence_time_ms(const State& state, std::int64_t now_ms) {
  return std::max({now_ms, state.updated_ms, state.idle_until_ms}) + 2;
}

}  // namespace predastore::standby
