// Seeded simulation of a Raft replica with its copies on up to six drives, in virtual time. It
// checks:
//  - A node that starts has every acknowledged write.
//  - If status() says that N drives may fail when the power fails, the node starts without any N.
//  - A start that is rejected changes no file.
//  - When the faults end, the node reaches the redundancy that its drives allow.
// PREDASTORE_COPIES_SEEDS=FIRST..LAST selects the seeds.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <cstdlib>

#include "env/testing/seed_sample.h"
#include "raft/testing/one_node.h"

namespace predastore::raft {
namespace {

class CopiesSimulation {
 public:
  explicit CopiesSimulation(std::uint64_t seed) : random_(~seed), node_(seed) {
    node_.configured = std::string{"abcde"}.substr(0, 1 + random_.below(5));
    node_.wanted = 2 + random_.below(2);
    node_.retry_after = 3s;
    if (seed % 3 == 0) node_.slow = seed % 2 == 0 ? "def" : "bc";
    for (const char name : kNames) drives_.at(name).disk.clock = &node_.world.clock;
    end_faults();
  }

  void run() {
    start();
    for (int i = 0; i < 30 && !::testing::Test::HasFailure(); ++i) step();
    if (!::testing::Test::HasFailure()) converge();
  }
  const std::string& history() const { return history_; }
  int strikes() const { return strikes_; }

 private:
  static constexpr std::string_view kNames = "abcdef";

  void note(std::string_view event, char drive = ' ') {
    history_ += fmt::format("{} {} (drives {}, active {}, operation {})\n", event, drive,
                            node_.configured, node_.data_dir, drives_.operation_count);
  }
  char pick(std::string_view names) { return names[random_.below(names.size())]; }
  std::size_t spare() const { return node_.copies->status().drives_to_spare; }
  bool has_power() const { return drives_.operation_count <= drives_.crash_at; }

  void step() {
    const char name = pick(node_.configured);
    snapshots_[name].push_back(drives_.image_of(name));
    switch (random_.below(8)) {
      case 0: return converge();
      case 1: return change_drives();
      case 2: return fail_online();
      case 3: return start_with_missing_drives();
      case 4: return write();
      default: return crash_and_strike();
    }
  }

  void write() {
    for (std::uint64_t i = 1 + random_.below(6); i > 0 && has_power(); --i) {
      node_.propose(std::to_string(++node_.last_command) + std::string(random_.below(500), 'x'));
      if (random_.below(3) == 0)
        node_.world.run_for(std::chrono::milliseconds{random_.below(1500)});
      if (random_.below(8) == 0) (void)node_.world.run(node_.machine->flush());
    }
  }

  void verify() {
    ASSERT_TRUE(node_.await_leader());
    ASSERT_TRUE(node_.propose(std::to_string(++node_.last_command)))
        << node_.replica->status().failure;
    node_.expect_all();
    EXPECT_FALSE(node_.has_diverged);
  }

  // Some starts are interrupted by another power failure.
  void start() {
    if (random_.below(3) == 0) {
      note("interrupted start");
      drives_.crash_at = drives_.operation_count + random_.below(80);
      (void)node_.start();
      node_.crash();
    }
    note("start");
    const auto started = node_.start();
    ASSERT_TRUE(started) << started.error().to_string();
    verify();
  }

  void end_faults() {
    for (const char name : kNames) {
      drives_.at(name).is_gone = false;
      drives_.at(name).fails = nullptr;
      drives_.at(name).disk.capacity_bytes = 1ULL << 40;
      drives_.at(name).disk.sync_time = std::chrono::milliseconds{1 + random_.below(20)};
    }
  }

  void converge() {
    note("converge");
    end_faults();
    const std::size_t expected = std::min(node_.wanted - 1, (node_.configured.size() - 1) / 2);
    node_.world.run_for(3s);
    ASSERT_TRUE(node_.await_spare(expected)) << node_.copies->status().problem;
    verify();
    has_rollback_ = false;
  }

  // A removed drive keeps its files and may be added again. It stays if its removal fails, or
  // if the power fails before the operator learns the result.
  void change_drives() {
    std::string names = node_.configured;
    std::string kept = names;
    for (std::uint64_t i = 1 + random_.below(2); i > 0; --i) {
      const char name = pick(kNames);
      if (kept.find(name) == std::string::npos) {
        names += name;
        kept += name;
      } else if (name != node_.data_dir[1]) {
        std::erase(names, name);
      }
    }
    note("change to " + names);
    if (!node_.change_drives(names) || !has_power()) node_.configured = kept;
  }

