// Rollbacks, divergence, damage and online drive changes.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "raft/testing/one_node.h"

namespace predastore::raft {
namespace {

// The active copy is on drive a, the standby copy on drive c.
class NewestCopy : public ::testing::Test {
 protected:
  void SetUp() override {
    for (const char name : {'a', 'b', 'c', 'd'}) {
      drives.at(name).disk.clock = &node.world.clock;
      drives.at(name).disk.sync_time = 1ms;
    }
    ASSERT_TRUE(node.start());
    node.propose_some(5);
    ASSERT_TRUE(node.await_spare(1));
    node.propose_some(5);
  }
  void expect_complete_start() {
    const auto started = node.start();
    ASSERT_TRUE(started) << started.error().to_string();
    node.propose_some(1);
    node.expect_all();
  }
  void expect_survives_loss_of(char name) {
    ASSERT_NE(node.copies, nullptr);
    ASSERT_TRUE(node.await_spare(1));
    node.crash();
    drives.replace(name);
    expect_complete_start();
  }
  void expect_rejected_start(const std::string& text) {
    const auto before = drives.images();
    const auto started = node.start();
    ASSERT_FALSE(started);
    EXPECT_THAT(started.error().detail, ::testing::HasSubstr(text));
    EXPECT_TRUE(before == drives.images());
  }
  // Drives a and b are rolled back and used without drive c. Returns the writes that c holds.
  std::vector<std::string> diverge() {
    const auto old = drives.images();
    node.propose_some(5);
    node.stop();
    std::vector<std::string> on_c = node.acknowledged;
    drives.restore('a', old[0]);
    drives.restore('b', old[1]);
    drives.at('c').is_gone = true;
    EXPECT_TRUE(node.start());
    node.propose_some(20);
    return on_c;
  }
  void remove_files(char name, const std::string& part) {
    auto image = drives.image_of(name);
    const auto matches = [&part](const auto& file) {
      return file.first.find(part) != std::string::npos;
    };
    ASSERT_GT(std::erase_if(image, matches), 0u);
    drives.restore(name, image);
  }

