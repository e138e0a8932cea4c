#include "cluster/health/drive_checks.h"

#include <gmock/gmock.h>

#include "cluster/health/node_status.h"
#include "cluster/testing/reports.h"

namespace predastore::cluster {
namespace {

class DriveChecks : public ::testing::Test {
 protected:
  DriveChecks() {
    drive_.place = "d1";
    drive_.scrub.state = shard::ScrubState::idle;
  }
  // As another node sees the drive.
  std::set<std::string> codes() {
    NodeStatus sent;
    sent.drives = {drive_};
    report_.nodes[1].drives = decode_node_status(as_bytes(encode_node_status(sent))).value().drives;
    EXPECT_EQ(report_.nodes[1].drives.at(0).scrub, drive_.scrub);
    verdict_ = judge(report_);
    std::set<std::string> found;
    for (const Problem& problem : verdict_.problems) found.emplace(problem.code());
    return found;
  }

  shard::DriveInfo drive_;
  ClusterReport report_ = three_nodes();
  Verdict verdict_;
};

TEST_F(DriveChecks, a_requested_scrub_and_an_older_release_are_no_problem) {
  drive_.scrub = {.state = shard::ScrubState::priority, .last_damage_count = 5, .fault_count = 2};
  EXPECT_TRUE(codes().empty());
  drive_.scrub = {};
  EXPECT_TRUE(codes().empty());
}

TEST_F(DriveChecks, a_suspect_drive_is_a_reason_and_holds_back_only_other_nodes) {
  drive_.scrub = {.state = shard::ScrubState::priority,
                  .is_suspect = true,
                  .done_bytes = 1,
                  .total_bytes = 4,
                  .damage_count = 7};
  EXPECT_THAT(codes(), ::testing::ElementsAre("drive_suspect"));
  EXPECT_THAT(verdict_.reasons(), ::testing::ElementsAre(::testing::EndsWith("25 %")));
  EXPECT_THAT(describe_suspect_drives(report_, NodeId{1}), ::testing::HasSubstr("d1 of node n2"));
  EXPECT_EQ(describe_suspect_drives(report_, NodeId{2}), "");
}

TEST_F(DriveChecks, other_conditions_are_warnings) {
  drive_.is_slow = drive_.scrub.is_overdue = drive_.scrub.has_completed_pass = true;
  drive_.scrub.age_seconds = 3'000'000;
  drive_.scrub.fault_count = 3;
  EXPECT_THAT(codes(), ::testing::ElementsAre("drive_slow", "drive_unreliable", "scrub_overdue"));
  drive_.scrub.state = shard::ScrubState::failed;
  drive_.scrub.problem = "the index is damaged";
  EXPECT_TRUE(codes().contains("scrub_failed"));
  EXPECT_TRUE(verdict_.reasons().empty());
}

}  // namespace
}  // namespace predastore::cluster
