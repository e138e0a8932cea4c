#include "raft/copies/copies.h"

#include <gtest/gtest.h>

#include "raft/testing/one_node.h"

namespace predastore::raft {
namespace {

using raft::testing::OneNode;
using raft::testing::TestDrives;

constexpr const char* kHome = "/a/data";
constexpr const char* kOnThird = "/c/drive/metadata/copy";

bool has_nothing_but(TestDrives& drives, const std::string& directory) {
  for (const char name : {'a', 'b', 'c'}) {
    for (const auto& [path, inode] : drives.at(name).disk.live_names) {
      if (!path.starts_with(directory)) return false;
    }
  }
  return true;
}

void begin_with_copy(OneNode& node) {
  ASSERT_TRUE(node.start());
  node.propose_some(20);
  ASSERT_TRUE(node.await_copies(2));
}

// With all that was ever acknowledged.
void start_with_all(OneNode& node) {
  const auto started = node.start();
  ASSERT_TRUE(started) << started.error().to_string();
  ASSERT_TRUE(node.await_all());
  node.expect_all();
}

TEST(Copies, without_them_nothing_is_written_anywhere_else) {
  OneNode node;
  node.wanted = 1;
  ASSERT_TRUE(node.start());
  EXPECT_EQ(node.copies, nullptr);
  EXPECT_EQ(node.data_dir, kHome);
  node.propose_some(5);
  EXPECT_TRUE(has_nothing_but(node.drives, "/a/data/meta/raft/"));
}

TEST(Copies, the_node_goes_on_without_the_drive_that_had_the_metadata) {
  OneNode node;
  ASSERT_NO_FATAL_FAILURE(begin_with_copy(node));
  EXPECT_EQ(node.copies->status().drives_to_spare, 1u);
  node.propose_some(20);
  node.stop();
  node.drives.at('a').is_gone = true;
  ASSERT_NO_FATAL_FAILURE(start_with_all(node));
  EXPECT_EQ(node.data_dir, kOnThird);
  // And has a copy again, on the only drive that is left.
  node.propose_some(20);
  ASSERT_TRUE(node.await_copies(2));
  // The first one comes back with what it had. It is old.
  node.stop();
  node.drives.at('a').is_gone = false;
  ASSERT_NO_FATAL_FAILURE(start_with_all(node));
  EXPECT_EQ(node.data_dir, kOnThird);
}

TEST(Copies, an_empty_drive_in_the_place_of_the_first_is_no_empty_cluster) {
  OneNode node;
  ASSERT_NO_FATAL_FAILURE(begin_with_copy(node));
  node.propose_some(5);
  node.crash();
  node.drives.replace('a');
  ASSERT_NO_FATAL_FAILURE(start_with_all(node));
  node.propose_some(5);
  ASSERT_TRUE(node.await_copies(2));
  // Any one of them may go again.
  for (const char name : {'c', 'b', 'a'}) {
    node.stop();
    node.drives.replace(name);
    ASSERT_TRUE(node.start()) << name;
    ASSERT_TRUE(node.await_all());
    node.expect_all();
    node.propose_some(5);
    ASSERT_TRUE(node.await_copies(2)) << name;
  }
}

// The second copy fell behind when its drive failed. What it has must never be taken for all.
TEST(Copies, an_old_copy_that_comes_back_alone_is_refused) {
  OneNode node;
  node.draining = "b";
  ASSERT_NO_FATAL_FAILURE(begin_with_copy(node));
  node.drives.at('c').is_gone = true;
  node.propose_some(20);
  EXPECT_EQ(node.copies->status().whole, 1u);
  node.stop();
  node.drives.at('a').is_gone = true;
  node.drives.at('c').is_gone = false;
  auto started = node.start();
  ASSERT_FALSE(started);
  EXPECT_NE(started.error().detail.find("/a/data"), std::string::npos) << started.error().detail;
  // Nor without the drive that knows better.
  node.drives.at('b').is_gone = true;
  started = node.start();
  ASSERT_FALSE(started);
  EXPECT_NE(started.error().detail.find("/b/drive"), std::string::npos) << started.error().detail;
  node.drives.at('a').is_gone = false;
  ASSERT_NO_FATAL_FAILURE(start_with_all(node));
  EXPECT_EQ(node.data_dir, kHome);
}

TEST(Copies, writes_go_on_when_the_drive_of_a_copy_is_full) {
  OneNode node;
  ASSERT_NO_FATAL_FAILURE(begin_with_copy(node));
  fakes::TestDisk& disk = node.drives.at('c').disk;
  disk.capacity_bytes = disk.used_bytes() + 4096;
  node.propose_some(20, 3000);
  ASSERT_TRUE(node.await_copies(2));  // on the second drive
  node.stop();
  node.drives.at('a').is_gone = true;
  disk.capacity_bytes += 65536;  // what a drive keeps for such a start
  ASSERT_NO_FATAL_FAILURE(start_with_all(node));
  EXPECT_EQ(node.data_dir, "/b/drive/metadata/copy");
}

TEST(Copies, writes_go_on_when_the_drive_of_a_copy_hangs) {
  OneNode node;
  ASSERT_NO_FATAL_FAILURE(begin_with_copy(node));
  fakes::TestDisk& disk = node.drives.at('c').disk;
  disk.clock = &node.world.clock;
  disk.sync_time = std::chrono::hours{1};
  const Instant begun = node.world.clock.now();
  node.propose_some(1);
  EXPECT_LT(node.world.clock.now() - begun, 20s);
  const Instant afterwards = node.world.clock.now();
  node.propose_some(20);
  EXPECT_LT(node.world.clock.now() - afterwards, 20s);
  ASSERT_TRUE(node.await_copies(2));
}

// What is left of the metadata here is of no use: the next start takes the copy.
TEST(Copies, a_replica_whose_drive_fails_leaves_to_its_copy) {
  OneNode node;
  ASSERT_NO_FATAL_FAILURE(begin_with_copy(node));
  node.drives.at('a').disk.capacity_bytes = 0;  // reads work
  EXPECT_FALSE(node.propose("lost"));
  ASSERT_TRUE(node.world.run_until([&] { return node.has_left; }, 60s));
  node.stop();
  node.drives.at('a').disk.capacity_bytes = 1ULL << 40;
  ASSERT_NO_FATAL_FAILURE(start_with_all(node));
  EXPECT_EQ(node.data_dir, kOnThird);
}

TEST(Copies, a_replica_does_not_fail_over_to_a_standby_that_is_full_too) {
  OneNode node;
  ASSERT_NO_FATAL_FAILURE(begin_with_copy(node));
  node.drives.at('a').disk.capacity_bytes = 0;
  fakes::TestDisk& standby = node.drives.at('c').disk;
  standby.capacity_bytes = standby.used_bytes() + 65536;  // enough for the next entry
  EXPECT_FALSE(node.propose("unknown"));
  EXPECT_FALSE(node.world.run_until([&] { return node.has_left; }, 60s));
  node.drives.at('a').disk.capacity_bytes = standby.capacity_bytes = 1ULL << 40;
  node.world.run_for(1s);
  node.propose_some(1);
}

TEST(Copies, a_replica_waits_for_space_if_all_drives_are_full) {
  OneNode node;
  ASSERT_NO_FATAL_FAILURE(begin_with_copy(node));
  for (const char name : {'a', 'b', 'c'}) node.drives.at(name).disk.capacity_bytes = 0;
  EXPECT_FALSE(node.propose("unknown"));
  node.world.run_for(60s);
  EXPECT_TRUE(node.world.run(node.replica->read_barrier(node.world.clock.now() + 1s)));
  for (const char name : {'a', 'b', 'c'}) node.drives.at(name).disk.capacity_bytes = 1ULL << 40;
  node.world.run_for(1s);
  node.propose_some(1);
  EXPECT_TRUE(node.await_copies(2));
}

// As after a want of descriptors, which passes. The copy may have more than the log here, or less.
TEST(Copies, a_replica_that_is_opened_again_goes_on_with_its_copies) {
  for (const char slow : {'a', 'c'}) {
    OneNode node;
    ASSERT_NO_FATAL_FAILURE(begin_with_copy(node));
    fakes::TestDisk& disk = node.drives.at(slow).disk;
    disk.clock = &node.world.clock;
    disk.sync_time = 2s;
    (void)node.propose("perhaps", 1s);
    ASSERT_TRUE(node.reopen());
    disk.sync_time = {};
    node.propose_some(20);
    EXPECT_EQ(node.copies->status().whole, 2u);
    node.crash();
    node.drives.at('a').is_gone = true;
    ASSERT_NO_FATAL_FAILURE(start_with_all(node));
  }
}

TEST(Copies, the_state_of_a_copy_is_renewed_so_that_its_log_stays_short) {
  OneNode node;
  ASSERT_TRUE(node.start());
  node.propose_some(1);
  ASSERT_TRUE(node.await_copies(2));
  for (int i = 0; i < 20; ++i) {
    node.propose_some(20, 3000);
    ASSERT_TRUE(node.world.run(node.machine->flush()));
    node.world.run_for(5s);
  }
  std::size_t log_bytes = 0;
  std::size_t states = 0;
  for (const auto& [path, inode] : node.drives.at('c').disk.live_names) {
    if (path.ends_with(".log")) log_bytes += inode->live.size();
    if (path.find("/checkpoint.") != std::string::npos && !path.ends_with(".crc")) ++states;
  }
  EXPECT_EQ(states, 1u);
  EXPECT_LT(log_bytes, 1'100'000u);  // 1.2 MB were written
  node.stop();
  node.drives.at('a').is_gone = true;
  ASSERT_NO_FATAL_FAILURE(start_with_all(node));
}

constexpr const char* kDamagedCommand = "bit rot";

void detect_damaged_commands(OneNode& node) {
  node.verify_file = [&node](const std::string& path) -> Result<void> {
    const std::string& bytes = node.drives.at(path[1]).disk.live_names.at(path)->live;
    if (bytes.find(kDamagedCommand) == std::string::npos) return {};
    return make_error(ErrorCode::Corruption, path);
  };
}

TEST(Copies, a_damaged_state_causes_a_failover_instead_of_replacing_an_intact_copy) {
  OneNode node;
  detect_damaged_commands(node);
  ASSERT_NO_FATAL_FAILURE(begin_with_copy(node));
  node.machine->live.back().command = kDamagedCommand;
  for (int i = 0; i < 100 && !node.has_left; ++i) {
    node.propose(std::to_string(i) + std::string(3000, 'y'));
    node.world.run_for(1s);
  }
  EXPECT_TRUE(node.has_left);
  node.stop();
  ASSERT_NO_FATAL_FAILURE(start_with_all(node));
  EXPECT_EQ(node.data_dir, kOnThird);
  EXPECT_TRUE(node.await_copies(2));
}

TEST(Copies, a_damaged_state_without_a_passive_copy_is_reported_and_keeps_serving) {
  OneNode node;
  detect_damaged_commands(node);
  node.draining = "bc";
  ASSERT_TRUE(node.start());
  node.propose_some(5);
  node.machine->live.back().command = kDamagedCommand;
  node.draining.clear();
  EXPECT_FALSE(node.await_copies(2));
  EXPECT_NE(node.copies->status().problem.find("is damaged"), std::string::npos);
  node.propose_some(5);
}

TEST(Copies, the_end_of_copies_is_agreed_on_as_well) {
  OneNode node;
  ASSERT_NO_FATAL_FAILURE(begin_with_copy(node));
  node.stop();
  node.wanted = 1;
  ASSERT_TRUE(node.start());
  EXPECT_EQ(node.copies, nullptr);
  EXPECT_TRUE(has_nothing_but(node.drives, "/a/data/meta/"));
  node.propose_some(20);
  node.stop();
  // And begin anew.
  node.wanted = 2;
  ASSERT_TRUE(node.start());
  ASSERT_TRUE(node.await_copies(2));
  node.propose_some(20);
  node.stop();
  // While a drive is away the others keep what they know.
  node.wanted = 1;
  node.drives.at('b').is_gone = true;
  ASSERT_TRUE(node.start());
  ASSERT_NE(node.copies, nullptr);
  EXPECT_EQ(node.copies->status().whole, 1u);
  node.propose_some(20);
  node.stop();
  node.drives.at('a').is_gone = true;
  node.drives.at('b').is_gone = false;
  EXPECT_FALSE(node.start());
}

// A build that knows no copies may be used when they have ended, also if a drive could not be told:
// what it has written is the newest then.
TEST(Copies, what_an_older_build_has_written_since_their_end_counts) {
  for (const bool is_told : {true, false}) {
    OneNode node;
    ASSERT_NO_FATAL_FAILURE(begin_with_copy(node));
    node.stop();
    node.wanted = 1;
    node.drives.at('c').is_gone = !is_told;
    ASSERT_TRUE(node.start());
    EXPECT_EQ(node.copies == nullptr, is_told);
    ASSERT_TRUE(node.await_all());
    node.stop();
    node.drives.at('c').is_gone = false;
    ASSERT_TRUE(node.start_older_build());
    node.propose_some(20);
    node.stop();
    node.wanted = 2;
    ASSERT_NO_FATAL_FAILURE(start_with_all(node));
    EXPECT_EQ(node.data_dir, kHome);
    ASSERT_TRUE(node.await_copies(2));
    node.crash();
    node.drives.at('a').is_gone = true;
    ASSERT_NO_FATAL_FAILURE(start_with_all(node));
  }
}

// Two of three drives are gone for good, and the third has everything.
TEST(Copies, an_operator_goes_on_with_what_is_left) {
  for (const bool is_replaced : {true, false}) {
    OneNode node;
    ASSERT_NO_FATAL_FAILURE(begin_with_copy(node));
    node.propose_some(5);
    node.crash();
    for (const char name : {'a', 'b'}) {
      if (is_replaced) node.drives.replace(name);
      node.drives.at(name).is_gone = !is_replaced;
    }
    const auto refused = node.start();
    ASSERT_FALSE(refused);
    EXPECT_NE(refused.error().detail.find("meta recover"), std::string::npos);
    node.is_decided = true;
    ASSERT_NO_FATAL_FAILURE(start_with_all(node));
    EXPECT_EQ(node.data_dir, kOnThird);
    node.stop();
    node.is_decided = false;
    ASSERT_TRUE(node.start());
    node.propose_some(5);
    node.stop();
    // What comes back knows less, however often it was started.
    for (const char name : {'a', 'b'}) node.drives.at(name).is_gone = false;
    ASSERT_NO_FATAL_FAILURE(start_with_all(node));
    EXPECT_EQ(node.data_dir, kOnThird);
  }
}

// One after the other, as operators do it: in the end most of those that once counted are gone.
TEST(Copies, drives_that_were_removed_are_not_asked_for) {
  OneNode node;
  ASSERT_NO_FATAL_FAILURE(begin_with_copy(node));
  ASSERT_TRUE(node.change_drives("abcd"));
  ASSERT_TRUE(node.change_drives("abd"));
  node.drives.at('c').is_gone = true;
  node.propose_some(5);
  ASSERT_TRUE(node.await_spare(1));
  ASSERT_TRUE(node.change_drives("a"));
  node.drives.at('d').is_gone = true;
  EXPECT_EQ(node.copies->status().whole, 1u);
  node.drives.at('b').is_gone = true;
  node.propose_some(5);
  node.crash();
  ASSERT_NO_FATAL_FAILURE(start_with_all(node));
}

// Three nodes vote, so that copies have ended here. What one of them loses it gets from the others.
TEST(Copies, where_other_nodes_have_the_metadata_a_node_begins_without) {
  OneNode node;
  ASSERT_NO_FATAL_FAILURE(begin_with_copy(node));
  node.stop();
  node.voters = {NodeId{1}, NodeId{2}, NodeId{3}};
  ASSERT_TRUE(node.start());
  const auto has_ended = [&node] { return node.copies->status().wanted == 1; };
  ASSERT_TRUE(node.world.run_until(has_ended, 60s));
  node.world.run_for(5s);
  node.stop();
  // It still prefers what it has.
  ASSERT_TRUE(node.start());
  EXPECT_TRUE(node.drives.at('a').disk.live_names.contains("/a/data/meta/copy"));
  EXPECT_FALSE(node.drives.at('a').disk.live_names.contains("/a/data/meta.old/copy"));
  node.stop();
  fakes::TestDisk& disk = node.drives.at('a').disk;
  const auto before = disk.live_names;
  node.drives.replace('a');
  ASSERT_TRUE(node.start());
  EXPECT_EQ(node.data_dir, kHome);
  node.stop();
  // An old replica that comes back must not vote.
  disk.live_names = before;
  ASSERT_TRUE(node.start());
  EXPECT_TRUE(disk.live_names.contains("/a/data/meta.old/copy"));
  node.stop();
  // Like a node that never had copies, it needs no majority of its drives.
  node.drives.replace('b');
  node.drives.replace('c');
  EXPECT_TRUE(node.start());
}

// Copies are made, renewed and written to until the power fails.
void write_until_it_stops(OneNode& node) {
  const auto has_power = [&node] { return node.drives.operation_count <= node.drives.crash_at; };
  node.log_bytes = 16384;
  if (!node.start() || !node.await_leader()) return;
  for (int i = 0; i < 30 && has_power(); ++i) {
    node.propose(std::to_string(i) + std::string(3000, 'x'), 3s);
    if (i % 5 == 0) node.world.run_for(2s);
    if (i % 10 == 9) (void)node.world.run(node.machine->flush());
  }
}

// The power fails at any operation; then any one drive may be gone, or be replaced, at the next
// start, and the one after that finds all of them.
TEST(Copies, nothing_acknowledged_is_lost_with_the_power_and_any_one_drive) {
  std::uint64_t operations = 0;
  {
    OneNode node;
    write_until_it_stops(node);
    ASSERT_EQ(node.acknowledged.size(), 30u);
    operations = node.drives.operation_count;
  }
  std::size_t survived = 0;
  std::size_t on_copy = 0;
  for (std::uint64_t crash_at = 0; crash_at < operations; crash_at += 1 + crash_at / 60) {
    for (const char lost : {'-', 'a', 'b', 'c', 'A', 'C'}) {
      SCOPED_TRACE(std::to_string(crash_at) + lost);
      OneNode node{crash_at * 7 + static_cast<std::uint64_t>(lost)};
      node.drives.crash_at = crash_at;
      write_until_it_stops(node);
      const bool had_copy = node.copies != nullptr && node.copies->status().whole > 1;
      node.crash();
      const bool is_lost = lost != '-';
      const char name = lost < 'a' ? static_cast<char>(lost - 'A' + 'a') : lost;
      if (is_lost && lost == name) node.drives.at(name).is_gone = true;
      if (is_lost && lost != name) node.drives.replace(name);
      auto started = node.start();
      // Before there was a copy the first drive was all there is.
      if (!started && name == 'a' && !had_copy) continue;
      if (name == 'a' && !had_copy && node.acknowledged.empty()) continue;
      ASSERT_TRUE(started) << started.error().to_string();
      ASSERT_TRUE(node.await_all());
      if (name == 'a' && !had_copy && node.data_dir == kHome) continue;
      ASSERT_NO_FATAL_FAILURE(node.expect_all());
      if (node.data_dir != kHome) ++on_copy;
      node.propose_some(3);
      node.crash();
      if (is_lost) node.drives.at(name).is_gone = false;
      started = node.start();
      ASSERT_TRUE(started) << started.error().to_string();
      ASSERT_TRUE(node.await_all());
      ASSERT_NO_FATAL_FAILURE(node.expect_all());
      ++survived;
    }
  }
  EXPECT_GT(operations, 200u);
  EXPECT_GT(survived, 500u);
  EXPECT_GT(on_copy, 100u);
}

}  // namespace
}  // namespace predastore::raft
