#include "admin/status.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <boost/json.hpp>

#include "cluster/testing/reports.h"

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
  EXPECT_EQ(std::string{parsed.at("may_fail").as_string()}, judge(report).may_fail);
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

}  // namespace

}  // namespace predastore::admin
