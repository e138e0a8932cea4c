#include "standby/control/requests.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace predastore::standby {
namespace {

using testing::HasSubstr;

// Started at 1 s, and complete from 2 s to 8 s.
class StandbyRequests : public testing::Test {
 protected:
  StandbyRequests() {
    snapshot_.now_ms = 9000;
    snapshot_.spec = Spec{.started_ms = 1000, .keep_deleted_ms = 60'000};
    snapshot_.state = {
        .complete_until_ms = 8000, .first_complete_ms = 2000, .scope = scope_of(spec())};
  }

  Spec& spec() { return *snapshot_.spec; }
  // Returns the error, or an empty text after it has changed the spec.
  std::string submit(const ControlRequest& wanted) {
    const Result<Spec> decided = decide_request(snapshot_, wanted);
    if (!decided) return decided.error().detail;
    spec() = *decided;
    return {};
  }

  Snapshot snapshot_;
};

TEST_F(StandbyRequests, a_rewind_needs_a_time_with_a_complete_history) {
  EXPECT_THAT(submit(request::Rewind{1999}), HasSubstr("no complete history"));
  EXPECT_THAT(submit(request::Promote{0}), HasSubstr("no complete history"));
  EXPECT_THAT(submit(request::Rewind{8001}), HasSubstr("--force"));
  EXPECT_THAT(submit(request::Rewind{9001, true}), HasSubstr("future"));
  EXPECT_EQ(submit(request::Rewind{8001, true}), "");
  EXPECT_EQ(submit(request::Rewind{2000}), "");
  snapshot_.retained["b"].horizon_ms = 5000;
  EXPECT_THAT(submit(request::Rewind{4999, true}), HasSubstr("no complete history"));
}

TEST_F(StandbyRequests, a_longer_period_does_not_bring_expired_history_back) {
  ASSERT_EQ(submit(request::Settings{.keep_deleted_seconds = 3}), "");
  EXPECT_EQ(snapshot_.earliest_rewind_ms(), 5000);
  ASSERT_EQ(submit(request::Settings{.keep_deleted_seconds = 60}), "");
  EXPECT_THAT(submit(request::Rewind{4999}), HasSubstr("--force"));
  EXPECT_EQ(submit(request::Rewind{4999, true}), "");  // no version has expired yet
}

TEST_F(StandbyRequests, a_time_within_an_outage_is_not_reported_as_complete) {
  snapshot_.state.has_feed = true;
  snapshot_.state.delays = {{3000, 7000, 4000}};
  spec().rewound_to_ms = 5000;
  EXPECT_EQ(snapshot_.complete_until_ms(), 3000);
  EXPECT_THAT(submit(request::Rewind{6000}), HasSubstr("lagged"));
  EXPECT_EQ(submit(request::Rewind{3000}), "");
}

TEST_F(StandbyRequests, only_force_combines_new_grants_with_older_objects) {
  snapshot_.withheld = {.buckets = {{"b", 7000}}, .unordered_periods = {{3000, 4000}}};
  EXPECT_THAT(submit(request::Promote{}), HasSubstr("--to 1970-01-01T00:00:06.999Z"));
  snapshot_.state.has_feed = true;
  snapshot_.state.delays = {{3500, 8500, 5000}};
  EXPECT_THAT(submit(request::Promote{}), HasSubstr("--to 1970-01-01T00:00:02.999Z"));
  snapshot_.state.delays[0].from_ms = 1500;
  EXPECT_THAT(submit(request::Promote{}), HasSubstr("Otherwise accept"));
  snapshot_.state.delays.clear();
  for (const std::int64_t time_ms : {3000, 3999, 7000, 8001})
    EXPECT_THAT(submit(request::Promote{time_ms}), HasSubstr("never had"));
  EXPECT_THAT(submit(request::Rewind{3500}), HasSubstr("such as 1970-01-01T00:00:02.999Z"));
  for (const std::int64_t time_ms : {2999, 4000, 6999})
    EXPECT_EQ(submit(request::Rewind{time_ms}), "");
  spec().operation.reset();
  EXPECT_TRUE(decide_request(snapshot_, request::Promote{.accepts_incomplete = true}));
  spec().rewound_to_ms = 6999;
  EXPECT_EQ(submit(request::Promote{}), "");
}

TEST(UnorderedPeriods, cover_every_added_time_within_their_limit) {
  std::vector<UnorderedPeriod> periods;
  const auto limit = static_cast<std::int64_t>(kUnorderedPeriodsMax);
  for (std::int64_t i = 1; i <= limit; ++i) add_period(periods, {i * 1000, i * 1000 + 10}, 0);
  periods[7].until_ms = 8900;
  add_period(periods, {900'000, 900'010}, 0);
  ASSERT_EQ(periods.size(), kUnorderedPeriodsMax);
  EXPECT_EQ(periods[7].until_ms, 9010);
  add_period(periods, {2005, 901'000}, 1500);
  ASSERT_EQ(periods.size(), 1U);
  EXPECT_EQ(periods[0].from_ms, 2000);
  EXPECT_EQ(periods[0].until_ms, 901'000);
}

TEST_F(StandbyRequests, a_rewind_limits_the_complete_time) {
  ASSERT_EQ(submit(request::Rewind{4000}), "");
  EXPECT_EQ(snapshot_.complete_until_ms(), 0);
  spec().operation.reset();
  spec().rewound_to_ms = 4000;
  EXPECT_EQ(snapshot_.complete_until_ms(), 4000);
  spec().rewound_to_ms = 8500;
  EXPECT_EQ(snapshot_.complete_until_ms(), 8000);
  spec().rewound_to_ms = 1500;
  EXPECT_EQ(snapshot_.complete_until_ms(), 0);
}

TEST_F(StandbyRequests, a_partial_rewind_is_never_opened_to_clients) {
  spec().rewound_to_ms = 4000;
  ASSERT_EQ(submit(request::Rewind{3000}), "");
  EXPECT_THAT(submit(request::Promote{}), HasSubstr("in progress"));
  EXPECT_THAT(submit(request::Stop{}), HasSubstr("in progress"));
  ASSERT_EQ(submit(request::Promote{4000}), "");
  EXPECT_EQ(spec().operation->to_ms, 4000);
  ASSERT_EQ(submit(request::Resume{}), "");
  EXPECT_EQ(spec().operation->kind, OperationKind::resume);
}

TEST_F(StandbyRequests, a_promotion_does_not_repeat_a_finished_rewind) {
  spec().rewound_to_ms = 4000;
  ASSERT_EQ(submit(request::Promote{4000}), "");
  EXPECT_EQ(spec().operation->to_ms, 0);
  EXPECT_EQ(submit(request::Promote{4000}), "");
}

TEST_F(StandbyRequests, only_a_stop_replaces_a_promotion_and_only_if_that_fails) {
  ASSERT_EQ(submit(request::Promote{}), "");
  EXPECT_THAT(submit(request::Stop{}), HasSubstr("in progress"));
  spec().operation->error = "failed";
  EXPECT_THAT(submit(request::Resume{}), HasSubstr("in progress"));
  EXPECT_THAT(submit(request::Promote{4000}), HasSubstr("in progress"));
  EXPECT_EQ(submit(request::Stop{}), "");
}

TEST_F(StandbyRequests, a_comparison_does_not_wait_for_a_bucket_without_progress) {
  snapshot_.buckets["new"];
  snapshot_.buckets["old"].generation = 1;
  EXPECT_THAT(submit(request::Verify{}), HasSubstr("bucket new has not started"));
  EXPECT_EQ(submit(request::Verify{.buckets = {"old"}}), "");
}

TEST_F(StandbyRequests, a_console_session_cannot_accept_a_restored_source) {
  const request::Resume from_console{.is_restricted = true};
  ASSERT_EQ(submit(request::Pause{}), "");
  ASSERT_EQ(submit(from_console), "");
  EXPECT_EQ(spec().generation, 1U);
  spec().needs_generation = true;
  EXPECT_THAT(submit(from_console), HasSubstr("standby resume"));
  ASSERT_EQ(submit(request::Resume{}), "");
  EXPECT_EQ(spec().generation, 2U);
}

TEST_F(StandbyRequests, a_promotion_uses_the_time_of_each_bucket) {
  const BucketProgress copying;
  const BucketProgress ahead{.complete_until_ms = 8500};
  EXPECT_EQ(snapshot_.promotion_ms(ahead), 8500);
  EXPECT_EQ(snapshot_.promotion_ms(copying), 8000);
  spec().buckets = {"added"};  // which may be older than the standby's time
  EXPECT_EQ(snapshot_.promotion_ms(copying), 0);
  ASSERT_EQ(submit(request::Promote{.accepts_incomplete = true, .keeps_latest = true}), "");
  EXPECT_EQ(snapshot_.promotion_ms(ahead), 0);
}

TEST_F(StandbyRequests, a_rewind_omits_the_versions_that_were_skipped_later) {
  BucketProgress bucket;
  bucket.skipped = {{{.key = "undated"}, {.key = "late", .since_ms = 5000}}, 7, 6000};
  EXPECT_EQ(snapshot_.skipped(bucket).count(), 9U);
  spec().rewound_to_ms = 5000;
  EXPECT_EQ(snapshot_.skipped(bucket).count(), 2U);
  spec().rewound_to_ms = 4999;
  EXPECT_EQ(snapshot_.skipped(bucket).count(), 1U);
}

}  // namespace
}  // namespace predastore::standby
