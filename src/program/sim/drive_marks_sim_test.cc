// Rule 10 under rollbacks of every drive at random points, and its violation when a step of
// docs/internals/drive_marks.md is removed.
#include <limits>

#include "meta/commands.pb.h"
#include "sim/testing/marks_cluster.h"
#include "sim/testing/seeds.h"

namespace predastore::sim {
namespace {

using MarkedDrive = MarksCluster::Drive;
constexpr MarkedDrive kRolledDrive{1, 0};
constexpr std::uint64_t kEndlessRun = std::numeric_limits<std::uint64_t>::max();

// ---- Removed steps

void lower_receipts(meta::pb::Layout& layout) {
  for (meta::pb::Place& place : *layout.mutable_places()) place.set_sequence(1);
}

void without_upload_marks(meta::pb::Command& command) {
  if (!command.has_put_object()) return;
  for (auto& layout : *command.mutable_put_object()->mutable_layouts()) lower_receipts(layout);
}

void without_repair_marks(meta::pb::Command& command) {
  if (command.has_swap_layout()) lower_receipts(*command.mutable_swap_layout()->mutable_layout());
  if (!command.has_swap_layouts()) return;
  for (auto& swap : *command.mutable_swap_layouts()->mutable_swaps())
    lower_receipts(*swap.mutable_layout());
}

void without_move_marks(meta::pb::Command& command) {
  if (command.has_raise_drive_mark()) command.mutable_raise_drive_mark()->set_sequence(1);
}

void without_run_ends(meta::pb::Command& command) {
  if (!command.has_open_drives()) return;
  for (meta::pb::ListedRun& run : *command.mutable_open_drives()->mutable_runs()) {
    if (run.has_ended()) run.set_sequence(kEndlessRun);
  }
}

void without_heartbeats(meta::pb::Command& command) {
  if (command.open_drives().is_heartbeat()) command.mutable_open_drives()->clear_revision();
}

// The drives claim to continue every earlier run, so only sequences are compared.
MarksCluster::Rewrite without_run_ids() {
  return [seen = std::make_shared<std::set<std::uint64_t>>()](meta::pb::Command& command) {
    if (command.open_drives().runs().empty() ||
        command.open_drives().node() != kRolledDrive.machine + 1)
      return;
    std::set<std::uint64_t> unlisted = *seen;
    for (const meta::pb::ListedRun& run : command.open_drives().runs()) {
      seen->insert(run.run());
      unlisted.erase(run.run());
    }
    meta::pb::ListedRun claimed = *command.open_drives().runs().rbegin();
    claimed.set_has_ended(true);
    for (const std::uint64_t run : unlisted) {
      claimed.set_run(run);
      *command.mutable_open_drives()->add_runs() = claimed;
    }
  };
}

// ---- Scenarios. Each returns the number of unnoticed losses.

std::size_t lose_an_upload(MarksCluster& cluster) {
  cluster.create(3);
  const auto saved = cluster.snapshot(kRolledDrive);
  cluster.put(1);
  cluster.roll_back(kRolledDrive, saved);
  return cluster.count_unnoticed(1);
}

std::size_t commit_after_the_rollback(MarksCluster& cluster) {
  cluster.create(3);
  const auto saved = cluster.snapshot(kRolledDrive);
  cluster.begin_put(0, 8s);
  cluster.pass(500ms);
  cluster.roll_back(kRolledDrive, saved);
  cluster.wait_for_uploads();
  EXPECT_EQ(cluster.full_checks(1), 0U);
  return cluster.count_unnoticed(1);
}

std::size_t lose_repairs(MarksCluster& cluster) {
  cluster.create(3);
  const auto pause_healing = [&cluster](bool is_paused) {
    meta::ClusterOptions options;
    options.is_heal_paused = is_paused;
    EXPECT_TRUE(
        cluster.run(0, cluster.node(0).meta().set_cluster_options(options, cluster.soon())));
    cluster.pass(2s);
  };
  auto saved = cluster.snapshot(kRolledDrive);
  cluster.put(3);
  pause_healing(true);
  cluster.roll_back(kRolledDrive, saved);
  EXPECT_EQ(cluster.count_unnoticed(1), 0U);
  saved = cluster.snapshot(kRolledDrive);
  pause_healing(false);
  cluster.wait_for_repairs();
  cluster.roll_back(kRolledDrive, saved);
  return cluster.count_unnoticed(1);
}

void drain_second_drive(MarksCluster& cluster) {
  shard::DriveSet& drives = cluster.node(1).drives();
  std::vector<shard::DrivePart> parts;
  for (const shard::DriveInfo& drive : drives.drives())
    parts.push_back({{drive.directory, drive.place}, 0, !parts.empty()});
  EXPECT_TRUE(cluster.run(1, drives.change_to(parts, {})));
  cluster.wait_for("the drain", [&] { return drives.drives().back().status.live_bytes == 0; });
}

std::size_t lose_moved_shards(MarksCluster& cluster) {
  cluster.tunables.drive_count = 2;
  cluster.create(3);
  const auto saved = cluster.snapshot(kRolledDrive);
  drain_second_drive(cluster);
  cluster.roll_back(kRolledDrive, saved);
  return cluster.count_unnoticed(1);
}

// Each opening skips sequences, so the abandoned branch is ahead of every mark.
std::size_t return_to_another_branch(MarksCluster& cluster) {
  cluster.create(3);
  const auto put_after_return_to = [&cluster](const MarksCluster::Snapshot& saved) {
    cluster.roll_back(kRolledDrive, saved);
    EXPECT_EQ(cluster.count_unnoticed(1), 0U);
    cluster.pass(8s);
    cluster.put(1);
    cluster.wait_for_repairs();
    return cluster.snapshot(kRolledDrive);
  };
  const auto fork = cluster.snapshot(kRolledDrive);
  const auto branch = put_after_return_to(put_after_return_to(fork));
  put_after_return_to(fork);
  cluster.roll_back(kRolledDrive, branch);
  return cluster.count_unnoticed(1);
}

// What a snapshot of machine 1 with its memory holds. After revert(), the node lacks the newer
// shards. Its run continues beyond the mark, and its clock does not jump.
class MachineSnapshot {
 public:
  explicit MachineSnapshot(MarksCluster& cluster)
      : cluster_(cluster),
        path_(cluster.node(1).config().data_dir + "/shards.checked"),
        shards_(inventory()),
        file_(cluster.run(1, read_file(cluster.files(1), path_, 8))),
        memory_(cluster.node(1).care().exact_marks()) {}

