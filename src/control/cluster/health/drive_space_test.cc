#include "cluster/health/drive_space.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace predastore::cluster {
namespace {

struct Mebibytes {
  std::uint64_t capacity = 0;
  std::uint64_t used = 0;
  std::uint64_t reclaimable = 0;
};

shard::DriveInfo full_drive_of(Mebibytes sizes) {
  shard::DriveInfo drive;
  drive.state = shard::DriveState::full;
  drive.status.capacity_bytes = sizes.capacity << 20;
  drive.status.used_bytes = sizes.used << 20;
  drive.status.reclaimable_bytes = sizes.reclaimable << 20;
  return drive;
}

TEST(DriveSpace, deleting_is_advised_only_where_it_helps) {
  struct Case {
    Mebibytes sizes;
    bool helps;
    const char* text;
  };
  for (const Case& each : {Case{{1000, 936, 20}, true, "20.0 MiB are reclaimable"},
                           Case{{500, 500, 0}, false, "deletes can fail too"},
                           Case{{48, 0, 0}, false, "a drive keeps 64.0 MiB free"}}) {
    ClusterReport report;
    NodeReport& node = report.nodes.emplace_back();
    node.may_hold_data = true;
    node.drives = {full_drive_of(each.sizes)};
    EXPECT_THAT(describe_space(node.drives.front()), ::testing::HasSubstr(each.text));
    EXPECT_EQ(does_deleting_help(report), each.helps) << each.text;
  }
}

TEST(DriveSpace, writable_space_excludes_the_reserve_and_includes_garbage) {
  NodeReport node;
  node.drives = {full_drive_of({100, 30, 10}), full_drive_of({100, 30, 0}),
                 full_drive_of({48, 0, 0})};
  EXPECT_EQ(writable_bytes(node, 0.95), 22U << 20);
  for (shard::DriveInfo& drive : node.drives) drive.status.file_system = 7;
  EXPECT_EQ(writable_bytes(node, 0.95), 16U << 20);
}

}  // namespace
}  // namespace predastore::cluster