  raft::testing::OneNode node;
  raft::testing::TestDrives& drives = node.drives;
};

TEST_F(NewestCopy, a_rolled_back_active_copy_is_rolled_forward) {
  const auto old = drives.image_of('a');
  node.propose_some(10);
  node.crash();
  drives.restore('a', old);
  expect_complete_start();
  EXPECT_EQ(node.data_dir, "/a/data");
  expect_survives_loss_of('c');
}

TEST_F(NewestCopy, the_standby_takes_over_if_its_log_does_not_reach_back) {
  const auto old = drives.image_of('a');
  node.propose_some(40, 3000);
  node.world.run_for(10s);
  node.crash();
  drives.restore('a', old);
  expect_complete_start();
  EXPECT_EQ(node.data_dir, "/c/drive/metadata/copy");
}

TEST_F(NewestCopy, a_rollback_is_detected_without_the_newer_copy) {
  const auto old = drives.image_of('a');
  node.propose_some(5);
  node.stop();
  drives.restore('a', old);
  drives.at('c').is_gone = true;
  expect_rejected_start("rolled back");
  drives.at('c').is_gone = false;
  expect_complete_start();
}

TEST_F(NewestCopy, diverged_copies_prevent_a_start_until_the_operator_discards_one) {
  const auto on_c = diverge();
  node.stop();
  drives.at('c').is_gone = false;
  expect_rejected_start("diverged");
  node.is_decided = true;
  expect_rejected_start("/c/drive/metadata/copy");
  remove_files('a', "/meta/");
  drives.replace('b');
  node.acknowledged = on_c;
  expect_complete_start();
}

TEST_F(NewestCopy, a_recovery_does_not_fall_back_to_a_retired_copy) {
  ASSERT_TRUE(node.change_drives("ac"));
  node.propose_some(5);
  node.stop();
  drives.replace('a');
  node.is_decided = true;
  expect_rejected_start("meta restore");
}

TEST_F(NewestCopy, a_diverged_drive_that_returns_stops_the_node_and_is_not_changed) {
  diverge();
  const auto before = drives.image_of('c');
  drives.at('c').is_gone = false;
  ASSERT_TRUE(node.world.run_until([this] { return node.has_diverged; }, 60s));
  EXPECT_FALSE(node.propose("late"));
  node.stop();
  EXPECT_TRUE(before == drives.image_of('c'));
}

TEST_F(NewestCopy, divergence_within_one_term_is_detected_without_commit_marks) {
  node.stop();
  const auto old = drives.images();
  ASSERT_TRUE(node.start());
  node.propose_some(2);
  node.stop();
  const auto first_history = drives.image_of('c');
  for (const char name : {'a', 'b', 'c'})
    drives.restore(name, old[static_cast<std::size_t>(name - 'a')]);
  ASSERT_TRUE(node.start());
  node.propose_some(3);
  node.stop();
  drives.restore('c', first_history);
  for (const char name : {'a', 'b', 'c'}) remove_files(name, "/committed");
  expect_rejected_start("have diverged");
}

TEST_F(NewestCopy, a_damaged_standby_is_neither_promoted_nor_counted) {
  node.stop();
  ASSERT_EQ(drives.damage('c', "/entries"), 1);
  drives.at('a').is_gone = true;
  expect_rejected_start("checksum mismatch");
  drives.at('a').is_gone = false;
  ASSERT_TRUE(node.start());
  expect_survives_loss_of('a');
}

TEST_F(NewestCopy, scrub_replaces_a_standby_that_is_damaged_while_the_node_runs) {
  node.world.run_for(10s);  // a pending refresh of the state would repair it
  for (const char* file : {"/entries", ".log", "/checkpoint", ".crc", "/meta/copy"}) {
    ASSERT_GT(drives.damage('b', file) + drives.damage('c', file), 0) << file;
    ASSERT_TRUE(node.await_copies(1)) << file;
    ASSERT_TRUE(node.await_copies(2)) << file;
  }
  expect_survives_loss_of('a');
}

TEST_F(NewestCopy, a_standby_stays_intact_when_its_log_starts_new_files) {
  for (int i = 0; i < 10; ++i) {
    node.propose_some(1);
    node.world.run_for(20ms);
  }
  expect_survives_loss_of('a');
}

TEST_F(NewestCopy, a_state_without_checksums_is_replaced_before_it_counts) {
  node.stop();
  remove_files('c', ".crc");
  ASSERT_EQ(drives.damage('c', "/entries", 22), 1);
  ASSERT_TRUE(node.start());
  expect_survives_loss_of('a');
}

TEST_F(NewestCopy, a_state_without_checksums_can_still_take_over) {
  node.stop();
  remove_files('c', ".crc");
  drives.replace('a');
  expect_complete_start();
}

TEST_F(NewestCopy, a_drive_that_is_replaced_online_joins_the_quorum) {
  drives.replace('b');
  ASSERT_TRUE(node.change_drives("abc"));
  expect_survives_loss_of('a');
}

TEST_F(NewestCopy, nothing_is_written_to_an_empty_mount_point) {
  node.stop();
  node.drive_marker_file = "/drive.id";
  drives.replace('c');
  ASSERT_TRUE(node.start());
  EXPECT_FALSE(node.await_spare(1));
  EXPECT_TRUE(drives.image_of('c').empty());
}

TEST_F(NewestCopy, the_standby_leaves_a_draining_drive_without_a_gap_in_redundancy) {
  node.draining = "c";
  ASSERT_TRUE(node.change_drives("abcd"));
  EXPECT_FALSE(node.await_copies(1));
  ASSERT_TRUE(node.change_drives("abd"));
  EXPECT_EQ(node.copies->status().drives_to_spare, 1u);
  expect_survives_loss_of('a');
}

TEST_F(NewestCopy, a_removed_drive_leaves_the_quorum_although_an_added_one_never_joined) {
  ASSERT_TRUE(node.change_drives("abcd"));
  drives.at('e').is_gone = true;
  ASSERT_TRUE(node.change_drives("abcde"));
  drives.at('b').is_gone = true;
  ASSERT_TRUE(node.change_drives("abce"));
  node.propose_some(5);
  node.crash();
  expect_complete_start();
}

TEST_F(NewestCopy, a_node_that_shrank_to_two_drives_starts_without_the_second) {
  ASSERT_TRUE(node.change_drives("ac"));
  node.propose_some(5);
  node.crash();
  drives.replace('c');
  expect_complete_start();
}

TEST(StandaloneHistory, only_writes_after_a_rollback_to_one_drive_prevent_a_start) {
  for (const int writes : {0, 3, 30}) {
    raft::testing::OneNode node;
    node.configured = "a";
    ASSERT_TRUE(node.start());
    node.propose_some(5);
    const auto snapshot = node.drives.image_of('a');
    ASSERT_TRUE(node.change_drives("abc"));
    ASSERT_TRUE(node.await_spare(1));
    node.propose_some(10);
    node.stop();
    node.drives.restore('a', snapshot);
    node.configured = "a";
    ASSERT_TRUE(node.start());
    node.propose_some(writes);
    node.stop();
    node.configured = "abc";
    const auto before = node.drives.images();
    const auto started = node.start();
    ASSERT_EQ(started.has_value(), writes == 0) << writes;
    if (started) continue;
    EXPECT_THAT(started.error().detail, ::testing::HasSubstr("diverged"));
    EXPECT_TRUE(before == node.drives.images());
  }
}

TEST_F(NewestCopy, a_new_system_disk_gets_the_metadata_and_a_crash_meanwhile_loses_nothing) {
  expect_survives_loss_of('a');
  ASSERT_TRUE(node.change_drives("bcd"));
  ASSERT_TRUE(node.await_spare(1));
  node.propose_some(5);
  node.stop();
  drives.replace('a');
  const auto images = drives.images();
  const std::vector<std::string> acknowledged = node.acknowledged;
  node.is_home_replaced = true;
  bool has_crashed = true;
  for (std::uint64_t step = 0; has_crashed && !HasFailure(); ++step) {
    SCOPED_TRACE(step);
    node.stop();
    for (std::size_t i = 0; i < images.size(); ++i)
      drives.restore(static_cast<char>('a' + i), images[i]);
    node.acknowledged = acknowledged;
    drives.crash_at = drives.operation_count + step;
    (void)node.start();
    has_crashed = drives.operation_count > drives.crash_at;
    node.crash();
    expect_complete_start();
  }
  EXPECT_EQ(node.data_dir, "/a/data");
  expect_survives_loss_of('a');
  EXPECT_EQ(node.data_dir, "/a/data");
}

TEST_F(NewestCopy, the_standby_and_the_quorum_leave_the_drives_of_another_pool) {
  node.slow = "cef";
  ASSERT_TRUE(node.change_drives("abcdef"));
  EXPECT_FALSE(node.await_copies(1));
  for (const char name : node.slow) drives.at(name).is_gone = true;
  node.propose_some(5);
  EXPECT_FALSE(node.await_copies(1));
  expect_survives_loss_of('a');
}

TEST_F(NewestCopy, another_pool_joins_the_quorum_when_a_preferred_drive_fails) {
  node.slow = "def";
  ASSERT_TRUE(node.change_drives("abcdef"));
  drives.at('b').is_gone = true;
  ASSERT_TRUE(node.change_drives("abcdef"));
  node.propose_some(5);
  expect_survives_loss_of('a');
}

TEST_F(NewestCopy, drives_outside_the_quorum_cannot_start_the_node) {
  node.slow = "def";
  ASSERT_TRUE(node.change_drives("abcdef"));
  node.stop();
  drives.at('a').is_gone = drives.at('b').is_gone = true;
  expect_rejected_start("only 3 of them count");
}

TEST_F(NewestCopy, another_pool_holds_the_standby_if_no_preferred_drive_can) {
  node.slow = "bd";
  ASSERT_TRUE(node.change_drives("abd"));
  expect_survives_loss_of('a');
}

TEST_F(NewestCopy, two_preferred_drives_start_without_the_other_pool) {
  node.slow = "bdef";
  ASSERT_TRUE(node.change_drives("abcdef"));
  node.stop();
  for (const char name : node.slow) drives.at(name).is_gone = true;
  expect_complete_start();
}

TEST_F(NewestCopy, another_drive_breaks_ties_when_the_first_one_fails) {
  node.slow = "bdef";
  ASSERT_TRUE(node.change_drives("abcdef"));
  drives.at('b').is_gone = true;
  ASSERT_TRUE(node.change_drives("abcdef"));
  node.propose_some(5);
  expect_survives_loss_of('a');
}

}  // namespace
}  // namespace predastore::raft
