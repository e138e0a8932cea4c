#include "cli/cluster/status_view.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <boost/json.hpp>
#include <set>

#include "cli/commands.h"

namespace predastore::cli {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

// What node `self` answers of nodes 1 to `count`, when it does not reach those of `down`.
NodeView view(std::uint64_t self, const std::string& state, const std::set<int>& down = {},
              int count = 3, int term = 5) {
  std::string nodes;
  for (int i = 1; i <= count; ++i) {
    nodes +=
        fmt::format(R"({}{{"id":"{:016x}","name":"n{}",{}}})", i == 1 ? "" : ",", i, i,
                    down.contains(i) ? R"("state":"down","problem":"silent")" : R"("state":"up")");
  }
  return {NodeId{self}, fmt::format(R"({{"state":"{}","term":{},"reasons":[],"nodes":[{}]}})",
                                    state, term, nodes)};
}

TEST(StatusView, nodes_that_agree_are_believed) {
  const CombinedView all = combine_views({view(1, "healthy"), view(2, "healthy")});
  EXPECT_EQ(all.state, "healthy");
  EXPECT_THAT(all.json, HasSubstr(R"("reasons":[])"));
  EXPECT_EQ(combine_views({}).state, "unavailable");
  EXPECT_EQ(combine_views({{NodeId{1}, "no JSON"}}).json, "");
}

TEST(StatusView, a_node_that_is_cut_off_is_outvoted) {
  const CombinedView all = combine_views(
      {view(1, "unavailable", {2, 3}), view(2, "degraded", {1}), view(3, "degraded", {1})});
  EXPECT_EQ(all.state, "degraded");
  EXPECT_THAT(all.json, HasSubstr("node n2 cannot reach node n1: silent"));
}

TEST(StatusView, a_link_that_fails_is_named_though_most_nodes_see_none) {
  const CombinedView all = combine_views({view(3, "healthy"), view(4, "healthy", {}, 4),
                                          view(1, "degraded", {2}, 4), view(2, "healthy", {}, 4)});
  EXPECT_EQ(all.state, "degraded");
  EXPECT_THAT(all.json, HasSubstr("node n1 cannot reach node n2: silent"));
}

// It has the old list, and answers as if nothing had happened.
TEST(StatusView, a_removed_node_does_not_count) {
  const CombinedView all = combine_views(
      {view(4, "unavailable", {1, 2, 3}, 4, 3), view(1, "healthy"), view(2, "healthy")});
  EXPECT_EQ(all.state, "healthy");
  EXPECT_THAT(all.json, Not(HasSubstr("n4")));
}

TEST(StatusText, no_answer_is_not_said_to_be_lost_data) {
  const std::string silent =
      status_text(R"({"state":"unavailable","answered":false,"readable":false,"nodes":[]})");
  EXPECT_NE(silent.find("no node is reachable"), std::string::npos) << silent;
  EXPECT_EQ(silent.find("NOT all data"), std::string::npos) << silent;
  EXPECT_EQ(silent.find("0 objects"), std::string::npos);
  const std::string lost = status_text(R"({"state":"unavailable","readable":false,"nodes":[]})");
  EXPECT_NE(lost.find("NOT all data readable"), std::string::npos) << lost;
}

TEST(StatusText, the_node_column_fits_the_longest_name) {
  const std::string text = status_text(
      R"({"state":"unavailable","readable":false,"nodes":[{"name":"storage-10","state":"down"}]})");
  EXPECT_NE(text.find("NODE        ADDRESS"), std::string::npos) << text;
}

TEST(StatusText, failing_tasks_of_any_node_are_listed) {
  std::vector<NodeView> views{view(1, "healthy"), view(2, "healthy")};
  EXPECT_EQ(failing_task_lines(views), "");
  views[1].json.insert(1, R"("tasks":[{"name":"sweep","enabled":true},
      {"name":"backup","enabled":true,"last_error":"timed out"},
      {"name":"growth","enabled":false,"last_error":"not the leader"}],)");
  EXPECT_EQ(failing_task_lines(views),
            "task     \"backup\" failed its last run on node n2: timed out\n");
}

TEST(StatusView, the_lowest_redundancy_of_any_node_is_shown_with_its_reason) {
  std::vector<NodeView> views{view(1, "healthy"), view(2, "healthy"), view(3, "degraded")};
  for (NodeView& each : views) {
    auto fields = boost::json::parse(each.json).as_object();
    const bool is_degraded = each.node == NodeId{3};
    fields["failures_left"] = is_degraded ? 0 : 1;
    fields["may_fail"] = is_degraded ? "nothing more" : "any 1 node";
    if (is_degraded) fields["reasons"].as_array().emplace_back("a drive has failed");
    each.json = boost::json::serialize(fields);
  }
  const CombinedView all = combine_views(views);
  EXPECT_THAT(all.json, HasSubstr(R"("failures_left":0,"may_fail":"nothing more")"));
  EXPECT_THAT(all.json, HasSubstr("a drive has failed"));
}

TEST(StatusText, the_number_of_objects_is_unknown_without_a_quorum) {
  EXPECT_THAT(status_text(R"({"state":"unavailable","readable":false,"ring_epoch":0})"),
              HasSubstr("data     unknown"));
  EXPECT_THAT(status_text(R"({"state":"unavailable","ring_epoch":1,"objects":5})"),
              HasSubstr("data     5 objects"));
}

}  // namespace
}  // namespace predastore::cli
