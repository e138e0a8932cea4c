#include "cluster/health/standing.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cluster/testing/reports.h"

namespace predastore::cluster {
namespace {

using ::testing::HasSubstr;

ClusterReport alone() {
  ClusterReport report = three_nodes();
  report.self_name = "n1";
  report.state.reset();
  report.nodes[1].is_up = report.nodes[2].is_up = false;
  return report;
}

TEST(Standing, a_silent_majority_is_the_cause_of_everything_and_gets_no_recovery_command) {
  const Verdict verdict = judge(alone());
  EXPECT_EQ(verdict.problems.at(0).code(), "this_node_isolated");
  EXPECT_THAT(verdict.problems[0].text, HasSubstr("node n1 is isolated"));
  EXPECT_TRUE(problem_with(verdict, "no_quorum").is_consequence);
  for (const Problem& problem : verdict.problems) {
    if (problem.is_consequence) continue;
    EXPECT_THAT(problem.advice->next_step, ::testing::Not(HasSubstr("predastore recover")));
  }
}

TEST(Standing, the_others_cannot_serve_if_one_of_them_is_stopped) {
  ClusterReport report = alone();
  report.nodes[2].is_stopped = true;
  EXPECT_EQ(standing_of(report), Standing::member);
  EXPECT_EQ(judge(report).problems.at(0).code(), "node_down");
}

TEST(Standing, a_refusal_may_come_from_a_firewall_which_the_advice_rules_out_first) {
  ClusterReport report = alone();
  report.nodes[1].is_stopped = report.nodes[2].is_stopped = true;
  const Verdict verdict = judge(report);
  for (const char* code : {"node_down", "no_quorum"})
    EXPECT_THAT(problem_with(verdict, code).advice->next_step,
                ::testing::ContainsRegex("firewall that rejects UDP.*systemctl stop"));
}

TEST(Standing, a_node_without_a_quorum_is_isolated_if_another_one_reads_the_metadata) {
  ClusterReport report = alone();
  report.nodes[1].is_up = true;
  report.nodes[1].own.emplace();
  EXPECT_EQ(standing_of(report), Standing::isolated);
  report.nodes[1].own = SelfReport{.metadata_problem = "no leader"};
  EXPECT_EQ(standing_of(report), Standing::member);
}

TEST(Standing, a_removed_node_reports_nothing_about_the_others) {
  ClusterReport report = alone();
  report.is_removed = true;
  const Verdict verdict = judge(report);
  EXPECT_EQ(verdict.state, State::unavailable);
  ASSERT_EQ(verdict.problems.size(), 1U);
  EXPECT_EQ(verdict.problems[0].code(), "this_node_removed");
}

}  // namespace
}  // namespace predastore::cluster
