#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cluster/testing/reports.h"

namespace predastore::cluster {
namespace {

// One node for each letter, which names its zone. The first three vote.
ClusterReport in_zones(const std::string& zones) {
  ClusterReport report = three_nodes();
  report.state->is_placement_checked = true;
  for (std::uint32_t i = 0; i < zones.size(); ++i) {
    if (i >= 3) report.nodes.push_back(report.nodes.front());
    report.nodes[i].id = NodeId{i + 1};
    report.nodes[i].is_voter = i < 3;
    report.state->ring.slots.push_back({SlotId{i}, NodeId{i + 1}, 100, {zones[i]}});
  }
  return report;
}

void expect_zone_warning(const ClusterReport& report, const std::string& reason) {
  const Verdict verdict = judge(report);
  EXPECT_EQ(verdict.state, State::healthy);
  EXPECT_EQ(verdict.tolerances.zone.count, 0);
  EXPECT_EQ(verdict.may_fail.phrase, "any 1 node");
  EXPECT_THAT(verdict.warnings(), ::testing::ElementsAre(::testing::HasSubstr(reason)));
}

TEST(Zones, status_states_a_zone_failure_only_if_data_and_voters_tolerate_it) {
  EXPECT_FALSE(judge(three_nodes()).tolerances.has_zones);
  EXPECT_EQ(judge(in_zones("abc")).may_fail.phrase, "any 1 node, or any 1 zone");
  EXPECT_EQ(judge(in_zones("abca")).may_fail.phrase, "any 1 node, or any 1 zone");
  expect_zone_warning(in_zones("aabc"), "zone a has 2 of 3 metadata voters");
  expect_zone_warning(in_zones("abab"), "with 2+1, one zone holds 2 shards");

  ClusterReport report = in_zones("abca");
  report.state->misplaced_count = 7;
  EXPECT_EQ(judge(report).state, State::degraded);
  EXPECT_EQ(judge(report).may_fail.phrase, "any 1 node");
  EXPECT_THAT(
      judge(report).reasons(),
      ::testing::ElementsAre(::testing::HasSubstr("7 chunks have too many shards in one zone")));
  report.state->misplaced_count = 0;
  report.state->is_placement_checked = false;
  expect_zone_warning(report, "being verified");
}

TEST(Zones, a_node_that_is_down_uses_up_the_tolerance_of_a_zone_with_two_shards) {
  ClusterReport report = in_zones("abcabc");
  report.rs = {3, 2};
  report.nodes[3].is_voter = report.nodes[4].is_voter = true;
  EXPECT_EQ(judge(report).tolerances.zone.count, 1);
  report.nodes[5].is_up = false;
  EXPECT_EQ(judge(report).tolerances.node.count, 1);
  EXPECT_EQ(judge(report).tolerances.zone.count, 0);
}

TEST(Zones, the_loss_of_a_tolerated_zone_leaves_the_data_readable) {
  ClusterReport report = in_zones("abcabc");
  report.nodes[2].is_up = report.nodes[5].is_up = false;
  EXPECT_EQ(judge(report).state, State::degraded);
  EXPECT_EQ(judge(report).tolerances.node.count, 0);
  EXPECT_EQ(judge(report).reasons().size(), 2U);
  EXPECT_TRUE(judge(report).is_readable);
  report.state->misplaced_count = 1;
  EXPECT_FALSE(judge(report).is_readable);
  EXPECT_EQ(judge(report).state, State::degraded);
  EXPECT_THAT(judge(report).reasons(),
              ::testing::Contains(::testing::HasSubstr("some data may be unreadable")));
  report.nodes[4].is_up = false;
  EXPECT_EQ(judge(report).state, State::unavailable);
}

TEST(Zones, nodes_that_were_rebuilt_make_no_data_unreadable) {
  ClusterReport report = in_zones("abcabc");
  report.state->misplaced_count = 1;
  repair::OutageList& outages = report.repair_settings.emplace().outages;
  for (const std::size_t node : {2U, 5U}) {
    report.nodes[node].is_up = false;
    outages.nodes[report.nodes[node].id].state = repair::OutageState::rebuilt;
  }
  EXPECT_THAT(judge(report).reasons(),
              ::testing::Not(::testing::Contains(::testing::HasSubstr("unreadable"))));
}

}  // namespace
}  // namespace predastore::cluster
