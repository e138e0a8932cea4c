#include "admin/checks/mutes.h"

#include <gmock/gmock.h>

#include "admin/health.h"
#include "admin/status.h"
#include "cluster/testing/reports.h"

namespace predastore::admin {
namespace {

constexpr cluster::Advice kLagAdvice{"lag", "Wait."};

class MutesTest : public ::testing::Test {
 protected:
  void add_lag(const std::string& bucket, bool is_warning = false) {
    health_.add(kLagAdvice, is_warning, bucket + " lags", {.resource = bucket});
  }
  api::Status status() const {
    cluster::Verdict verdict = judge(report_, health_);
    api::Status body = status_body(report_, verdict);
    Mutes::decode(mutes_.encode()).value_or(Mutes{}).apply(verdict, body, now_);
    EXPECT_EQ(body.state, name_of(verdict.state));
    return body;
  }
  Result<void> mute(const std::string& code, std::optional<std::string> resource = {}) {
    return mutes_.add({code, std::move(resource), 60}, status(), now_);
  }

  cluster::ClusterReport report_ = cluster::three_nodes();
  FeatureHealth health_;
  Mutes mutes_;
  WallTime now_{1h};
};

TEST_F(MutesTest, a_muted_problem_stays_visible_and_returns_when_the_mute_ends) {
  add_lag("a");
  ASSERT_TRUE(mute("lag"));
  EXPECT_EQ(status().state, "healthy");
  EXPECT_TRUE(status().reasons.empty());
  EXPECT_EQ(status().muted.at(0).muted_until_ms, 3'660'000);
  now_ += 60s;
  EXPECT_EQ(status().state, "degraded");
  ASSERT_TRUE(mute("lag"));
  ASSERT_TRUE(mutes_.remove({"lag"}, now_));
  EXPECT_EQ(status().state, "degraded");
}

TEST_F(MutesTest, a_mute_covers_no_other_resource_and_no_higher_severity) {
  add_lag("a", true);
  ASSERT_TRUE(mute("lag"));
  add_lag("b", true);
  EXPECT_THAT(status().warnings, ::testing::ElementsAre("b lags"));
  health_.problems[0].severity = cluster::Severity::error;
  EXPECT_THAT(status().reasons, ::testing::ElementsAre("a lags"));
}

TEST_F(MutesTest, reduced_redundancy_stays_degraded) {
  report_.nodes[2].is_up = false;
  ASSERT_TRUE(mute("node_down", "n3"));
  EXPECT_TRUE(status().reasons.empty());
  EXPECT_EQ(status().state, "degraded");
  EXPECT_EQ(status().failures_left, 0U);
}

TEST_F(MutesTest, a_consequence_takes_the_place_of_its_muted_cause) {
  report_.nodes[2].is_up = false;
  report_.state->repair_pending = report_.state->conversion_pending = 1;
  ASSERT_TRUE(mute("node_down"));
  EXPECT_EQ(status().problems.at(0).consequence, std::nullopt);
  EXPECT_EQ(status().problems.at(1).consequence, true);
}

TEST_F(MutesTest, data_is_not_readable_until_a_written_off_key_is_muted) {
  static constexpr cluster::Advice kWrittenOff{"key_written_off", "Restore the key."};
  health_.add_warning(kWrittenOff, "a key was written off");
  EXPECT_FALSE(status().readable);
  ASSERT_TRUE(mute("key_written_off"));
  EXPECT_TRUE(status().readable);
}

TEST_F(MutesTest, planned_work_is_muted_before_the_node_stops) {
  EXPECT_FALSE(mute("node_down"));
  EXPECT_FALSE(mute("node_down", "n9"));
  ASSERT_TRUE(mute("node_down", "n3"));
  report_.nodes[2].is_up = false;
  EXPECT_EQ(status().muted.at(0).resource, "n3");
  EXPECT_EQ(status().state, "degraded");
}

TEST_F(MutesTest, invalid_requests_are_explained) {
  add_lag("a");
  EXPECT_THAT(mute("lga").error().detail, ::testing::HasSubstr("Choose from: lag a"));
  EXPECT_EQ(mute("lag", "b").error().code, ErrorCode::NotFound);
  EXPECT_EQ(mutes_.remove({"lag"}, now_).error().code, ErrorCode::NotFound);
  for (const std::int64_t seconds : {std::int64_t{0}, std::numeric_limits<std::int64_t>::max()})
    EXPECT_FALSE(mutes_.add({"lag", {}, seconds}, status(), now_));
  report_.nodes[1].is_up = report_.nodes[2].is_up = false;
  EXPECT_EQ(mute("data_unavailable").error().code, ErrorCode::Conflict);
}

}  // namespace
}  // namespace predastore::admin
