#pragma once

#include <deque>
#include <optional>
#include <string>

#include "meta/meta_service.h"
#include "repair/healing/heal_options.h"
#include "repair/healing/repair_backlog.h"
#include "repair/healing/repair_planner.h"

namespace predastore::repair {

// Finds the chunks that have too many shards in one zone, in the list that apply keeps. After a
// ring change it also has apply compare the existing layouts. On the leader's loop.
class Misplacements {
 public:
  // All outlive this.
  Misplacements(Clock& clock, const HealOptions& options, meta::MetaService& meta,
                const PoolPlanners& planners)
      : clock_(clock), options_(options), meta_(meta), planners_(planners) {}

  // Collects the work for a round. No chunk may be in flight.
  Task<Result<void>> update(meta::ClusterState cluster);
  // After a change of the nodes, or after a move: the next pass starts without delay.
  void retry_now();
  void clear();
  std::optional<PendingChunk> pop();

 private:
  Task<Result<void>> check_layouts();

  Clock& clock_;
  const HealOptions& options_;
  meta::MetaService& meta_;
  const PoolPlanners& planners_;
  std::deque<PendingChunk> ready_;
  std::string after_;  // empty between passes
  Duration delay_{};
  Instant next_pass_{};
};

}  // namespace predastore::repair
