// Failures that `status` permits, on drives that are 10 to 85 % full, while a client writes.
#include "cluster/health/repair_outlook.h"
#include "drives/drive_upkeep.h"
#include "meta/settings.h"
#include "model/rs_scheme.h"
#include "sim/drive_fullness.h"
#include "sim/testing/object_cluster.h"
#include "sim/testing/seeds.h"

namespace predastore::sim {
namespace {

struct FilledLayout {
  std::size_t nodes = 0;
  std::size_t drives = 0;  // of each node
  double fullness = 0;
};

std::vector<FilledLayout> filled_layouts() {
  // In these, a rebuild does not fit.
  std::vector<FilledLayout> layouts{{3, 2, 0.5}, {1, 4, 0.75}, {4, 1, 0.8}};
  for (const std::uint64_t seed : seeds_to_run(1)) {
    for (std::size_t nodes = 1; nodes <= 6; ++nodes) {
      for (std::size_t drives = 1; drives <= 4; ++drives)
        layouts.push_back({nodes, drives, draw_fullness(100 * seed + 10 * nodes + drives)});
    }
  }
  return layouts;
}

class DeadDisks : public ObjectCluster, public ::testing::WithParamInterface<FilledLayout> {
 protected:
  void SetUp() override {
    const auto [nodes, drives, fullness] = GetParam();
    tunables_.rs = automatic_rs(nodes == 1 ? drives : nodes);
    tunables_.drive_count = static_cast<std::uint32_t>(drives);
    tunables_.is_installed = true;
    tunables_.has_keyring = false;
    tunables_.sweep_interval = 20s;
    tunables_.limits.write_epochs = 20;
    drive_bytes_ = std::max<std::uint64_t>(6U << 20, (48U << 20) / (nodes * drives));
    start(nodes);
    resize_drives(*cluster_, drives, drive_bytes_);
    pass(10s);
    create_bucket("b", tunables_.rs);
    ASSERT_TRUE(run(meta::settings::kRebuildAfter.put(meta(), 10, soon())));
    while (share_of(shard_bytes_on_fullest_drive(*cluster_, drives)) < fullness && !HasFailure())
      write(300'000);
    await_health();
  }

  double share_of(std::uint64_t bytes) const {
    return static_cast<double>(bytes) / static_cast<double>(drive_bytes_);
  }
  double fullest_drive_before(std::size_t machine_end) {
    double most = 0;
    for (std::size_t machine = 0; machine < machine_end; ++machine) {
      for (std::size_t drive = 0; drive < GetParam().drives; ++drive)
        most = std::max(most, share_of(shard_bytes_on(cluster_->disk(machine), drive)));
    }
    return most;
  }
  void write(std::size_t bytes) {
    object_bytes_ = bytes;
    const Result<void> stored = put("b", std::to_string(stored_.size()));
    EXPECT_TRUE(stored) << stored.error().to_string() << "; the fullest drive is at "
                        << fullest_drive_before(cluster_->size());
  }
  void await_health() {
    const bool is_healthy = holds_within(5min, [this] {
      if (++polls_ % 16 == 0) write(3'000);
      return polls_ % 4 == 0 && verdict().state == cluster::State::healthy;
    });
    EXPECT_TRUE(is_healthy) << ::testing::PrintToString(verdict().reasons());
    EXPECT_EQ(count_unreadable(), 0U);
  }
  // Repair takes what it may. Then the client fills the machines before `damaged` further.
  void serve_degraded(std::size_t damaged, bool must_be_rebuilt) {
    for (int step = 0; step < 25 && !HasFailure(); ++step) {
      write(3'000);
      pass(4s);
    }
    if (must_be_rebuilt) EXPECT_EQ(state().repair_pending, 0U);
    // If the node has a choice, its concurrent writes may all select the same small drive.
    if (GetParam().nodes > 1 && GetParam().drives <= 2)
      EXPECT_LT(fullest_drive_before(cluster_->size()), 0.94);
    const double goal = std::min(0.8, GetParam().fullness + 0.15);
    while (fullest_drive_before(std::max<std::size_t>(damaged, 1)) < goal && !HasFailure())
      write(300'000);
    const cluster::Verdict degraded = verdict();
    EXPECT_TRUE(is_writable(degraded)) << ::testing::PrintToString(degraded.reasons());
    EXPECT_EQ(count_unreadable(), 0U);
  }
  // With a margin, because a shard is up to 5 % of these drives.
  bool is_rebuild_said_to_fit() {
    cluster::ClusterReport report = run(node(0).view().look(scheduler_.now() + 2s));
    for (cluster::NodeReport& each : report.nodes) {
      for (shard::DriveInfo& drive : each.drives) drive.status.live_bytes += drive_bytes_ / 5;
    }
    return cluster::does_drive_rebuild_fit(report);
  }

  // The last `count` machines lose one each.
  void lose_and_replace_drives(std::size_t count) {
    const auto [nodes, drives, fullness] = GetParam();
    const bool must_be_rebuilt = count == 1 && is_rebuild_said_to_fit();
    std::vector<std::pair<std::size_t, std::string>> dead;
    for (std::size_t i = 1; i <= count; ++i) {
      const auto& [machine, directory] =
          dead.emplace_back(nodes - i, NodeProgram::drive_directory(drives - 1));
      cluster_->disk(machine).faults.failing_prefix = directory + "/";
    }
    EXPECT_EQ(count_unreadable(), 0U);  // the reads find the fault
    serve_degraded(dead.back().first, must_be_rebuilt);
    for (const auto& [machine, directory] : dead) {
      cluster_->disk(machine).faults.failing_prefix.clear();
      cluster_->disk(machine).wipe(directory);
      node::Node& owner = node(machine);
      const auto replaced = run_on(
          machine, owner.drives().change_to(drives::drive_parts_of(owner.config()), directory));
      ASSERT_TRUE(replaced) << replaced.error().to_string();
    }
    await_health();
  }
  void lose_and_replace_nodes(std::size_t count) {
    const std::size_t first = cluster_->size() - count;
    for (std::size_t i = first; i < cluster_->size(); ++i) cluster_->kill(i, Cluster::Death::power);
    serve_degraded(first, false);
    for (std::size_t i = first; i < cluster_->size(); ++i) {
      cluster_->disk(i).wipe(NodeProgram::kDataDirectory);
      cluster_->start(i);
    }
    await_health();
  }

  std::uint64_t drive_bytes_ = 0;
  std::size_t polls_ = 0;
};

INSTANTIATE_TEST_SUITE_P(Filled, DeadDisks, ::testing::ValuesIn(filled_layouts()),
                         [](const auto& each) {
                           return fmt::format("{}_{}_nodes_{}_drives_{:.0f}_percent", each.index,
                                              each.param.nodes, each.param.drives,
                                              100 * each.param.fullness);
                         });

TEST_P(DeadDisks, uploads_continue_and_a_replacement_restores_health) {
  const cluster::Verdict permitted = verdict();
  const auto [nodes, drives, fullness] = GetParam();
  EXPECT_EQ(permitted.tolerances.drive.count > 0, nodes > 2 || drives > 1);
  EXPECT_EQ(permitted.tolerances.node.count, nodes < 3 ? 0 : tunables_.rs.parity_shards);
  if (permitted.tolerances.drive.count > 0) lose_and_replace_drives(1);
  if (permitted.tolerances.drive.count > 1 && nodes > 1 && !HasFailure())
    lose_and_replace_drives(static_cast<std::uint32_t>(permitted.tolerances.drive.count));
  if (permitted.tolerances.node.count > 0 && !HasFailure())
    lose_and_replace_nodes(static_cast<std::uint32_t>(permitted.tolerances.node.count));
}

}  // namespace
}  // namespace predastore::sim
