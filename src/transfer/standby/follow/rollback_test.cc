#include "standby/follow/rollback.h"

#include <gtest/gtest.h>

#include "standby/control/handover.h"

namespace predastore::standby {
namespace {

TEST(SourceRollback, the_recovery_mark_counts_only_without_a_position) {
  State state{.has_feed = true, .source_cluster = "a", .source_recovery = "1"};
  Overview overview{.cluster = {.id = "a", .recovery = "1"}};
  EXPECT_FALSE(is_rolled_back(state, overview));
  overview.cluster.recovery = std::to_string(2);
  EXPECT_TRUE(is_rolled_back(state, overview));

  state.source_position = "00ff";
  overview.contains_known = true;
  EXPECT_FALSE(is_rolled_back(state, overview));
  overview.contains_known = false;
  overview.cluster.recovery = state.source_recovery;
  EXPECT_TRUE(is_rolled_back(state, overview));
}

TEST(SourceRollback, a_feed_position_from_before_a_resume_proves_nothing) {
  Snapshot snapshot{.spec = Spec{}};
  BucketProgress& progress = snapshot.buckets["b"];
  progress = {.generation = 1, .source_incarnation = "7", .era = 5, .sequence = 10};
  Overview overview;
  overview.buckets.push_back({.name = "b", .incarnation = "7", .end = {5, 10}});
  EXPECT_FALSE(is_feed_rolled_back(*snapshot.spec, "b", progress, overview));
  EXPECT_TRUE(has_copied_all(snapshot, overview));
  overview.buckets.front().end.sequence = 9;
  EXPECT_TRUE(is_feed_rolled_back(*snapshot.spec, "b", progress, overview));

  snapshot.spec->generation = snapshot.spec->accepting_generation = 2;
  EXPECT_FALSE(is_feed_rolled_back(*snapshot.spec, "b", progress, overview));
  EXPECT_FALSE(has_copied_all(snapshot, overview));
}

}  // namespace
}  // namespace predastore::standby
