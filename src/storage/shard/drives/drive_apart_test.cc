// Shards of one chunk on the drives of one node: never two on one drive, whatever fails when.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>

#include "shard/testing/drive_set_support.h"
#include "shard/testing/hanging_drive.h"

namespace predastore::shard {
namespace {

using testing::DriveMachine;
using testing::Gate;
using testing::GatedAccess;
using testing::key_of;
using testing::segments_of;
using ::testing::SizeIs;
using testing::stamp_of;

constexpr std::uint32_t kSizeBytes = 150'000;

RoleSet others_of(std::uint8_t role, std::uint8_t width) {
  RoleSet others;
  for (std::uint8_t i = 0; i < width; ++i) {
    if (i != role) others.add(ShardRole{i});
  }
  return others;
}

struct Written {
  Result<void> result;
  std::vector<ShardDrive> drives;
  ShortDriveId own(std::uint8_t role) const {
    const auto found = std::ranges::find(drives, ShardRole{role}, &ShardDrive::role);
    return found == drives.end() ? ShortDriveId{} : found->drive;
  }
};

Task<Written> write_apart(DriveSet* set, ShardKey key, ShardStamp stamp, RoleSet apart,
                          Instant deadline) {
  Written written;
  auto writer = co_await set->begin(key, stamp, apart, deadline);
  if (!writer) {
    written.result = writer.error();
    co_return written;
  }
  written.result =
      co_await (*writer)->append(segments_of(stamp.write_id.value(), kSizeBytes), deadline);
  if (written.result) written.result = co_await (*writer)->commit(deadline);
  if (written.result) written.drives = (*writer)->drives();
  co_return written;
}

class DriveApart : public ::testing::Test {
 protected:
  using Pending = std::shared_ptr<std::optional<Written>>;

  void open(std::size_t drive_count, std::uint64_t seed = 1) {
    machine_ = std::make_unique<DriveMachine>(seed, drive_count);
    machine_->options.make_access = [this](const std::string& directory) {
      auto& gate = gates_[directory];
      gate = std::make_shared<Gate>(machine_->clock);
      return std::make_shared<GatedAccess>(gate, machine_->files, machine_->blocking);
    };
    ASSERT_TRUE(machine_->open());
  }
  void TearDown() override { machine_.reset(); }

  Pending begin(std::uint32_t chunk, std::uint8_t role, std::uint8_t width,
                std::uint32_t generation = 1) {
    auto pending = std::make_shared<std::optional<Written>>();
    const std::uint64_t write_id = chunk * 1000 + generation * 100 + role + 1;
    machine_->start(
        write_apart(machine_->set.get(), key_of(chunk, role), stamp_of(write_id, generation),
                    others_of(role, width), machine_->soon()),
        pending);
    return pending;
  }
  Written finish(const Pending& pending) {
    EXPECT_TRUE(machine_->run_until([&] { return pending->has_value(); }, 60s));
    return pending->value();
  }
  Written put(std::uint32_t chunk, std::uint8_t role, std::uint8_t width,
              std::uint32_t generation = 1) {
    return finish(begin(chunk, role, width, generation));
  }
  std::size_t place_of(ShortDriveId drive) {
    const auto drives = machine_->set->drives();
    const auto is_it = [drive](const DriveInfo& info) { return short_id(info.id) == drive; };
    return static_cast<std::size_t>(std::ranges::find_if(drives, is_it) - drives.begin());
  }

