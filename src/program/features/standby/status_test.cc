#include "features/standby/status.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace predastore::features {
namespace {

standby::Snapshot standby_with_lag(std::int64_t lag_ms) {
  standby::Snapshot snapshot{.now_ms = 5000 + lag_ms, .spec = standby::Spec{.started_ms = 1000}};
  snapshot.state = {.complete_until_ms = 5000, .scope = standby::scope_of(*snapshot.spec)};
  snapshot.buckets["b"].complete_until_ms = 5000;
  return snapshot;
}

double standby_metric(const standby::Snapshot& snapshot, const std::string& name) {
  const admin::FeatureHealth health = judge_standby(snapshot);
  for (const auto& family : health.metrics.families()) {
    if (family.name == "predastore_standby_" + name) return family.metric.at(0).gauge.value;
  }
  return -1;
}

TEST(StandbyHealth, the_lag_grows_even_if_the_follower_reports_nothing) {
  EXPECT_TRUE(judge_standby(standby_with_lag(2000)).problems.empty());
  const standby::Snapshot stuck = standby_with_lag(700'000);
  EXPECT_EQ(standby_metric(stuck, "lag_seconds"), 700);
  EXPECT_THAT(judge_standby(stuck).problems.at(0).text, testing::HasSubstr("lagging"));
  EXPECT_EQ(standby_metric({.now_ms = 5000}, "lag_seconds"), 0);
}

TEST(StandbyHealth, a_source_below_the_required_level_is_named_and_is_no_pause) {
  standby::Snapshot snapshot = standby_with_lag(60'000);
  snapshot.state.error = standby::kSourceLevelError;
  EXPECT_THAT(judge_standby(snapshot).problems.at(0).text, testing::HasSubstr("feature level 23"));
  EXPECT_EQ(standby_metric(snapshot, "paused"), 0);
}

TEST(StandbyHealth, an_extended_selection_has_no_time_until_it_is_copied) {
  standby::Snapshot snapshot = standby_with_lag(0);
  snapshot.spec->follows_identities = true;
  EXPECT_FALSE(describe_standby(snapshot, {}).complete_until_ms);
  EXPECT_EQ(standby_metric(snapshot, "lag_seconds"), 4);
}

TEST(StandbyHealth, an_identity_that_is_not_followed_is_reported) {
  const standby::MirrorNotes notes{{"", "key/A", standby::kNotFollowedNote}};
  EXPECT_THAT(judge_standby(standby_with_lag(0), notes).problems.at(0).text,
              testing::HasSubstr("can stay valid here"));
}

TEST(StandbyHealth, reads_that_are_withheld_for_a_minute_are_reported) {
  standby::Snapshot snapshot = standby_with_lag(59'000);
  snapshot.withheld.buckets["b"] = 5000;
  EXPECT_TRUE(judge_standby(snapshot).problems.empty());
  snapshot.now_ms += 2000;
  EXPECT_THAT(judge_standby(snapshot).problems.at(0).text, testing::HasSubstr("withholds"));
}

TEST(StandbyHealth, a_rewound_bucket_is_not_shown_as_deleted) {
  standby::Snapshot snapshot = standby_with_lag(0);
  snapshot.buckets["b"].is_deleted = true;
  snapshot.buckets["b"].settled_ms = 4000;
  EXPECT_EQ(describe_standby(snapshot, {}).buckets.at(0).phase, "deleted");
  snapshot.spec->rewound_to_ms = 3000;
  EXPECT_EQ(describe_standby(snapshot, {}).buckets.at(0).phase, "following");
  snapshot.spec->rewound_to_ms = 4000;
  EXPECT_EQ(describe_standby(snapshot, {}).buckets.at(0).phase, "deleted");
}

TEST(StandbyHealth, failed_keys_and_a_cancelled_job_are_reported) {
  standby::Snapshot snapshot = standby_with_lag(0);
  EXPECT_EQ(standby_metric(snapshot, "failing_buckets"), 0);
  snapshot.buckets["b"].failed.unlisted = 1;
  EXPECT_EQ(standby_metric(snapshot, "failing_buckets"), 1);
  EXPECT_THAT(judge_standby(snapshot).problems.at(0).text, testing::HasSubstr("failing"));
  snapshot.is_job_running = false;
  EXPECT_THAT(judge_standby(snapshot).problems.at(0).text, testing::HasSubstr("paused"));
  snapshot.spec->verify.id = 1;
  EXPECT_NE(describe_standby(snapshot, {}).buckets.at(0).verification.value().error, "");
}

TEST(StandbyHealth, only_a_copy_that_has_stopped_degrades_the_cluster) {
  struct Row {
    std::int64_t lag_ms;
    void (*change)(standby::Snapshot&);
    const char* state;
    bool is_degraded;
  };
  const std::vector<Row> rows{
      {2000, [](auto& s) { s.state.error = "denied"; }, "following", false},
      {31'000, [](auto& s) { s.state.error = "denied"; }, "failing", true},
      {31'000, [](auto& s) { s.buckets["b"].failed.unlisted = 1; }, "failing", true},
      {31'000, [](auto& s) { s.buckets["b"].skipped.unlisted = 1; }, "following", false},
      {0, [](auto& s) { s.is_restored = true; }, "paused", true},
      {0, [](auto& s) { s.spec->operation.emplace(); }, "rewinding", true},
      {700'000, [](auto& s) { s.state.has_feed = true; }, "following", true},
      {700'000, [](auto& s) { s.state.has_feed = false; }, "following", false},
      {700'000, [](auto& s) { s.state = {.has_feed = true}; }, "copying", false},
      {700'000, [](auto& s) { s.state = {.error = "denied"}; }, "failing", true},
  };
  for (const Row& row : rows) {
    SCOPED_TRACE(&row - rows.data());
    standby::Snapshot snapshot = standby_with_lag(row.lag_ms);
    row.change(snapshot);
    EXPECT_EQ(describe_standby(snapshot, {}).state, row.state);
    EXPECT_EQ(judge_standby(snapshot).problems.at(0).is_warning(), !row.is_degraded);
  }
}

TEST(EmptiedSource, is_reported_only_if_no_followed_bucket_has_an_object) {
  standby::Snapshot snapshot{.spec = standby::Spec{}};
  snapshot.state = {.complete_until_ms = 1, .scope = standby::scope_of(*snapshot.spec)};
  snapshot.retained["queue"].bytes = 5;
  snapshot.retained["data"].bytes = 0;
  admin::FeatureHealth health;
  judge_emptied_source(snapshot, {{"data", 1}, {"queue", 0}}, health);
  EXPECT_TRUE(health.problems.empty());
  judge_emptied_source(snapshot, {{"data", 0}, {"local", 1}, {"queue", 0}}, health);
  EXPECT_EQ(health.problems.size(), 1U);
}

}  // namespace
}  // namespace predastore::features
