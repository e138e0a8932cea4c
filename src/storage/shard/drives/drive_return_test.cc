#include <gtest/gtest.h>

#include "shard/testing/drive_set_support.h"
#include "shard/testing/hanging_drive.h"

namespace predastore::shard {
namespace {

class AbsentDrive : public ::testing::Test {
 protected:
  static constexpr std::uint32_t kStoredShards = 30;

  void SetUp() override {
    machine_.options.make_access = [this](const std::string& /*directory*/) {
      return std::make_shared<testing::GatedAccess>(std::make_shared<testing::Gate>(machine_.clock),
                                                    machine_.files, machine_.blocking);
    };
    ASSERT_TRUE(machine_.open());
    for (std::uint32_t i = 0; i < kStoredShards; ++i) ASSERT_TRUE(machine_.put(i, 1 + i, 3000));
    id_ = info().id;
    ASSERT_TRUE(machine_.close());
  }
  DriveInfo info() const { return machine_.set->drives().at(1); }
  bool becomes(DriveState state) {
    return machine_.run_until([this, state] { return info().state == state; }, 60s);
  }
  void start_without_drive() {
    machine_.faults["/d1"] = "";
    ASSERT_TRUE(machine_.open());
    ASSERT_EQ(info().state, DriveState::failed);
  }
  void expect_return() {
    machine_.faults.clear();
    ASSERT_TRUE(becomes(DriveState::ok)) << info().problem;
    EXPECT_EQ(info().id, id_);
    EXPECT_FALSE(info().is_given_up);
    for (std::uint32_t i = 0; i < kStoredShards; ++i) machine_.expect_holds(i, 1 + i, 3000);
  }
  void unmount_briefly() {
    auto identity = machine_.disk.live_names.extract("/d1/drive.id");
    machine_.run_for(2 * kSpaceInterval);
    EXPECT_EQ(info().state, DriveState::failed);
    machine_.disk.live_names.insert(std::move(identity));
  }

  testing::DriveMachine machine_;
  DriveId id_;
};

TEST_F(AbsentDrive, opens_when_it_is_mounted) {
  start_without_drive();
  expect_return();
}

TEST_F(AbsentDrive, is_reconciled_if_it_was_given_up) {
  start_without_drive();
  ASSERT_TRUE(machine_.run_until([this] { return info().is_given_up; }, 60s));
  ASSERT_TRUE(machine_.run(machine_.set->mark_reconciled({id_})));
  expect_return();
  EXPECT_TRUE(info().is_unreconciled);
}

TEST_F(AbsentDrive, is_reconciled_if_it_left_while_in_use) {
  ASSERT_TRUE(machine_.open());
  unmount_briefly();
  expect_return();
  EXPECT_TRUE(info().is_unreconciled);
}

class RolledBackDrive : public AbsentDrive {
 protected:
  using Files = std::map<std::string, std::string>;

  Files snapshot() const {
    Files files;
    for (const auto& [path, inode] : machine_.disk.live_names) {
      if (path.starts_with("/d1/shards/")) files[path] = inode->live;
    }
    return files;
  }
  // In place, as ZFS does: open files stay usable.
  void roll_back(const Files& files) {
    for (const auto& [path, bytes] : snapshot()) {
      const auto inode = machine_.disk.live_names.at(path);
      inode->live = inode->durable = files.contains(path) ? files.at(path) : "";
      if (files.contains(path)) continue;
      machine_.disk.live_names.erase(path);
      machine_.disk.durable_names.erase(path);
    }
  }
  // Returns the number of a new shard on the drive.
  std::uint32_t write() {
    for (;; ++next_) {
      EXPECT_TRUE(machine_.put(next_, 1 + next_, 3000));
      if (machine_.is_on(1, next_) || HasFailure()) return next_++;
    }
  }
  void expect_loss_of(std::uint32_t number) {
    ASSERT_TRUE(machine_.run_until([this] { return info().is_unreconciled; }, 3 * kSpaceInterval));
    expect_return();
    EXPECT_EQ(machine_.stat(number).error().code, ErrorCode::NotFound);
  }

