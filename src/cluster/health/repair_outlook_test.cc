#include "cluster/health/repair_outlook.h"

#include <gtest/gtest.h>

namespace predastore::cluster {
namespace {

// Drives of 20 TB with RS(3,2).
ClusterReport full_cluster(std::uint64_t nodes, std::size_t drives) {
  ClusterReport report;
  report.state.emplace().feature_level = feature::kDistributedRepair;
  report.repair_settings = repair::RepairSettings{};
  report.stored_schemes.insert(RsConfig{3, 2});
  for (std::uint64_t id = 1; id <= nodes; ++id) {
    NodeReport& node = report.nodes.emplace_back();
    node.id = NodeId{id};
    node.name = "n" + std::to_string(id);
    node.is_up = true;
    node.drives.resize(drives);
    for (shard::DriveInfo& drive : node.drives) drive.status.live_bytes = 20'000'000'000'000;
  }
  return report;
}

double rebuild_hours(const ClusterReport& report) {
  return drive_rebuild_seconds(report).value() / 3600;
}

TEST(RepairOutlook, the_rebuild_time_follows_the_narrowest_budget) {
  ClusterReport report = full_cluster(32, 12);
  EXPECT_NEAR(rebuild_hours(report), 12.6, 0.1);               // writes to 11 drives
  EXPECT_NEAR(rebuild_hours(full_cluster(5, 12)), 21.7, 0.1);  // reads from 48
  report.repair_settings->heal_bytes_per_second = 100'000'000;
  EXPECT_NEAR(rebuild_hours(report), 166.7, 0.1);
  report.stored_schemes.clear();
  EXPECT_FALSE(drive_rebuild_seconds(report));
}

TEST(RepairOutlook, status_says_when_a_node_that_is_down_is_rebuilt) {
  ClusterReport report = full_cluster(6, 1);
  report.repair_settings->outages.nodes[NodeId{2}].down_seconds = 600;
  Verdict verdict;
  explain_outages(report, verdict);
  EXPECT_TRUE(verdict.warnings.empty());  // it has returned, and the record is obsolete
  report.nodes[1].is_up = false;
  explain_outages(report, verdict);
  ASSERT_EQ(verdict.warnings.size(), 1U);
  EXPECT_NE(verdict.warnings[0].find("n2 will be rebuilt on other nodes in 50 min"),
            std::string::npos);
}

}  // namespace
}  // namespace predastore::cluster
