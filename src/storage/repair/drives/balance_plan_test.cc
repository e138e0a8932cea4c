#include "repair/drives/balance_plan.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace predastore::repair {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

constexpr std::uint64_t kGibi = std::uint64_t{1} << 30;

DriveId id(unsigned char number) {
  DriveId id;
  id.bytes[0] = std::byte{number};
  return id;
}

// A drive of 100 GiB.
shard::DriveInfo drive(unsigned char number, std::uint64_t live_gib) {
  shard::DriveInfo info;
  info.id = id(number);
  info.status.capacity_bytes = 100 * kGibi;
  info.status.live_bytes = info.status.used_bytes = live_gib * kGibi;
  return info;
}

TEST(BalancePlan, a_drive_beside_full_ones_gets_a_part_of_each) {
  std::vector<shard::DriveInfo> drives{drive(1, 94), drive(2, 95), drive(3, 94), drive(4, 0)};
  for (std::size_t i = 0; i < 3; ++i) drives[i].state = shard::DriveState::full;
  EXPECT_THAT(crowded_drives(drives), ElementsAre(id(2), id(3), id(1)));
  EXPECT_THAT(takers_for(drives, id(1), {}), ElementsAre(id(4)));
  // It gives no more than what is beyond its share.
  drives[0] = drive(1, 70);
  drives[3] = drive(4, 24);
  EXPECT_THAT(takers_for(drives, id(1), {}), IsEmpty());
  EXPECT_THAT(crowded_drives(drives), ElementsAre(id(2), id(3)));
}

TEST(BalancePlan, small_differences_are_left_alone) {
  EXPECT_THAT(crowded_drives({drive(1, 50), drive(2, 41), drive(3, 45)}), IsEmpty());
  EXPECT_THAT(crowded_drives({drive(1, 50)}), IsEmpty());
  EXPECT_THAT(crowded_drives({}), IsEmpty());
}

TEST(BalancePlan, a_drive_that_leaves_gives_all_and_gets_nothing) {
  std::vector<shard::DriveInfo> drives{drive(1, 1), drive(2, 50), drive(3, 48)};
  drives[0].is_leaving = true;
  EXPECT_THAT(crowded_drives(drives), ElementsAre(id(1)));
  EXPECT_THAT(takers_for(drives, id(1), {}), ElementsAre(id(3), id(2)));
  EXPECT_THAT(takers_for(drives, id(3), {}), IsEmpty());
  drives[0].status.live_bytes = 0;
  EXPECT_THAT(crowded_drives(drives), IsEmpty());
}

TEST(BalancePlan, drives_out_of_order_or_without_room_take_nothing) {
  std::vector<shard::DriveInfo> drives{drive(1, 80), drive(2, 0), drive(3, 0), drive(4, 9)};
  drives[1].state = shard::DriveState::failed;
  drives[2].state = shard::DriveState::full;  // other programs fill it
  EXPECT_THAT(takers_for(drives, id(1), {}), ElementsAre(id(4)));
  drives[0].state = shard::DriveState::rebuilding;
  EXPECT_THAT(takers_for(drives, id(1), {}), IsEmpty());
  EXPECT_THAT(crowded_drives(drives), IsEmpty());
}

TEST(BalancePlan, shards_move_only_within_their_pool) {
  std::vector<shard::DriveInfo> drives{drive(1, 70), drive(2, 70), drive(3, 30), drive(4, 1)};
  drives[2].pool = drives[3].pool = Pool::parse("hdd").value();
  EXPECT_THAT(crowded_drives(drives), ElementsAre(id(3)));
  drives[0].is_leaving = true;
  EXPECT_THAT(takers_for(drives, id(1), {}), ElementsAre(id(2)));
  drives[1].is_leaving = true;  // other nodes take these shards
  EXPECT_THAT(crowded_drives(drives), ElementsAre(id(3)));
}

TEST(BalancePlan, the_files_of_other_programs_move_no_shard) {
  std::vector<shard::DriveInfo> drives{drive(1, 17), drive(2, 17), drive(3, 17), drive(4, 17)};
  for (shard::DriveInfo& each : drives) each.status.size_bytes = 100 * kGibi;
  drives[3].status.capacity_bytes = 50 * kGibi;
  EXPECT_THAT(crowded_drives(drives), IsEmpty());
  drives[3].status.limit_bytes = 50 * kGibi;
  EXPECT_THAT(crowded_drives(drives), ElementsAre(id(4)));
}

TEST(BalancePlan, a_stuck_drive_is_scanned_again_only_if_a_shard_could_move) {
  const std::vector<shard::DriveInfo> drives{drive(1, 60), drive(2, 20), drive(3, 20)};
  StuckDrives stuck{Watermarks{}};
  EXPECT_FALSE(stuck.contains(drives, id(1)));
  stuck.add(drives, id(1));
  auto changed = drives;
  changed[0].status.written_bytes = 4 * kGibi;
  EXPECT_TRUE(stuck.contains(changed, id(1)));
  changed[0].status.written_bytes = 6 * kGibi;
  EXPECT_FALSE(stuck.contains(changed, id(1)));
  changed = drives;
  changed.push_back(drive(4, 0));
  EXPECT_FALSE(stuck.contains(changed, id(1)));
  changed = drives;
  changed[0].is_leaving = true;
  EXPECT_FALSE(stuck.contains(changed, id(1)));
}

}  // namespace
}  // namespace predastore::repair