  std::map<std::string, std::shared_ptr<Gate>> gates_;
  std::unique_ptr<DriveMachine> machine_;
};

TEST_F(DriveApart, roles_that_begin_together_do_not_meet_on_one_drive) {
  open(3);
  for (std::uint32_t chunk = 0; chunk < 20; ++chunk) {
    std::vector<Pending> all;
    for (std::uint8_t role = 0; role < 3; ++role) all.push_back(begin(chunk, role, 3));
    std::set<ShortDriveId> drives;
    for (std::uint8_t role = 0; role < 3; ++role) {
      const Written written = finish(all[role]);
      ASSERT_TRUE(written.result) << written.result.error().to_string();
      const ShortDriveId drive = written.own(role);
      drives.insert(drive);
      EXPECT_TRUE(
          machine_->run(machine_->set->store(place_of(drive))->is_indexed(key_of(chunk, role)))
              .value());
    }
    EXPECT_THAT(drives, SizeIs(3));
  }
}

TEST_F(DriveApart, without_a_free_drive_a_shard_is_refused) {
  open(2);
  EXPECT_TRUE(put(1, 0, 3).result);
  EXPECT_TRUE(put(1, 1, 3).result);
  const Written third = put(1, 2, 3);
  ASSERT_FALSE(third.result);
  EXPECT_EQ(third.result.error().code, ErrorCode::Unavailable);
  EXPECT_THAT(third.result.error().detail, ::testing::HasSubstr("no drive is available"));
  // The chunk is the reason, not the node.
  EXPECT_TRUE(put(2, 2, 3).result);
}

TEST_F(DriveApart, a_drive_that_dies_under_a_shard_is_replaced_by_a_free_one_only) {
  open(4);
  for (std::uint32_t chunk = 0; chunk < 12; ++chunk) {
    std::vector<Pending> all;
    for (std::uint8_t role = 0; role < 3; ++role) all.push_back(begin(chunk, role, 3));
    machine_->faults["/d1"] = "write";
    std::set<ShortDriveId> drives;
    for (std::uint8_t role = 0; role < 3; ++role) {
      const Written written = finish(all[role]);
      ASSERT_TRUE(written.result) << written.result.error().to_string();
      drives.insert(written.own(role));
    }
    EXPECT_THAT(drives, SizeIs(3));
    machine_->faults.clear();
    if (machine_->set->drives()[1].state == DriveState::failed) return;
  }
  FAIL() << "the drive was never written to";
}

TEST_F(DriveApart, a_hanging_drive_costs_one_time_out_and_not_one_for_each_shard) {
  open(3);
  gates_.at("/d1")->hang();
  std::vector<Pending> all;
  for (std::uint8_t role = 0; role < 3; ++role) all.push_back(begin(1, role, 3));
  std::size_t stored = 0;
  for (const Pending& pending : all) stored += finish(pending).result ? 1 : 0;
  EXPECT_EQ(stored, 2U);
  const Instant begun = machine_->clock.now();
  stored = 0;
  for (std::uint8_t role = 0; role < 3; ++role) stored += put(2, role, 3).result ? 1 : 0;
  EXPECT_EQ(stored, 2U);
  EXPECT_LT(machine_->clock.now() - begun, 1s);
}

TEST_F(DriveApart, a_later_shard_names_the_drives_of_the_others) {
  open(4);
  std::vector<ShortDriveId> drives;
  for (std::uint8_t role = 0; role < 3; ++role) drives.push_back(put(1, role, 3).own(role));
  const Written again = put(1, 1, 3, 2);
  ASSERT_TRUE(again.result);
  ASSERT_THAT(again.drives, SizeIs(3));
  EXPECT_EQ(again.own(0), drives[0]);
  EXPECT_EQ(again.own(2), drives[2]);
  EXPECT_NE(again.own(1), drives[0]);
  EXPECT_NE(again.own(1), drives[2]);
}

// What a crash between a commit and the removal of what it replaced leaves.
TEST_F(DriveApart, an_old_copy_does_not_keep_a_drive_from_taking_a_shard) {
  open(2);
  const std::size_t place = place_of(put(1, 0, 2).own(0));
  auto left = machine_->set->store(1 - place)->create(key_of(1, 0), stamp_of(7, 0));
  ASSERT_TRUE(
      machine_->run(testing::write_shard(std::move(left), segments_of(7, 1000), machine_->soon())));
  const Written written = put(1, 1, 2);
  ASSERT_TRUE(written.result) << written.result.error().to_string();
  EXPECT_EQ(place_of(written.own(1)), 1 - place);
}

// Some drives fail or hang while the shards of many chunks are written, and again while what is
// missing is made anew. The shards that the node has answered for are apart, always.
class DriveApartProperty : public DriveApart, public ::testing::WithParamInterface<std::uint64_t> {
 protected:
  void disturb() {
    const std::size_t drive = machine_->random.below(machine_->options.drives.size());
    const std::string directory = "/d" + std::to_string(drive);
    switch (machine_->random.below(5)) {
      case 0: machine_->faults[directory] = "write"; break;
      case 1: machine_->faults[directory] = "sync"; break;
      case 2: gates_.at(directory)->hang(); break;
      default: calm(); break;
    }
  }
  void calm() {
    machine_->faults.clear();
    for (auto& [directory, gate] : gates_) gate->answer_again();
  }
  // What the layout would say: role and drive of all that is stored.
  void write_missing(std::uint32_t chunk, std::uint8_t width, std::uint32_t generation) {
    std::map<std::uint8_t, Pending> all;
    auto& stored = stored_[chunk];
    for (std::uint8_t role = 0; role < width; ++role) {
      if (stored.contains(role)) continue;
      all[role] = begin(chunk, role, width, generation);
      if (machine_->random.below(4) == 0) disturb();
      if (machine_->random.below(2) == 0) machine_->settle();
    }
    for (const auto& [role, pending] : all) {
      const Written written = finish(pending);
      if (!written.result) continue;
      for (const ShardDrive& shard : written.drives) {
        const bool is_known = shard.role.value() == role || stored.contains(shard.role.value());
        if (is_known) stored[shard.role.value()] = shard.drive;
      }
    }
    std::set<ShortDriveId> drives;
    for (const auto& [role, drive] : stored)
      EXPECT_TRUE(drives.insert(drive).second) << "chunk " << chunk << " role " << int{role};
  }
  std::map<std::uint32_t, std::map<std::uint8_t, ShortDriveId>> stored_;
};

TEST_P(DriveApartProperty, no_two_shards_of_a_chunk_share_a_drive) {
  fakes::TestRandom random{GetParam()};
  const auto width = static_cast<std::uint8_t>(2 + random.below(4));
  open(width + random.below(3), GetParam());
  for (std::uint32_t chunk = 1; chunk <= 15; ++chunk) write_missing(chunk, width, 1);
  for (std::uint32_t chunk = 1; chunk <= 15; ++chunk) write_missing(chunk, width, 2);
  calm();
}

INSTANTIATE_TEST_SUITE_P(Seeds, DriveApartProperty, ::testing::Range<std::uint64_t>(1, 41));

}  // namespace
}  // namespace predastore::shard