  std::uint32_t next_ = kStoredShards;
};

TEST_F(RolledBackDrive, opens_again_if_it_lacks_the_end_of_its_open_file) {
  ASSERT_TRUE(machine_.open());
  write();
  const Files files = snapshot();
  const std::uint32_t lost = write();
  roll_back(files);
  expect_loss_of(lost);
}

TEST_F(RolledBackDrive, opens_again_if_it_lacks_a_file_from_before_the_start) {
  const Files files = snapshot();
  ASSERT_TRUE(machine_.open());
  const std::uint32_t lost = write();
  ASSERT_TRUE(machine_.close());
  ASSERT_TRUE(machine_.open());
  roll_back(files);
  expect_loss_of(lost);
}

TEST_F(RolledBackDrive, is_suspect_if_later_writes_have_extended_the_file_again) {
  ASSERT_TRUE(machine_.open());
  write();
  const Files files = snapshot();
  write();
  machine_.run_for(2 * kSpaceInterval);
  roll_back(files);
  write();
  EXPECT_TRUE(machine_.run_until([this] { return is_suspect(info()); }, 2 * kSpaceInterval));
}

TEST_F(RolledBackDrive, is_not_assumed_after_a_compaction) {
  ASSERT_TRUE(machine_.open());
  for (std::uint32_t i = 0; i < kStoredShards; ++i) ASSERT_TRUE(machine_.remove(i));
  ASSERT_TRUE(machine_.close());
  ASSERT_TRUE(machine_.open());
  const Files before = snapshot();
  for (int round = 0; round < 3; ++round)
    ASSERT_TRUE(machine_.run(machine_.set->store(1)->compact_once()));
  for (const auto& [path, bytes] : before) ASSERT_FALSE(snapshot().contains(path));
  machine_.run_for(3 * kSpaceInterval);
  EXPECT_TRUE(machine_.failed.empty());
}

TEST_F(AbsentDrive, opens_after_a_failed_attempt_although_the_list_was_lost) {
  machine_.wipe("/data");
  start_without_drive();
  machine_.faults.clear();
  machine_.faults["/data/"] = "";
  EXPECT_FALSE(becomes(DriveState::ok));
  expect_return();
}

TEST_F(AbsentDrive, is_not_replaced_by_an_empty_foreign_or_copied_disk) {
  const std::string own = machine_.read_text("/d1/drive.id");
  DriveIdentity foreign = decode_drive_identity(own).value();
  foreign.node = NodeId{10};
  start_without_drive();
  machine_.disk.live_names.erase("/d1/drive.id");
  machine_.faults.clear();
  EXPECT_FALSE(becomes(DriveState::ok));
  EXPECT_EQ(machine_.read_text("/d1/drive.id"), "");
  for (const auto& text : {encode_drive_identity(foreign), machine_.read_text("/d0/drive.id")}) {
    machine_.write_text("/d1/drive.id", text);
    EXPECT_FALSE(becomes(DriveState::ok));
    EXPECT_EQ(machine_.read_text("/d1/drive.id"), text);
  }
  machine_.write_text("/d1/drive.id", own);
  expect_return();
}

TEST_F(AbsentDrive, returns_after_io_errors_only_if_it_was_mounted_again) {
  ASSERT_TRUE(machine_.open());
  machine_.faults["/d1/"] = "";
  for (std::uint32_t i = 0; i < 10 * kStoredShards; ++i) (void)machine_.get(i % kStoredShards);
  ASSERT_EQ(info().state, DriveState::failed);
  machine_.faults.clear();
  EXPECT_FALSE(becomes(DriveState::ok));
  unmount_briefly();
  expect_return();
}

TEST_F(AbsentDrive, that_failed_to_open_returns_when_it_is_mounted_again) {
  machine_.index_fault = "/d1/";
  ASSERT_TRUE(machine_.open());
  machine_.index_fault.reset();
  EXPECT_FALSE(becomes(DriveState::ok));
  unmount_briefly();
  expect_return();
}

}  // namespace
}  // namespace predastore::shard
