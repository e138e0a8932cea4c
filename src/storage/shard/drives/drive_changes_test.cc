// Drives that come and go while the node works, and shards that move between them.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "shard/testing/drive_set_support.h"

namespace predastore::shard {
namespace {

using testing::DriveMachine;
using ::testing::HasSubstr;
using testing::key_of;

constexpr std::uint32_t kShards = 30;

class DriveChanges : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(machine_.open());
    for (std::uint32_t i = 0; i < kShards; ++i) ASSERT_TRUE(machine_.put(i, 1 + i, 3000));
  }
  Result<void> change(const std::string& replaced = {}) {
    return machine_.run(machine_.set->change_to(machine_.options.drives, replaced));
  }
  void add_drive() {
    machine_.options.drives.push_back({{"/d3", "d3"}, 64u << 20});
    const auto changed = change();
    ASSERT_TRUE(changed) << changed.error().to_string();
    ASSERT_EQ(machine_.set->drives().size(), 4U);
  }
  void expect_all() {
    for (std::uint32_t i = 0; i < kShards; ++i) machine_.expect_holds(i, 1 + i, 3000);
  }
  DriveId id(std::size_t drive) { return machine_.set->drives().at(drive).id; }
  Result<void> copy(std::uint32_t number, std::size_t from, std::size_t to, RoleSet apart = {}) {
    return machine_.run(machine_.set->copy(key_of(number), WriteId{1 + number}, id(from), id(to),
                                           apart, machine_.soon()));
  }
  Result<void> drop(std::uint32_t number, std::size_t from) {
    return machine_.run(
        machine_.set->drop(key_of(number), WriteId{1 + number}, id(from), machine_.soon()));
  }

  DriveMachine machine_;
};

TEST_F(DriveChanges, a_new_drive_takes_shards_at_once_and_after_a_restart) {
  add_drive();
  std::size_t taken = 0;
  for (std::uint32_t i = kShards; i < 3 * kShards; ++i) {
    ASSERT_TRUE(machine_.put(i, 1 + i, 3000));
    taken += machine_.is_on(3, i) ? 1 : 0;
  }
  EXPECT_GT(taken, kShards / 4);
  expect_all();
  ASSERT_TRUE(machine_.close());
  ASSERT_TRUE(machine_.open());
  EXPECT_EQ(machine_.set->drives()[3].state, DriveState::ok);
  for (std::uint32_t i = 0; i < 3 * kShards; ++i) machine_.expect_holds(i, 1 + i, 3000);
}

TEST_F(DriveChanges, a_drive_of_another_node_is_refused_and_the_others_work_on) {
  machine_.write_text("/d3/drive.id", encode_drive_identity({machine_.options.store.cluster,
                                                             NodeId{77}, DriveId{}, "d3"}));
  machine_.options.drives.push_back({{"/d3", "d3"}, 64u << 20});
  const auto changed = change();
  ASSERT_FALSE(changed);
  EXPECT_THAT(changed.error().detail, HasSubstr("belongs to node"));
  EXPECT_EQ(machine_.set->drives().size(), 3U);
  expect_all();
}

TEST_F(DriveChanges, a_drive_goes_only_when_its_shards_have_left) {
  machine_.options.drives[2].is_leaving = true;
  ASSERT_TRUE(change());
  const DriveId leaving = id(2);
  for (std::uint32_t i = kShards; i < 2 * kShards; ++i) {
    ASSERT_TRUE(machine_.put(i, 1 + i, 3000));
    EXPECT_FALSE(machine_.is_on(2, i));
  }
  const DrivePart part = machine_.options.drives[2];
  machine_.options.drives.pop_back();
  const auto refused = change();
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error().detail, HasSubstr("not drained"));
  for (std::uint32_t i = 0; i < kShards; ++i) {
    if (!machine_.is_on(2, i)) continue;
    ASSERT_TRUE(copy(i, 2, 0));
    machine_.expect_holds(i, 1 + i, 3000);
    ASSERT_TRUE(drop(i, 2));
    EXPECT_FALSE(machine_.is_on(2, i));
  }
  const auto changed = change();
  ASSERT_TRUE(changed) << changed.error().to_string();
  EXPECT_EQ(machine_.set->drives().size(), 2U);
  expect_all();
  const DriveList list = decode_drive_list(machine_.read_text("/data/drives.list")).value();
  ASSERT_EQ(list.lost.size(), 1U);
  EXPECT_EQ(list.lost[0].id, leaving);
}

