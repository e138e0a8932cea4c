#include "cluster/topology/node_rooms.h"

#include <gtest/gtest.h>

namespace predastore::cluster {
namespace {

class NodeRooms : public ::testing::Test {
 protected:
  NodeRooms() {
    report_.near_full_share = 0.25;
    report_.full_share = 0.5;
    node_.is_up = true;
    node_.drives.resize(2);
    for (shard::DriveInfo& drive : node_.drives) {
      drive.status.capacity_bytes = 200ULL << 30;
      drive.status.used_bytes = 20ULL << 30;
      drive.status.reclaimable_bytes = 5ULL << 30;
    }
  }
  std::uint64_t gibibytes(ring::Rooms rooms) const {
    std::uint64_t sum = 0;
    for (const ring::DriveRoom& drive : rooms[node_.id]) sum += drive.free_bytes;
    return sum >> 30;
  }

  ClusterReport report_;
  NodeReport& node_ = report_.nodes.emplace_back();
};

TEST_F(NodeRooms, the_free_space_of_a_shared_file_system_counts_once) {
  EXPECT_EQ(gibibytes(empty_rooms(report_)), 200U);
  EXPECT_EQ(gibibytes(free_rooms(report_)), 170U);
  for (shard::DriveInfo& drive : node_.drives) drive.status.file_system = 7;
  EXPECT_EQ(gibibytes(free_rooms(report_)), 90U);
}

TEST_F(NodeRooms, a_failed_drive_makes_the_size_unknown_until_it_is_removed) {
  node_.drives[0].state = shard::DriveState::failed;
  EXPECT_TRUE(empty_rooms(report_).empty());
  EXPECT_EQ(gibibytes(free_rooms(report_)), 85U);
  node_.drives[0].is_leaving = true;
  EXPECT_EQ(gibibytes(empty_rooms(report_)), 100U);
}

TEST_F(NodeRooms, the_files_of_other_programs_change_the_free_space_but_not_the_size) {
  for (shard::DriveInfo& drive : node_.drives) {
    drive.status.size_bytes = 200ULL << 30U;
    drive.status.capacity_bytes = 100ULL << 30U;
  }
  EXPECT_EQ(gibibytes(empty_rooms(report_)), 200U);
  EXPECT_EQ(gibibytes(free_rooms(report_)), 70U);
  for (shard::DriveInfo& drive : node_.drives) drive.status.file_system = 7;
  EXPECT_EQ(gibibytes(empty_rooms(report_)), 100U);
}

}  // namespace
}  // namespace predastore::cluster
