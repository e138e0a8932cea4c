#include "cluster/growth/refit_plan.h"

#include <gtest/gtest.h>

#include "ring/testing/sized_ring.h"

namespace predastore::cluster {
namespace {

using ring::testing::SizedRing;

TEST(RefitTimer, waits_until_changed_sizes_have_settled) {
  RefitTimer timer;
  const auto is_due = [&timer](double size, Duration time, bool is_urgent) {
    return timer.is_due(RingEpoch{1}, SizedRing{}.with({size}).sizes, is_urgent, Instant{time});
  };
  EXPECT_TRUE(is_due(4, 0min, false));
  timer.note_fit(Instant{});
  EXPECT_FALSE(is_due(4.01, 1min, false));
  EXPECT_TRUE(is_due(4.01, 1min, true));
  EXPECT_FALSE(is_due(2, 2min, true));
  EXPECT_TRUE(is_due(2, 12min, false));
  timer.note_fit(Instant{12min});
  EXPECT_FALSE(is_due(8, 13min, false));
  EXPECT_TRUE(is_due(8, 13min, true));
}

TEST(Refit, a_full_node_outside_the_ring_is_not_urgent) {
  SizedRing ring = SizedRing{}.with({1, 1, 1, 0});
  EXPECT_TRUE(has_nearly_full_holder(ring.record, ring.sizes));
  ring.record.slots.pop_back();
  EXPECT_FALSE(has_nearly_full_holder(ring.record, ring.sizes));
}

TEST(Refit, a_paused_or_cancelled_rebalance_is_not_restarted) {
  JobRecord job;
  job.kind = JobKind::rebalance;
  for (const JobState state : {JobState::running, JobState::paused, JobState::cancelled}) {
    job.state = state;
    EXPECT_FALSE(jobs_allow_refit({job}, true));
  }
  JobRecord later = job;
  for (const JobState state : {JobState::done, JobState::failed}) {
    later.state = state;
    EXPECT_TRUE(jobs_allow_refit({job, later}, false));
  }
}

TEST(Refit, two_main_schemes_do_not_take_turns) {
  const SizedRing ring = SizedRing{}.with({1, 1, 1, 3, 3}).fitted();
  const RsConfig mirror{1, 1};
  EXPECT_FALSE(refitted(ring.record, ring.sizes, {mirror}) == ring.record);
  EXPECT_TRUE(refitted(ring.record, ring.sizes, {mirror, ring.rs}) == ring.record);
}

}  // namespace
}  // namespace predastore::cluster