  void fail_online() {
    if (spare() == 0) return;
    const char name = pick(node_.configured);
    auto& drive = drives_.at(name);
    const std::uint64_t kind = random_.below(5);
    note(std::array{"I/O errors", "stall", "fill", "unplug", "replace"}[kind], name);
    if (kind == 0) drive.fails = [this] { return random_.below(10) == 0; };
    if (kind == 1) drive.disk.sync_time = 11s;
    if (kind == 2) drive.disk.capacity_bytes = drive.disk.used_bytes() + random_.below(20000);
    if (kind == 3) drive.is_gone = true;
    if (kind == 4) drives_.replace(name);
    write();
    node_.world.run_for(3s);
    end_faults();
    if (kind == 1) node_.world.run_for(25s);
    if (name != node_.data_dir[1]) return verify();
    node_.crash();
    start();
  }

  // All drives but one may be missing. A rollback that is not repaired yet counts as a second
  // fault, which commit marks detect only to the precision of their interval.
  void start_with_missing_drives() {
    if (has_rollback_ || spare() == 0) return;
    node_.crash();
    for (int boot = 0; boot < 3; ++boot) {
      const char present = pick(node_.configured);
      for (const char name : node_.configured) {
        drives_.at(name).is_gone = name != present && random_.below(2) == 0;
        if (drives_.at(name).is_gone) note("boot without", name);
      }
      const auto before = drives_.images();
      if (!node_.start()) {
        ASSERT_TRUE(before == drives_.images());
        continue;
      }
      note("booted");
      ASSERT_NO_FATAL_FAILURE(verify());
      write();
      node_.crash();
    }
    end_faults();
    start();
  }

  void crash_and_strike() {
    std::size_t promised = 0;
    drives_.on_crash = [this, &promised] { promised = spare(); };
    drives_.crash_at = drives_.operation_count + random_.below(150);
    if (random_.below(3) == 0) change_drives();
    write();
    if (drives_.on_crash) std::exchange(drives_.on_crash, nullptr)();
    note("crash");
    node_.crash();
    for (std::size_t i = 0; i < promised; ++i)
      strike(random_.below(2) == 0 ? node_.data_dir[1] : pick(node_.configured));
    if (random_.below(4) == 0) swap_drives();
    start();
  }

  void strike(char name) {
    ++strikes_;
    const auto& snapshots = snapshots_[name];
    const std::uint64_t kind = random_.below(snapshots.empty() ? 3 : 5);
    note(std::array{"wipe", "unmount", "damage", "roll back", "roll back a little"}[kind], name);
    if (kind == 0) drives_.replace(name);
    if (kind == 1) drives_.at(name).is_gone = true;
    if (kind == 2) {
      const std::array files{".log", ".crc", "/checkpoint", "/record", "/meta/copy", "/committed"};
      drives_.damage(name, files[random_.below(files.size())]);
    }
    if (kind == 3) drives_.restore(name, snapshots[random_.below(snapshots.size())]);
    if (kind == 4) drives_.restore(name, snapshots.back());
    has_rollback_ = has_rollback_ || kind >= 3;
  }

  // The data directory is configured on drive a, which therefore keeps its mount point.
  void swap_drives() {
    const char one = pick(node_.configured);
    const char other = pick(node_.configured);
    if (one == 'a' || other == 'a' || drives_.at(one).is_gone || drives_.at(other).is_gone) return;
    note(fmt::format("swap {} and", one), other);
    const auto image = drives_.image_of(one);
    drives_.restore(one, drives_.image_of(other));
    drives_.restore(other, image);
    snapshots_[one].swap(snapshots_[other]);
  }

  fakes::TestRandom random_;
  raft::testing::OneNode node_;
  raft::testing::TestDrives& drives_ = node_.drives;
  std::map<char, std::vector<raft::testing::TestDrives::Image>> snapshots_;
  std::string history_;
  bool has_rollback_ = false;
  int strikes_ = 0;
};

TEST(CopiesSim, no_acknowledged_write_is_lost_and_status_keeps_its_promise) {
  const char* const setting = std::getenv("PREDASTORE_COPIES_SEEDS");
  const std::string range = setting != nullptr ? setting : "1.." + std::to_string(last_seed(1, 30));
  const std::uint64_t last = std::stoull(range.substr(range.rfind('.') + 1));
  int strikes = 0;
  for (std::uint64_t seed = std::stoull(range); seed <= last; ++seed) {
    CopiesSimulation simulation{seed};
    simulation.run();
    ASSERT_FALSE(HasFailure()) << "seed " << seed << "\n" << simulation.history();
    strikes += simulation.strikes();
  }
  EXPECT_TRUE(setting != nullptr || strikes > for_seeds_run(100)) << strikes;
}

TEST(CopiesSim, a_seed_run_twice_gives_the_same_history) {
  const auto history = [] {
    CopiesSimulation simulation{7};
    simulation.run();
    return simulation.history();
  };
  EXPECT_EQ(history(), history());
}

}  // namespace
}  // namespace predastore::raft
