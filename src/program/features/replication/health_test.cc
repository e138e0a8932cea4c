#include "features/replication/health.h"

#include <gtest/gtest.h>

#include "meta/replication.pb.h"

namespace predastore::features {
namespace {

TEST(ReplicationHealth, reports_every_state_in_which_replicas_are_missing) {
  meta::pb::Replication source;
  source.set_bucket("b");
  source.set_owner("root");
  meta::pb::ReplicationDestination stored;
  stored.set_target("t");
  const auto summary = [&](std::int64_t now_ms = 0) {
    const auto described = describe_destination(source, stored, now_ms);
    std::string text = described.state;
    for (const cluster::Problem& finding : judge_replication({described}).problems) {
      EXPECT_EQ(finding.subject.resource, "b:t");
      text += (finding.is_warning() ? ";" : " DEGRADED") +
              finding.text.substr(finding.text.find("target t ") + 8);
    }
    return text;
  };
  EXPECT_EQ(summary(), "current");
  stored.mutable_scan();
  stored.set_oldest_ms(1);
  EXPECT_EQ(summary(900'000), "copying");
  EXPECT_EQ(summary(900'001), "copying DEGRADED is 15 minutes behind");
  stored.mutable_scan()->mutable_scope()->set_has_existing(true);
  EXPECT_EQ(summary(900'001), "copying; is 15 minutes behind");
  stored.set_lost_delete_count(2);
  EXPECT_EQ(summary(), "incomplete; dropped 2 deletions while its queue was full");
  stored.clear_lost_delete_count();
  stored.set_last_error("cut \xc3");
  EXPECT_EQ(summary(), "failing; is failing: cut ?");
  EXPECT_EQ(summary(31'000), "failing DEGRADED is failing: cut ?");
  stored.set_pause_reason("why");
  stored.set_skipped_count(1);
  EXPECT_EQ(summary(), "paused DEGRADED is paused: why; is incomplete: 0 failed, 1 skipped");
}

TEST(ReplicationHealth, only_warns_about_the_destination_of_a_tenant) {
  meta::pb::Replication source;
  source.set_owner("111122223333");
  meta::pb::ReplicationDestination stored;
  stored.set_last_error("no such bucket");
  stored.set_failed_count(1);
  const auto described = describe_destination(source, stored, 31'000);
  EXPECT_TRUE(described.degraded);  // for the exit code of `replication status`
  const auto findings = judge_replication({described}).problems;
  ASSERT_EQ(findings.size(), 2U);
  EXPECT_TRUE(findings[0].is_warning() && findings[1].is_warning());
}

}  // namespace
}  // namespace predastore::features