TEST_F(DriveChanges, a_failed_drive_is_replaced_by_what_is_there_now) {
  ASSERT_TRUE(machine_.close());
  machine_.index_fault = "/d1";
  ASSERT_TRUE(machine_.open());
  const DriveId old = id(1);
  EXPECT_EQ(machine_.set->drives()[1].state, DriveState::failed);
  EXPECT_EQ(change("/d0").error().code, ErrorCode::Conflict);  // which works
  // The same drive, in order again.
  machine_.index_fault.reset();
  auto changed = change("/d1");
  ASSERT_TRUE(changed) << changed.error().to_string();
  (void)machine_.run(machine_.opened_now());
  EXPECT_EQ(id(1), old);
  expect_all();
}

TEST_F(DriveChanges, what_a_dead_drive_held_is_looked_for_when_it_goes) {
  ASSERT_TRUE(machine_.close());
  machine_.index_fault = "/d1";
  ASSERT_TRUE(machine_.open());
  EXPECT_EQ(machine_.set->unreconciled().size(), 0U);
  machine_.options.drives.erase(machine_.options.drives.begin() + 1);
  ASSERT_TRUE(change());
  EXPECT_EQ(machine_.set->unreconciled().size(), 2U);
  // The same where it goes from the configuration of a node that does not run.
  ASSERT_TRUE(machine_.run(machine_.set->mark_reconciled(machine_.set->unreconciled())));
  ASSERT_TRUE(machine_.close());
  machine_.options.drives.pop_back();
  ASSERT_TRUE(machine_.open());
  EXPECT_EQ(machine_.set->unreconciled().size(), 1U);
}

TEST_F(DriveChanges, a_moved_shard_can_be_read_all_the_time) {
  add_drive();
  const std::size_t from = machine_.drive_of(1);
  ASSERT_TRUE(copy(1, from, 3));
  ASSERT_TRUE(copy(1, from, 3));  // as after a crash
  EXPECT_EQ(machine_.run(machine_.set->holders_of(key_of(1), WriteId{2}, machine_.soon())).size(),
            2U);
  machine_.expect_holds(1, 2, 3000);
  ASSERT_TRUE(drop(1, from));
  EXPECT_EQ(machine_.drive_of(1), 3U);
  machine_.expect_holds(1, 2, 3000);
  EXPECT_EQ(drop(1, 3).error().code, ErrorCode::Conflict);  // the last copy
  machine_.expect_holds(1, 2, 3000);
  EXPECT_EQ(machine_.stat(1)->stamp.generation, Generation{1});
  ASSERT_TRUE(machine_.remove(1));
  EXPECT_EQ(copy(1, 3, 0).error().code, ErrorCode::NotFound);
}

TEST_F(DriveChanges, a_shard_does_not_move_to_one_of_its_chunk) {
  add_drive();
  RoleSet apart;
  apart.add(ShardRole{1});
  auto other = machine_.set->store(3)->create(key_of(1, 1), testing::stamp_of(99));
  ASSERT_TRUE(machine_.run(
      testing::write_shard(std::move(other), testing::segments_of(99, 3000), machine_.soon())));
  const std::size_t from = machine_.drive_of(1);
  EXPECT_EQ(copy(1, from, 3, apart).error().code, ErrorCode::Unavailable);
  EXPECT_EQ(machine_.drive_of(1), from);
}

}  // namespace
}  // namespace predastore::shard
