#include "cli/cluster/status_view.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "admin/api/status.h"
#include "cli/commands.h"

namespace predastore::cli {
namespace {

using ::testing::HasSubstr;

NodeView view(std::uint64_t node, const admin::api::Status& status) {
  return {NodeId{node}, encode_json(status)};
}

std::uint64_t shown(const std::vector<NodeView>& views) {
  const NodeView* best = best_informed(views);
  return best == nullptr ? 0 : best->node.value();
}

TEST(StatusView, the_status_of_another_node_names_the_standing_of_the_own_one) {
  const NodeView own = view(1, {.state = "unavailable", .node = "n1", .standing = "isolated"});
  const auto warning = [&own](const char* listed_id) {
    const NodeView other =
        view(2, {.state = "healthy", .ring_epoch = 1, .nodes = {{.id = listed_id}}});
    return own_standing_warning({own, other}, other, NodeId{1}).value_or("");
  };
  EXPECT_THAT(warning("1"), HasSubstr("n1 is isolated"));
  EXPECT_THAT(warning("2"), HasSubstr("n1 was removed"));
  EXPECT_FALSE(own_standing_warning({own}, own, NodeId{1}));
  EXPECT_THAT(status_text(own.json), HasSubstr("the state of the cluster is unknown"));
}

TEST(StatusView, a_stopped_node_of_a_demo_is_not_a_service) {
  const admin::api::Problem down{.code = "node_down",
                                 .severity = "error",
                                 .command = "systemctl start predastore",
                                 .node = "n2"};
  const std::string json = view(1, {.state = "degraded", .problems = {down}}).json;
  EXPECT_THAT(status_text(json), HasSubstr("systemctl start"));
  EXPECT_THAT(status_text(json, false, "my demo"),
              HasSubstr("predastore demo start 2 --dir 'my demo'\n"));
  EXPECT_THAT(status_text(json, false, "my demo"), ::testing::Not(HasSubstr("systemctl")));
}

TEST(StatusView, a_node_without_a_working_drive_shows_no_usage) {
  const admin::api::NodeStatus node{.state = "up", .used_bytes = 145 << 20};
  EXPECT_THAT(status_text(view(1, {.state = "degraded", .nodes = {node}}).json),
              ::testing::Not(HasSubstr("145")));
}

TEST(StatusView, a_node_that_is_cut_off_or_removed_does_not_count) {
  const NodeView alone = view(1, {.state = "unavailable", .term = 9, .complete = true});
  EXPECT_FALSE(is_conclusive(alone));
  EXPECT_EQ(shown({alone, view(2, {.state = "healthy"})}), 2U);
  EXPECT_EQ(shown({alone, view(2, {.state = "unavailable", .ring_epoch = 1})}), 2U);
  EXPECT_EQ(shown({{NodeId{1}, "no JSON"}}), 0U);
}

TEST(StatusView, a_node_that_waits_for_the_upgrade_is_shown_before_those_of_the_old_release) {
  const NodeView waiting = view(1, {.state = "unavailable", .problems = {{"upgrade_pending"}}});
  EXPECT_EQ(shown({waiting, view(2, {.state = "degraded", .feature_level = 24})}), 2U);
  EXPECT_EQ(shown({view(2, {.state = "degraded", .complete = true}), waiting}), 1U);
}

TEST(StatusView, a_node_that_reaches_both_ends_of_a_broken_link_is_shown) {
  const NodeView third = view(3, {.state = "degraded", .complete = true});
  EXPECT_TRUE(is_conclusive(third));
  EXPECT_EQ(shown({view(1, {.state = "degraded"}), third}), 3U);
}

TEST(StatusView, of_older_servers_the_most_cautious_is_shown) {
  const NodeView healthy = view(1, {.state = "healthy", .failures_left = 1});
  EXPECT_FALSE(is_conclusive(healthy));
  EXPECT_EQ(shown({healthy, view(2, {.state = "degraded", .failures_left = 1}),
                   view(3, {.state = "degraded", .failures_left = 0})}),
            3U);
}

TEST(StatusView, the_first_nodes_to_query_include_both_sides_of_a_partition) {
  admin::api::Status status{.state = "unavailable"};
  for (int id = 1; id <= 9; ++id)
    status.nodes.push_back({.id = std::to_string(id), .state = id <= 6 ? "up" : "down"});
  const NodeView minority = view(1, status);
  std::vector<node::NodeEntry> nodes = nodes_in(minority.json);
  alternate_by_reachability(nodes, minority);
  std::string order;
  for (const node::NodeEntry& node : nodes) order += std::to_string(node.id.value());
  EXPECT_EQ(order, "172839456");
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

TEST(StatusText, unknown_checks_mutes_and_failing_tasks_are_listed) {
  const admin::api::Status status{
      .state = "degraded",
      .reasons = {"failed to check backups"},
      .problems = {{"check_unknown", "unknown", "failed to check backups", "Wait."}},
      .muted = {{.code = "lag", .text = "it lags", .resource = "photos", .muted_until_ms = 1000}},
      .failing_tasks = {{"n2", "backup", "timed out"}}};
  EXPECT_THAT(status_text(encode_json(status)),
              HasSubstr("unknown  failed to check backups\n  next   Wait.\n  code   check_unknown\n"
                        "muted    lag photos until 1970-01-01 00:00:01 UTC: it lags\n"
                        "task     \"backup\" failed its last run on node n2: timed out\n"));
}

TEST(StatusText, shows_the_account_of_the_disks_and_when_they_are_full) {
  admin::api::Status status{
      .rs = "2+1",
      .nodes = {{.name = "n1", .state = "up", .disk = admin::api::DiskUse{1000, 300, 200}},
                {.name = "n2", .state = "up", .capacity_bytes = 900, .used_bytes = 5}},
      .capacity = {.writable_bytes = 100, .daily_growth_bytes = 7, .full_in_seconds = 1'800'000},
      .space = admin::api::Space{
          1000, 500, {{"objects", 0}, {"open_uploads", 300}, {"other_files", 200}}, {"n2"}}};
  const std::string text = status_text(encode_json(status));
  EXPECT_THAT(text,
              HasSubstr("disks    500 B of 1000 B used: 300 B open uploads, 200 B other files\n"
                        "         not counted: n2; the parts are smaller by that share\n"
                        "space    100 B writable with 2+1\n"
                        "  full   in about 21 days, if the drives keep filling by 7 B a day\n"));
  EXPECT_THAT(text, HasSubstr("300 B of 1000 B, and 200 B other\n"));
  EXPECT_THAT(text, HasSubstr("5 B of 900 B\n"));
}

TEST(StatusText, shows_the_writable_space_of_the_cluster_or_of_each_pool) {
  const admin::api::Capacity capacity{.usable_bytes = 1000,
                                      .writable_bytes = 100,
                                      .stranded_bytes = 300,
                                      .limiting_node = "n2",
                                      .balancing_gain_bytes = 200};
  admin::api::Status status{
      .rs = "2+1", .nodes = {{.name = "n1"}, {.name = "n2"}}, .capacity = capacity};
  const std::string plain = status_text(encode_json(status));
  EXPECT_THAT(plain, HasSubstr("100 B writable with 2+1, limited by node n2; 300 B stranded\n"));
  EXPECT_THAT(plain, HasSubstr("200 B, run: predastore cluster set --balancing on"));
  EXPECT_EQ(plain.find("pool"), std::string::npos);
  auto& pools = status.pools.emplace();
  pools.push_back({"ssd", "healthy", true, true, "hdd", "1+1", 1, 1, "any 1 node", capacity});
  pools.push_back({"new", "healthy"});
  EXPECT_THAT(status_text(encode_json(status)),
              HasSubstr("ssd: healthy, full, overflows to hdd; may fail any 1 node\n"
                        "  space  100 B writable with 1+1"));
  EXPECT_THAT(status_text(encode_json(status)), HasSubstr("new: healthy; unused"));
}

TEST(StatusText, shows_the_standby_role_and_nodes_behind_a_broken_link) {
  const std::string text = status_text(R"({"standby":{"source":"https://a","state":"following"},)"
                                       R"("nodes":[{"name":"n2","state":"down","running":true}]})");
  EXPECT_THAT(text, HasSubstr("standby of https://a"));
  EXPECT_THAT(text, HasSubstr("NO LINK"));
}

TEST(StatusText, a_single_node_states_its_tolerance_once) {
  EXPECT_THAT(status_text(R"({"readable":true,"rs":"2+1","nodes":[{"name":"n1"}],)"
                          R"("may_fail":"any 1 drive; no node",)"
                          R"("tolerance":{"summary":"any 1 drive"}})"),
              HasSubstr("readable (2+1)\nsurvives the loss of any 1 drive\nraft"));
}

TEST(StatusText, the_phrase_of_an_older_server_is_shown_unchanged) {
  EXPECT_THAT(status_text(R"({"nodes":[{"name":"n1"}],"may_fail":"any 1 drive; no node"})"),
              HasSubstr("\nmay fail any 1 drive; no node\n"));
}

TEST(StatusText, a_cause_has_its_consequences_below_it_and_one_step) {
  const admin::api::Status status{.problems = {{.code = "drive_lost",
                                                .severity = "warning",
                                                .text = "a is lost",
                                                .next_step = "Replace it."},
                                               {.code = "repair_pending",
                                                .severity = "error",
                                                .text = "3 wait",
                                                .next_step = "Replace it.",
                                                .consequence = true}}};
  EXPECT_THAT(status_text(encode_json(status)),
              ::testing::EndsWith("reason   a is lost\n  effect 3 wait [repair_pending]\n"
                                  "  next   Replace it.\n  code   drive_lost\n"));
}

TEST(StatusText, fits_on_a_screen_and_keeps_every_critical_problem) {
  admin::api::Status status{.state = "degraded"};
  for (int i = 0; i < 64; ++i) {
    const std::string name = "n" + std::to_string(i);
    status.nodes.push_back({.name = name, .state = i == 50 ? "down" : "up", .drive_ok = true});
    status.nodes.back().drives.resize(4, {.state = "ok", .reconciled = true});
    status.failing_tasks.push_back({name, "backup", "timed out"});
    status.problems.push_back({.code = "clock_wrong",
                               .severity = i < 60 ? "error" : "critical",
                               .text = "clock of " + name + ".",
                               .next_step = "Set " + name});
  }
  const std::string text = status_text(encode_json(status));
  EXPECT_LE(std::ranges::count(text, '\n'), 40);
  for (const char* part : {"of n0.", "of n60.", "of n63.", "Set n63", "predastore status --all"})
    EXPECT_THAT(text, HasSubstr(part));
  EXPECT_THAT(status_text(encode_json(status), true), HasSubstr("on node n63"));
  status.problems.resize(1);
  EXPECT_THAT(status_text(encode_json(status)), ::testing::ContainsRegex("n50 +DOWN"));
}

TEST(StatusText, shows_nodes_outside_the_ring_and_a_pending_upgrade) {
  admin::api::Status status{
      .feature_level = 23,
      .nodes = {{.name = "n4", .state = "up", .drive_ok = true, .membership = "spare"}}};
  status.upgrade = {.waits_for = {"n3"}, .requested = true};
  for (const char* part :
       {"up, spare", "outside the ring, so no data goes to n4", "`--upgrade now`"})
    EXPECT_THAT(status_text(encode_json(status)), HasSubstr(part));
}

TEST(StatusText, shows_a_hold_before_the_last_node_is_upgraded) {
  const auto text = [](bool is_held) {
    admin::api::Status status{.feature_level = 22};
    status.upgrade = {.waits_for = {"n3"}, .held = is_held};
    return status_text(encode_json(status));
  };
  EXPECT_THAT(text(true), HasSubstr("level 22, held; the next level requires an upgrade of n3"));
  EXPECT_THAT(text(false), HasSubstr("level 22; the next level requires an upgrade of n3"));
}

TEST(StatusText, the_number_of_objects_is_unknown_without_a_quorum) {
  EXPECT_THAT(status_text(R"({"state":"unavailable","readable":false,"ring_epoch":0})"),
              HasSubstr("data     unknown"));
  EXPECT_THAT(status_text(R"({"state":"unavailable","ring_epoch":1,"objects":5})"),
              HasSubstr("data     5 objects"));
}

}  // namespace
}  // namespace predastore::cli
