#include "cluster/health/offline_drives.h"

#include <gmock/gmock.h>

#include "cluster/testing/reports.h"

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
  EXPECT_THAT(judge(report).reasons,
              ::testing::Contains("1 chunk has too few intact shards while drives are offline"));
  report.waiting.clear();
  report.nodes[0].heal.progress.chunks_by_redundancy.front() = 1;
  EXPECT_FALSE(judge(report).is_readable);
  item.layout.pool = Pool::parse("hdd").value();
  EXPECT_FALSE(may_be_on_offline_drive(report, item.layout));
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
  EXPECT_THAT(judge(report).reasons, ::testing::Contains(::testing::HasSubstr("repair is paused")));
}

}  // namespace
}  // namespace predastore::cluster
