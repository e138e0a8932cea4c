#include "cluster/health/data_loss.h"

#include <gmock/gmock.h>

#include "cluster/testing/reports.h"
#include "shard/drives/replaced_drive.h"

namespace predastore::cluster {
namespace {

// The layout names no drives, and the nodes count as good after they have given up a drive.
TEST(OfflineDrives, their_chunks_are_unavailable_in_every_part_of_the_queue) {
  ClusterReport report = three_nodes();
  meta::RepairItem item;
  for (NodeReport& node : report.nodes) {
    item.layout.places.push_back({node.id, WriteId{1}, false, true});
    node.drives.resize(2);
    node.drives[1].state = shard::DriveState::failed;
    node.drives[1].is_given_up = true;
  }
  item.damaged = {ShardRole{0}};
  report.waiting = {item};
  report.state->repair_pending = 1;
  EXPECT_TRUE(judge(report).is_readable);
  report.waiting[0].damaged.push_back(ShardRole{1});
  EXPECT_FALSE(judge(report).is_readable);
  EXPECT_THAT(judge(report).reasons(),
              ::testing::Contains("1 chunk has too few intact shards while drives are offline"));
  report.waiting.clear();
  report.nodes[0].heal.progress.chunks_by_redundancy.front() = 1;
  EXPECT_FALSE(judge(report).is_readable);
  report.waiting = {item};
  report.waiting[0].damaged.push_back(ShardRole{1});
  report.waiting[0].layout.pool = Pool::parse("hdd").value();
  EXPECT_EQ(problem_with(judge(report), "data_unavailable").text,
            "1 chunk may have too few intact shards")
      << "the offline drives are in another pool";
}

TEST(OfflineDrives, the_advice_for_a_needed_data_disk_includes_a_metadata_backup) {
  ClusterReport report = three_nodes();
  meta::RepairItem item;
  for (const NodeReport& node : report.nodes)
    item.layout.places.push_back({node.id, WriteId{1}, false, true});
  item.damaged = {ShardRole{0}, ShardRole{1}};
  report.waiting = {item};
  report.state->repair_pending = 1;
  report.nodes[0].drives.resize(2);
  report.nodes[0].drives[1].state = shard::DriveState::failed;
  report.nodes[0].drives[1].has_data_directory = true;
  const Verdict verdict = judge(report);
  ASSERT_FALSE(verdict.is_readable);
  EXPECT_THAT(problem_with(verdict, "drive_failed").advice->next_step,
              ::testing::ContainsRegex("meta backup FILE.*Only if the disk is destroyed"));
}

TEST(PausedRepair, data_with_too_many_reported_shards_is_not_called_readable) {
  ClusterReport report = three_nodes();
  meta::RepairItem& item = report.waiting.emplace_back();
  for (const NodeReport& node : report.nodes)
    item.layout.places.push_back({node.id, WriteId{1}, false, true});
  item.damaged = {ShardRole{0}};
  report.state->repair_pending = 1;
  report.state->is_heal_paused = true;
  EXPECT_TRUE(judge(report).is_readable);
  item.damaged.push_back(ShardRole{1});
  EXPECT_FALSE(judge(report).is_readable);
  EXPECT_THAT(judge(report).reasons(),
              ::testing::Contains(::testing::HasSubstr("repair is paused")));
  report.state->is_heal_paused = false;
  EXPECT_FALSE(judge(report).is_readable) << "repair has not read the chunk yet";
}

TEST(LossSteps, only_complete_evidence_advises_a_deletion) {
  std::vector<unsigned> deleting;
  for (unsigned bits = 0; bits < 32; ++bits) {
    const auto has = [bits](unsigned bit) { return (bits & bit) != 0; };
    const LossStep step = next_step({has(1), has(2), has(4), has(8), has(16)});
    EXPECT_EQ(step == LossStep::start_nodes, has(1)) << bits;
    EXPECT_EQ(step == LossStep::mount_drives, !has(1) && has(2)) << bits;
    for (const bool is_examined : {false, true}) {
      const std::string_view text = advice_for(step, is_examined).next_step;
      EXPECT_EQ(text.find("delete") != std::string_view::npos, step == LossStep::delete_objects);
    }
    if (step == LossStep::delete_objects) deleting.push_back(bits);
  }
  EXPECT_THAT(deleting, ::testing::ElementsAre(16U));
}

TEST(LossSteps, lost_objects_are_kept_while_a_drive_may_have_their_shards) {
  ClusterReport lost = three_nodes();
  repair::HealProgress& leader = lost.nodes[0].heal.progress;
  lost.state->repair_pending = leader.chunks_left = leader.chunks_unrepairable = 1;
  const auto advises_deletion = [](const ClusterReport& report) {
    return problem_with(judge(report), "data_damaged").advice ==
           &advice_for(LossStep::delete_objects, true);
  };
  EXPECT_TRUE(advises_deletion(lost));
  std::vector<ClusterReport> doubts(7, lost);
  doubts[0].nodes[0].heal.progress.chunks_unconfirmed = 1;
  doubts[1].nodes[1].drives.emplace_back().state = shard::DriveState::rebuilding;
  doubts[2].nodes[1].drives.emplace_back().is_unreconciled = true;
  doubts[3].nodes[1].drives.emplace_back().problem = shard::kReplacesDrive;
  doubts[4].nodes[1].is_up = false;
  doubts[5].state->is_heal_paused = true;
  doubts[6].state->repair_pending = 2;
  for (const ClusterReport& doubt : doubts) EXPECT_FALSE(advises_deletion(doubt));
}

}  // namespace
}  // namespace predastore::cluster
