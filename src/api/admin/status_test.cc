#include "admin/status.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <boost/json.hpp>

#include "cluster/testing/reports.h"
#include "ring/ring.h"

namespace predastore::admin {

namespace {

using cluster::ClusterReport;
using cluster::three_nodes;

std::string status_json(const cluster::ClusterReport& report, const cluster::Verdict& verdict) {
  return encode_json(admin::status_body(report, verdict));
}

TEST(Status, the_json_has_what_the_design_promises) {
  const ClusterReport report = three_nodes();
  const auto parsed = boost::json::parse(status_json(report, judge(report))).as_object();
  EXPECT_EQ(parsed.at("state").as_string(), "healthy");
  EXPECT_EQ(parsed.at("leader").as_string(), "n1");
  EXPECT_EQ(parsed.at("term").as_int64(), 4);
  EXPECT_TRUE(parsed.at("readable").as_bool());
  EXPECT_EQ(parsed.at("failures_left").as_int64(), 1);
  EXPECT_EQ(parsed.at("repair_pending").as_int64(), 0);
  EXPECT_EQ(parsed.at("nodes").as_array().size(), 3U);
}

TEST(Status, without_a_leader_the_json_says_null) {
  ClusterReport report = three_nodes();
  report.leader.reset();
  const auto parsed = boost::json::parse(status_json(report, judge(report))).as_object();
  EXPECT_TRUE(parsed.at("leader").is_null());
}

TEST(Status, the_json_reports_redundancy) {
  const ClusterReport report = three_nodes();
  const auto parsed = boost::json::parse(status_json(report, judge(report))).as_object();
  EXPECT_EQ(parsed.at("rs").as_string(), "2+1");
  EXPECT_EQ(parsed.at("drive_failures_left").as_int64(), 1);
  EXPECT_EQ(std::string{parsed.at("may_fail").as_string()}, judge(report).may_fail.phrase);
}

TEST(Status, the_json_reports_problems_of_nodes_drives_and_tasks) {
  ClusterReport report = three_nodes();
  report.nodes[1].clock_ahead = -3h;
  report.clones[NodeId{2}] = "web3";
  shard::DriveInfo& drive = report.nodes[1].drives.emplace_back();
  drive.place = "/mnt/b";
  drive.state = shard::DriveState::failed;
  drive.problem = "8 errors";
  cluster::NodeReport& spare = report.nodes.emplace_back();
  spare.is_voter = spare.may_hold_data = false;
  report.tasks.push_back({"backup", 10s, true, "timed out"});
  const std::string text = status_json(report, judge(report));
  for (const char* part :
       {R"("clock_ahead_ms":-10800000)", R"("clone":"web3")",
        R"("place":"/mnt/b","state":"failed")", R"("problem":"8 errors")", R"("unused":true)",
        R"({"name":"backup","interval_ms":10000,"enabled":true,"last_error":"timed out"})"})
    EXPECT_THAT(text, ::testing::HasSubstr(part));
}

TEST(Status, every_reason_and_warning_is_a_problem_and_critical_ones_come_first) {
  ClusterReport report = three_nodes();
  shard::DriveInfo& drive = report.nodes[0].drives.emplace_back();
  drive.place = "/mnt/it's b";
  drive.state = shard::DriveState::failed;
  report.state.reset();
  const api::Status status = status_body(report, judge(report));
  ASSERT_EQ(status.problems.size(), status.reasons.size() + status.warnings.size());
  EXPECT_EQ(status.problems.at(0).code, "no_quorum");
  EXPECT_EQ(status.problems.at(0).severity, "critical");
}

TEST(Status, commands_quote_the_path_of_a_drive) {
  ClusterReport report = three_nodes();
  shard::DriveInfo& drive = report.nodes[0].drives.emplace_back();
  drive.place = "/mnt/it's b";
  drive.state = shard::DriveState::failed;
  EXPECT_EQ(status_body(report, judge(report)).problems.at(0).command,
            R"(predastore drive replace '/mnt/it'\''s b' --node n1)");
}

TEST(Status, usable_capacity_excludes_parity_reserved_space_and_nodes_that_are_down) {
  ClusterReport report = three_nodes();
  report.rs = {1, 1};
  report.full_share = 0.75;
  for (cluster::NodeReport& node : report.nodes) {
    node.capacity_bytes = 1000U << 20;
    node.used_bytes = 250U << 20;
    node.drives.resize(1);
    node.drives[0].status.capacity_bytes = node.capacity_bytes;
    node.drives[0].status.used_bytes = node.used_bytes;
  }
  report.nodes[2].is_up = false;
  const api::Capacity capacity = status_body(report, judge(report)).capacity;
  EXPECT_EQ(capacity.raw_bytes, 2000U << 20);
  EXPECT_EQ(capacity.usable_bytes, 750U << 20);
  EXPECT_EQ(capacity.usable_free_bytes, 500U << 20);
}

TEST(Status, drives_on_one_file_system_count_once_in_capacity_and_fault_tolerance) {
  ClusterReport report = three_nodes();
  report.nodes.resize(1);
  report.shards_on_one_node = 3;
  report.nodes[0].capacity_bytes = 3000;
  report.nodes[0].drives.resize(3);
  std::uint64_t file_system = 0;
  for (shard::DriveInfo& drive : report.nodes[0].drives) {
    drive.status.capacity_bytes = 1000;
    drive.status.used_bytes = 100;
    drive.status.file_system = ++file_system;
  }
  const api::Status separate = status_body(report, judge(report));
  EXPECT_EQ(separate.capacity.raw_bytes, 3000U);
  EXPECT_EQ(separate.file_system_failures_left, std::nullopt);
  EXPECT_THAT(separate.may_fail, ::testing::StartsWith("any 1 drive"));
  ClusterReport partitioned = report;
  for (shard::DriveInfo& drive : partitioned.nodes[0].drives) drive.status.disk = 9;
  const api::Status partitions = status_body(partitioned, judge(partitioned));
  EXPECT_EQ(partitions.capacity.raw_bytes, 3000U);
  EXPECT_EQ(partitions.file_system_failures_left, 0U);
  EXPECT_THAT(partitions.warnings, ::testing::Contains(::testing::HasSubstr("share one disk")));
  for (shard::DriveInfo& drive : report.nodes[0].drives) drive.status.file_system = 1;
  const api::Status shared = status_body(report, judge(report));
  EXPECT_EQ(shared.capacity.raw_bytes, 1200U);
  EXPECT_EQ(shared.file_system_failures_left, 0U);
  EXPECT_THAT(shared.may_fail, ::testing::StartsWith("nothing: the drives of node n1 share"));
}

TEST(Status, two_partitioned_disks_give_the_metadata_no_quorum_without_one) {
  ClusterReport report = three_nodes();
  report.nodes.resize(1);
  report.nodes[0].is_self = true;
  report.rs = RsConfig{2, 2};
  report.shards_on_one_node = 4;
  report.copies.drives_to_spare = 1;
  for (const std::uint64_t disk : {1U, 1U, 2U, 2U})
    report.nodes[0].drives.emplace_back().status.disk = disk;
  EXPECT_EQ(status_body(report, judge(report)).file_system_failures_left, 0U);
}

api::Problem problem_with_code(const ClusterReport& report, const std::string& code) {
  const api::Status status = status_body(report, judge(report));
  const auto found = std::ranges::find(status.problems, code, &api::Problem::code);
  return found == status.problems.end() ? api::Problem{} : *found;
}

TEST(Status, a_replacement_is_advised_only_with_a_quorum) {
  ClusterReport report = three_nodes();
  report.nodes[2].is_up = false;
  EXPECT_EQ(problem_with_code(report, "node_down").command, "systemctl start predastore");
  EXPECT_THAT(problem_with_code(report, "node_down").next_step, ::testing::HasSubstr("replace n3"));
  report.state.reset();
  EXPECT_THAT(problem_with_code(report, "node_down").next_step,
              ::testing::Not(::testing::HasSubstr("replace")));
}

// After the outage of an enclosure, its disks may have the only copy of the data.
TEST(Status, the_advice_for_a_failed_drive_puts_a_restart_before_an_empty_disk) {
  for (const bool is_lost : {false, true}) {
    ClusterReport report = three_nodes();
    shard::DriveInfo& drive = report.nodes[0].drives.emplace_back();
    drive.state = shard::DriveState::failed;
    drive.is_given_up = is_lost;
    report.nodes[0].drives.emplace_back().state = shard::DriveState::ok;
    EXPECT_THAT(problem_with_code(report, is_lost ? "drive_lost" : "drive_failed").next_step,
                ::testing::ContainsRegex("restart the node.*empty"));
  }
}

TEST(Status, only_predastore_gets_the_relative_path_of_a_drive) {
  ClusterReport report = three_nodes();
  shard::DriveInfo& drive = report.nodes[0].drives.emplace_back();
  drive.place = "drives/1";
  drive.state = shard::DriveState::failed;
  report.nodes[0].drives.emplace_back().state = shard::DriveState::ok;
  const api::Problem problem = problem_with_code(report, "drive_failed");
  EXPECT_THAT(problem.next_step, ::testing::HasSubstr("`chown predastore: DRIVE_PATH`"));
  EXPECT_EQ(problem.command, "predastore drive replace drives/1 --node n1");
}

TEST(Status, the_failed_disk_of_a_data_directory_gets_no_command_that_stops_another_node) {
  ClusterReport report = three_nodes();
  shard::DriveInfo& drive = report.nodes[2].drives.emplace_back();
  drive.place = "drives/0";
  drive.state = shard::DriveState::failed;
  drive.has_data_directory = true;
  report.nodes[2].drives.emplace_back().state = shard::DriveState::ok;
  const api::Problem problem = problem_with_code(report, "drive_failed");
  EXPECT_EQ(problem.command, std::nullopt);
  EXPECT_THAT(problem.next_step, ::testing::ContainsRegex("restart node n3.*machine of n3.*empty"));
}

TEST(Status, drives_that_a_rebuild_has_filled_lead_to_the_dead_node) {
  ClusterReport report = three_nodes();
  report.nodes[0].drives.emplace_back().state = shard::DriveState::near_full;
  report.nodes[2].is_up = false;
  report.repair_settings.emplace().outages.nodes[report.nodes[2].id].has_started = true;
  EXPECT_THAT(problem_with_code(report, "drive_near_full").next_step,
              ::testing::HasSubstr("node replace n3"));
  report.nodes[2].pools = std::set{Pool::parse("hdd").value()};
  EXPECT_THAT(problem_with_code(report, "drive_near_full").next_step,
              ::testing::StartsWith("If other files fill"));
}

TEST(Status, chunks_that_wait_for_a_paused_repair_lead_to_its_resumption) {
  ClusterReport report = three_nodes();
  report.state->repair_pending = 5;
  report.state->is_heal_paused = true;
  EXPECT_EQ(problem_with_code(report, "repair_pending").command, "predastore heal resume");
}

// The codes, with a dash before those of consequences.
std::string outline(const ClusterReport& report) {
  std::string text;
  for (const api::Problem& problem : status_body(report, judge(report)).problems)
    text += (problem.consequence ? " -" : " ") + problem.code;
  return text;
}

TEST(Causes, a_stopped_node_is_one_problem_with_one_step) {
  ClusterReport report = three_nodes();
  report.nodes[2].is_up = false;
  repair::Outage& outage = report.repair_settings.emplace().outages.nodes[report.nodes[2].id];
  outage.state = repair::OutageState::too_few_nodes;
  report.state->repair_pending = report.state->conversion_pending = 3;
  EXPECT_EQ(outline(report), " node_down -repair_pending -node_rebuild -conversion_pending");
  EXPECT_EQ(problem_with_code(report, "repair_pending").command, "systemctl start predastore");
  outage.state = repair::OutageState::rebuilding;
  report.state->is_heal_paused = true;
  EXPECT_EQ(outline(report), " node_down -conversion_pending repair_pending node_rebuild");
  EXPECT_EQ(problem_with_code(report, "node_rebuild").command, "predastore heal resume");
}

TEST(Causes, a_running_spare_replaces_a_lost_node) {
  ClusterReport report = three_nodes();
  report.nodes[2].is_up = false;
  EXPECT_THAT(problem_with_code(report, "node_down").next_step, ::testing::HasSubstr("node join"));
  cluster::NodeReport& spare = report.nodes.emplace_back();
  spare.is_up = spare.is_drive_good = true;
  spare.is_voter = spare.may_hold_data = false;
  EXPECT_THAT(problem_with_code(report, "node_down").next_step, ::testing::EndsWith("spare node."));
}

TEST(Causes, a_lost_drive_precedes_its_more_severe_consequences) {
  ClusterReport report = three_nodes();
  report.nodes.resize(1);
  report.shards_on_one_node = 3;
  report.copies.wanted = 2;
  report.state->repair_pending = 3;
  report.nodes[0].drives.resize(3);
  shard::DriveInfo& drive = report.nodes[0].drives[1];
  drive.place = "/mnt/b";
  drive.state = shard::DriveState::failed;
  drive.is_given_up = true;
  EXPECT_EQ(outline(report), " drive_lost -metadata_copies -repair_pending");
}

TEST(Causes, without_a_quorum_no_step_waits_for_a_rebuild) {
  ClusterReport report = three_nodes();
  report.nodes.pop_back();
  report.state.reset();
  for (cluster::NodeReport& node : report.nodes) {
    node.drives.emplace_back().is_unreconciled = true;
    node.is_drive_good = false;
  }
  EXPECT_EQ(outline(report), " no_quorum -data_unavailable -drive_rebuilding -drive_rebuilding");
  EXPECT_EQ(problem_with_code(report, "drive_rebuilding").command, "predastore recover");
}

TEST(Causes, a_full_cluster_names_the_node_that_needs_a_drive) {
  ClusterReport report = three_nodes();
  for (cluster::NodeReport& node : report.nodes) node.drives.emplace_back().place = "/mnt/a";
  report.nodes[1].drives[0].state = shard::DriveState::full;
  EXPECT_EQ(outline(report), " no_space -drive_full");
  EXPECT_EQ(problem_with_code(report, "no_space").resource, "cluster");
  EXPECT_EQ(problem_with_code(report, "no_space").command,
            "predastore drive add NEW_PATH --node n2");
}

TEST(Causes, a_running_node_that_is_too_old_needs_an_upgrade_and_no_start) {
  ClusterReport report = three_nodes();
  report.nodes[2].is_up = false;
  report.upgrade.refused = {"n3"};
  EXPECT_EQ(outline(report), " node_outdated -node_down");
}

TEST(Status, a_pool_on_one_disk_has_a_figure_for_disks) {
  ClusterReport report = three_nodes();
  const Pool hdd = Pool::parse("hdd").value();
  add_drives(report, Pool{}, {100, 100, 100});
  add_drives(report, hdd, {400});
  report.nodes[0].drives.back().status.disk = 7;
  report.nodes[0].drives.resize(4, report.nodes[0].drives.back());
  report.state->pools.rings[0].algorithm_version = ring::kByDriveVersion;
  report.state->pools.rings[0].slots[0].drives = 3;
  report.selections.insert({hdd, {2, 1}});
  const api::PoolStatus pool = status_body(report, judge(report)).pools.value().at(1);
  EXPECT_EQ(pool.drive_failures_left, 1U);
  EXPECT_EQ(pool.file_system_failures_left, 0U);
  const api::Tolerance left = pool.tolerance.value();
  EXPECT_EQ(left.summary, std::nullopt);
  EXPECT_EQ(left.reason, "the drives of node n1 share a disk");
  EXPECT_EQ(left.drive.except.at(0).drive, "/mnt/default");
}

}  // namespace

}  // namespace predastore::admin