  void revert() {
    std::vector<shard::ShardRemoval> lost;
    for (const shard::ShardInfo& info : inventory()) {
      if (std::ranges::count(shards_, info.key, &shard::ShardInfo::key) == 0)
        lost.push_back({info.key, info.stamp.generation, info.stamp.write_id, info.pool});
    }
    EXPECT_FALSE(lost.empty());
    EXPECT_TRUE(cluster_.run(1, cluster_.node(1).drives().remove(lost, cluster_.soon())));
    if (file_) {
      EXPECT_TRUE(cluster_.run(1, write_file_durably(cluster_.files(1), path_, *file_)));
    }
    repair::ExactMarks& memory = cluster_.node(1).care().exact_marks();
    std::destroy_at(&memory);
    std::construct_at(&memory, memory_);
  }

 private:
  std::vector<shard::ShardInfo> inventory() {
    return cluster_.run(1, cluster_.node(1).drives().inventory(std::nullopt, 1000)).value();
  }

  MarksCluster& cluster_;
  std::string path_;
  std::vector<shard::ShardInfo> shards_;
  Result<Buffer> file_;
  repair::ExactMarks memory_;
};

std::size_t revert_with_memory(MarksCluster& cluster) {
  cluster.create(3);
  cluster.pass(5s);
  MachineSnapshot saved{cluster};
  const std::uint64_t checks = cluster.full_checks(1);
  cluster.put(3);
  cluster.pass(5s);
  EXPECT_EQ(cluster.full_checks(1), checks);
  saved.revert();
  cluster.pass(5s);
  return cluster.count_unnoticed(1);
}

struct Revert {
  bool is_recent = false;  // the metadata has had no report of the node since the snapshot
  bool restarts = false;
};

void expect_new_shard_check_needed(Revert revert) {
  for (const bool checks : {true, false}) {
    bool drops_reports = false;
    MarksCluster cluster{1, [&drops_reports](meta::pb::Command& command) {
                           if (!drops_reports) return;
                           without_heartbeats(command);
                           if (command.has_confirm_shards())
                             command.mutable_confirm_shards()->clear_count();
                         }};
    cluster.tunables.checks_new_shards = checks;
    cluster.create(3);
    cluster.pass(5s);
    MachineSnapshot saved{cluster};
    drops_reports = revert.is_recent;
    cluster.put(3);
    cluster.pass(5s);
    saved.revert();
    drops_reports = false;
    if (revert.restarts) {
      cluster.kill(1);
      cluster.start(1);
    } else {
      cluster.put(3);
      cluster.pass(5s);
    }
    EXPECT_EQ(cluster.count_unnoticed(1) == 0, checks);
  }
}

// Kills a node amid uploads, and returns one drive to a snapshot from any earlier moment or branch.
std::size_t roll_back_at_random(MarksCluster& cluster, MarkedDrive drive, std::size_t gateway,
                                std::vector<MarksCluster::Snapshot>& saved) {
  SimRandom& random = cluster.random;
  const auto pass_up_to = [&](Duration time) { cluster.pass(random.between(Duration{}, time)); };
  cluster.delete_oldest();
  for (int step = 0; step < 4; ++step) {
    if (step == 0 || random.chance(0.5)) saved.push_back(cluster.snapshot(drive));
    cluster.begin_put(gateway, random.chance(0.3) ? random.between(1ms, 5s) : Duration{});
    pass_up_to(random.chance(0.5) ? 3ms : 40ms);
  }
  const std::size_t age = random.below(random.chance(0.7) ? 2 : saved.size());
  cluster.roll_back(drive, saved[saved.size() - 1 - age]);
  while (random.chance(0.4)) {  // interrupts the opening or the check
    pass_up_to(random.chance(0.5) ? 100ms : 2000ms);
    saved.push_back(cluster.snapshot(drive));
    cluster.kill(drive.machine);
    cluster.start(drive.machine);
  }
  std::size_t count = cluster.count_unnoticed(drive.machine);
  saved.push_back(cluster.snapshot(drive));
  cluster.wait_for_uploads();
  count += cluster.count_unnoticed(drive.machine);
  cluster.wait_for_repairs();
  return count;
}

std::size_t roll_back_every_drive(MarksCluster& cluster, std::size_t node_count) {
  cluster.tunables.drive_count = node_count == 1 ? 4 : 2;
  cluster.tunables.limits.garbage_epochs = 1;
  cluster.create(node_count);
  const std::size_t drive_count = node_count * cluster.tunables.drive_count;
  std::vector<std::vector<MarksCluster::Snapshot>> saved(drive_count, {nullptr});
  for (std::size_t round = 0; round < 2 * drive_count; ++round) {
    const MarkedDrive drive{round % node_count, round % drive_count / node_count};
    cluster.pass(6s);  // the gateways use the last victim again
    const std::size_t count = roll_back_at_random(cluster, drive, (drive.machine + 1) % node_count,
                                                  saved[round % drive_count]);
    if (count > 0) return count;
  }
  cluster.expect_all_readable();
  return 0;
}

void expect_step_needed(std::size_t (*scenario)(MarksCluster&), MarksCluster::Rewrite removal) {
  {
    MarksCluster complete{1, {}};
    EXPECT_EQ(scenario(complete), 0U);
  }
  MarksCluster broken{1, std::move(removal)};
  EXPECT_GT(scenario(broken), 0U);
}

TEST(DriveMarkSteps, an_upload_raises_the_mark) {
  expect_step_needed(lose_an_upload, without_upload_marks);
}

TEST(DriveMarkSteps, a_repair_raises_the_mark) {
  expect_step_needed(lose_repairs, without_repair_marks);
}

TEST(DriveMarkSteps, a_move_between_drives_raises_the_mark) {
  expect_step_needed(lose_moved_shards, without_move_marks);
}

TEST(DriveMarkSteps, the_end_of_a_run_reveals_a_late_shard) {
  expect_step_needed(commit_after_the_rollback, without_run_ends);
}

TEST(DriveMarkSteps, run_ids_reveal_another_branch) {
  expect_step_needed(return_to_another_branch, without_run_ids());
}

TEST(DriveMarkSteps, heartbeats_reveal_a_machine_that_was_reverted_with_its_memory) {
  expect_step_needed(revert_with_memory, without_heartbeats);
}

TEST(RevertedMachines, the_loss_of_the_last_seconds_is_found) {
  expect_new_shard_check_needed({.is_recent = true});
}

TEST(RevertedMachines, a_restart_does_not_hide_the_loss) {
  expect_new_shard_check_needed({.restarts = true});
  expect_new_shard_check_needed({.is_recent = true, .restarts = true});
}

TEST(DriveMarkSteps, random_rollbacks_reveal_a_removed_step) {
  MarksCluster cluster{1, without_upload_marks};
  EXPECT_GT(roll_back_every_drive(cluster, 3), 0U);
}

// ---- Late shards that apply cannot judge. The node's next read of its marks starts a check.

void expect_check_after_commit(MarksCluster& cluster) {
  EXPECT_EQ(cluster.count_unnoticed(1), 0U);
  const auto found = [&] { return cluster.node(1).care().status().reconcile.shards_missing_total; };
  const std::uint64_t found_before = found();
  cluster.wait_for_uploads();
  cluster.pass(8s);
  EXPECT_EQ(cluster.count_unnoticed(1), 0U);
  EXPECT_GT(found(), found_before);
}

TEST(LateShards, one_without_a_receipt_is_found) {
  MarksCluster cluster{1, [](meta::pb::Command& command) {
                         if (command.put_object().layouts_size() != 2) return;
                         auto& first = *command.mutable_put_object()->mutable_layouts(0);
                         for (meta::pb::Place& place : *first.mutable_places()) place.clear_run();
                       }};
  cluster.create(3);
  const auto saved = cluster.snapshot(kRolledDrive);
  cluster.begin_put(0, 8s);
  cluster.pass(500ms);
  cluster.roll_back(kRolledDrive, saved);
  expect_check_after_commit(cluster);
}

TEST(LateShards, one_of_a_run_that_was_never_recorded_is_found) {
  bool rejects_openings = false;
  MarksCluster cluster{1, [&rejects_openings](meta::pb::Command& command) {
                         if (rejects_openings && command.has_open_drives())
                           command.mutable_open_drives()->clear_revision();
                       }};
  cluster.create(3);
  const auto saved = cluster.snapshot(kRolledDrive);
  rejects_openings = true;
  cluster.roll_back(kRolledDrive, saved);
  cluster.pass(8s);
  cluster.begin_put(0, 8s);
  cluster.pass(500ms);
  cluster.roll_back(kRolledDrive, saved);
  rejects_openings = false;
  expect_check_after_commit(cluster);
}

TEST(LateShards, one_that_moved_to_a_rolled_back_drive_is_found) {
  MarksCluster cluster{1, {}};
  cluster.tunables.drive_count = 2;
  cluster.create(3);
  const auto saved = cluster.snapshot(kRolledDrive);
  for (int i = 0; i < 12; ++i) cluster.begin_put(0, 25s);
  cluster.pass(500ms);
  drain_second_drive(cluster);
  cluster.roll_back(kRolledDrive, saved);
  expect_check_after_commit(cluster);
}

TEST(FullChecks, a_rollback_is_reported_while_another_drive_is_offline) {
  MarksCluster cluster{1, {}};
  cluster.tunables.drive_count = 2;
  cluster.create(3);
  cluster.roll_back(kRolledDrive, nullptr);
  shard::DriveSet& drives = cluster.node(1).drives();
  drives.store(1)->take_out(make_error(ErrorCode::Io, "injected"));
  cluster.pass(shard::kSpaceInterval - 500ms);  // then the drive is opened again
  EXPECT_FALSE(drives.is_whole());
  EXPECT_EQ(cluster.node(1).care().status().drives_rolled_back, 1U);
  EXPECT_EQ(cluster.count_unnoticed(1), 0U);
}

TEST(FullChecks, a_node_without_a_replica_needs_none_until_its_clock_jumps) {
  MarksCluster cluster{1, {}};
  cluster.tunables.checks_new_shards = true;
  cluster.create(4);
  cluster.kill(3);
  cluster.start(3);
  for (int i = 0; i < 8; ++i) {
    cluster.begin_put(0);
    cluster.pass(1s);
  }
  EXPECT_EQ(cluster.count_unnoticed(3), 0U);
  EXPECT_EQ(cluster.full_checks(3), 0U);
  EXPECT_FALSE(cluster.node(3).state().is_initialised());
  cluster.step_clock(3);
  cluster.wait_for("a check", [&] { return cluster.full_checks(3) > 0; });
}

class DriveRollbacks : public ::testing::TestWithParam<std::uint64_t> {};

TEST_P(DriveRollbacks, a_verified_node_has_or_has_queued_every_shard) {
  for (const std::size_t node_count : {3U, 1U}) {
    MarksCluster cluster{GetParam(), {}};
    EXPECT_EQ(roll_back_every_drive(cluster, node_count), 0U) << node_count << " nodes";
  }
}

TEST_P(DriveRollbacks, a_crash_of_all_nodes_amid_uploads_causes_no_full_check) {
  MarksCluster cluster{GetParam(), {}};
  cluster.tunables.checks_new_shards = true;
  cluster.tunables.drive_count = 2;
  cluster.create(3);
  for (int round = 0; round < 3; ++round) {
    for (std::size_t i = 0; i < 6; ++i) {
      cluster.begin_put(i % 3);
      cluster.pass(cluster.random.between(Duration{}, 5ms));
    }
    for (std::size_t i = 0; i < 3; ++i) cluster.kill(i);
    for (std::size_t i = 0; i < 3; ++i) cluster.start(i);
    cluster.pass(8s);
    for (std::size_t i = 0; i < 3; ++i) {
      EXPECT_EQ(cluster.count_unnoticed(i), 0U);
      EXPECT_EQ(cluster.full_checks(i), 0U) << "round " << round << ", node " << i + 1;
    }
  }
  cluster.expect_all_readable();
}

INSTANTIATE_TEST_SUITE_P(Seeds, DriveRollbacks, ::testing::ValuesIn(seeds_to_run(6)));

}  // namespace
}  // namespace predastore::sim
