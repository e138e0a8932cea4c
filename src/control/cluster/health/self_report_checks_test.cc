#include "cluster/health/self_report_checks.h"

#include <gmock/gmock.h>

#include "cluster/health/needs.h"
#include "cluster/testing/reports.h"

namespace predastore::cluster {
namespace {

using ::testing::ElementsAre;

class SelfReports : public ::testing::Test {
 protected:
  SelfReports() {
    report_.nodes[0].is_self = true;
    for (std::uint64_t i = 1; i <= 3; ++i)
      responses_.emplace(NodeId{i}, SelfReport{.links = {{1}, {2}, {3}}});
  }
  Result<SelfReport>& of(std::uint64_t node) { return responses_.at(NodeId{node}); }
  void cut(std::uint64_t from, std::uint64_t to) {
    of(from)->links[to - 1].problem = "silent";
    if (from != 1) return;
    report_.nodes[to - 1].is_up = false;
    report_.nodes[to - 1].problem = "silent";
  }
  Verdict verdict() const {
    ClusterReport report = report_;
    add_self_reports(report, responses_);
    return judge(report);
  }

  ClusterReport report_ = three_nodes();
  std::map<NodeId, Result<SelfReport>> responses_;
};

TEST_F(SelfReports, a_link_between_two_other_nodes_removes_the_tolerance) {
  EXPECT_EQ(verdict().tolerances.node.count, 1);
  cut(2, 3);
  EXPECT_THAT(verdict().reasons(), ElementsAre("node n2 cannot reach node n3: silent"));
  EXPECT_EQ(verdict().tolerances.node.count, 0);
}

TEST_F(SelfReports, a_node_is_down_only_if_no_node_reaches_it) {
  cut(1, 3);
  EXPECT_THAT(verdict().reasons(), ElementsAre("node n1 cannot reach node n3: silent"));
  cut(2, 3);
  EXPECT_THAT(verdict().reasons(), ElementsAre("node n3 is down: silent"));
}

TEST_F(SelfReports, the_problems_of_other_nodes_degrade_the_cluster) {
  for (const auto field :
       {&SelfReport::metadata_problem, &SelfReport::copies_problem, &SelfReport::outdated_scheme}) {
    (*of(2)).*field = "detail";
    EXPECT_THAT(verdict().reasons(), ElementsAre(::testing::HasSubstr("detail")));
    ((*of(2)).*field).reset();
  }
  of(2)->links.pop_back();
  EXPECT_EQ(verdict().tolerances.node.count, 0);
}

TEST_F(SelfReports, a_missing_report_is_unknown) {
  of(2) = make_error(ErrorCode::TimedOut, "late");
  EXPECT_EQ(verdict().problems.at(0).severity, Severity::unknown);
  EXPECT_EQ(verdict().tolerances.node.count, 0);
}

TEST_F(SelfReports, a_node_at_its_connection_limit_causes_only_a_warning) {
  of(2)->reached_connection_limit = 1024;
  EXPECT_THAT(
      verdict().warnings(),
      ::testing::Contains("node n2 reached its S3 connection limit of 1024 in the last minute"));
  EXPECT_TRUE(verdict().reasons().empty());
}

TEST_F(SelfReports, a_stopping_node_is_no_redundancy) {
  of(2)->is_stopping = true;
  EXPECT_THAT(verdict().reasons(), ElementsAre(::testing::HasSubstr("node n2 is stopping")));
  EXPECT_EQ(verdict().tolerances.node.count, 0);
}

TEST_F(SelfReports, every_node_counts_the_metadata_copies_of_a_sole_voter) {
  report_.nodes[0].is_voter = report_.nodes[2].is_voter = false;
  of(2)->metadata_drives_to_spare = 1;
  add_self_reports(report_, responses_);
  report_.nodes[2].is_up = false;
  EXPECT_TRUE(layout_of(report_).nodes.at(NodeId{2}).vital_drives.empty());
}

TEST(MayStop, a_second_node_may_stop_only_if_writes_keep_their_quorum) {
  ClusterReport report = three_nodes();
  report.rs = {3, 2};
  report.write_quorum = 4;
  const auto add_node = [&report] {
    report.nodes.push_back(report.nodes[0]);
    report.nodes.back().id = NodeId{report.nodes.size()};
  };
  add_node();
  add_node();
  EXPECT_TRUE(may_stop(report, judge(report), NodeId{1}));
  report.nodes[4].is_up = false;
  EXPECT_EQ(judge(report).tolerances.node.count, 1);
  EXPECT_FALSE(may_stop(report, judge(report), NodeId{1}));
  add_node();
  EXPECT_TRUE(may_stop(report, judge(report), NodeId{1}));
}

}  // namespace
}  // namespace predastore::cluster
