#include "cluster/health/repair_outlook.h"

#include <gtest/gtest.h>

#include "cluster/testing/reports.h"

namespace predastore::cluster {
namespace {

// Drives of 20 TB with RS(3,2).
ClusterReport full_cluster(std::uint64_t nodes, std::size_t drives) {
  ClusterReport report;
  report.state.emplace().feature_level = kBuildFeatureLevel;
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

TEST(RepairOutlook, small_shards_take_longer_to_rebuild) {
  ClusterReport report = full_cluster(32, 12);
  report.chunk_count = 32ULL * 12 * 20'000'000'000'000 / (5 << 20);  // shards of 1 MiB
  EXPECT_NEAR(rebuild_hours(report), 22, 1);                         // as simulated
  report.chunk_count *= 16;
  EXPECT_GT(rebuild_hours(report), 200);
}

bool fits_at(std::uint64_t percent, std::uint64_t nodes, std::size_t drives) {
  ClusterReport report = full_cluster(nodes, drives);
  report.stored_schemes = {RsConfig{2, 1}};
  report.shards_on_one_node = nodes == 1 ? 3 : 1;
  for (NodeReport& node : report.nodes) {
    for (shard::DriveInfo& drive : node.drives) {
      drive.status.capacity_bytes = 100'000'000'000;
      drive.status.used_bytes = drive.status.live_bytes = percent * 1'000'000'000;
    }
  }
  return does_drive_rebuild_fit(report);
}

TEST(RepairOutlook, the_room_of_a_drive_that_has_a_shard_of_most_chunks_does_not_count) {
  ClusterReport report = full_cluster(1, 4);
  report.stored_schemes = {RsConfig{2, 1}};
  report.shards_on_one_node = 3;
  constexpr std::uint64_t kGb = 1'000'000'000;
  for (std::size_t i = 0; i < 4; ++i) {
    shard::DriveStatus& status = report.nodes[0].drives[i].status;
    status.capacity_bytes = (i < 2 ? 16'000 : 4'000) * kGb;
    status.used_bytes = status.live_bytes = (i < 2 ? 6'000 : 3'400) * kGb;
  }
  EXPECT_FALSE(does_drive_rebuild_fit(report));
}

TEST(RepairOutlook, a_rebuild_fits_if_the_eligible_drives_stay_below_90_percent) {
  EXPECT_FALSE(fits_at(1, 3, 1));
  EXPECT_FALSE(fits_at(1, 1, 3));
  for (const auto [limit, nodes, drives] :
       {std::array<std::uint64_t, 3>{45, 3, 2}, {67, 3, 4}, {67, 1, 4}, {67, 4, 1}}) {
    EXPECT_TRUE(fits_at(limit - 1, nodes, drives)) << nodes << " x " << drives;
    EXPECT_FALSE(fits_at(limit + 1, nodes, drives)) << nodes << " x " << drives;
  }
}

// Nodes 1 to 5 vote.
ClusterReport running_cluster(std::uint64_t nodes, RsConfig rs) {
  ClusterReport report = full_cluster(nodes, 1);
  report.rs = rs;
  report.stored_schemes = {rs};
  for (NodeReport& node : report.nodes) {
    node.is_drive_good = true;
    node.is_voter = node.id.value() <= 5;
    report.state->ring.slots.emplace_back().node = node.id;
  }
  return report;
}

TEST(RepairOutlook, a_node_that_was_rebuilt_elsewhere_is_not_counted_as_a_failure) {
  ClusterReport report = running_cluster(6, {2, 1});
  report.nodes[5].is_up = false;
  repair::Outage& outage = report.repair_settings->outages.nodes[NodeId{6}];
  outage.state = repair::OutageState::rebuilt;
  EXPECT_EQ(judge(report).tolerances.node.count, 1);
  report.nodes[4].is_up = false;
  EXPECT_EQ(judge(report).state, State::degraded);
  EXPECT_EQ(judge(report).tolerances.node.count, 0);
  outage.state = repair::OutageState::incomplete;
  EXPECT_EQ(judge(report).state, State::unavailable);
}

TEST(RepairOutlook, a_voter_without_shards_is_missed_only_as_a_voter) {
  ClusterReport report = running_cluster(6, {2, 1});
  report.nodes[4].is_up = report.nodes[4].may_hold_data = false;
  report.nodes[5].is_up = false;
  EXPECT_EQ(judge(report).state, State::degraded);
}

TEST(RepairOutlook, a_large_cluster_is_advised_to_migrate_chunks_with_one_parity_shard) {
  ClusterReport report = running_cluster(6, {3, 2});
  EXPECT_FALSE(migration_advice(report));
  report.stored_schemes.insert({2, 1});
  const std::string advice = migration_advice(report).value();
  EXPECT_NE(advice.find("some objects use 2+1"), std::string::npos);
  EXPECT_NE(advice.find("--rs 3+2"), std::string::npos);
  EXPECT_FALSE(migration_advice(running_cluster(6, {2, 1})));  // the operator's choice
  report.state->ring.slots.pop_back();
  EXPECT_FALSE(migration_advice(report));
}

TEST(RepairOutlook, status_says_when_a_node_that_is_down_is_rebuilt) {
  ClusterReport report = full_cluster(6, 1);
  report.repair_settings->outages.nodes[NodeId{2}].down_seconds = 600;
  EXPECT_TRUE(judge(report).warnings().empty());  // it has returned, and the record is obsolete
  report.nodes[1].is_up = false;
  EXPECT_NE(problem_with(judge(report), "node_rebuild")
                .text.find("n2 will be rebuilt on other nodes in 50 min"),
            std::string::npos);
}

}  // namespace
}  // namespace predastore::cluster
