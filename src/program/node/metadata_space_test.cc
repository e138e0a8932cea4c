#include "node/metadata_space.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace predastore::node {
namespace {

TEST(MetadataSpace, inline_objects_stop_with_the_shards_of_a_shared_drive_of_any_size) {
  for (std::uint64_t size = 100U << 20; size < 30'000'000'000'000; size += size / 2) {
    SCOPED_TRACE(size);
    shard::DriveInfo drive;
    drive.status.capacity_bytes = size;
    drive.status.file_system = 1;
    const auto with_free = [&](std::uint64_t bytes) {
      return metadata_room({size, bytes, 1}, {drive}, 0.95);
    };
    const std::uint64_t watermark = std::max(size / 20, shard::kDriveReserveBytes);
    EXPECT_FALSE(with_free(watermark + 4096).is_near_full);
    EXPECT_EQ(with_free(watermark + 4096).check_after, 100ms);
    EXPECT_TRUE(with_free(watermark - 4096).is_near_full);
    EXPECT_FALSE(with_free(watermark / 4 * 3).is_full) << "compaction must not stop uploads";
    EXPECT_TRUE(with_free(33U << 20).is_full) << "uploads must stop before the journal";

    const RaftLogSizes log = raft_log_sizes({size, size, 1}, 256U << 20);
    EXPECT_FALSE(with_free(size - log.retained_bytes - 4 * log.file_bytes).is_near_full);
  }
}

TEST(MetadataSpace, other_programs_may_use_most_of_a_large_file_system) {
  EXPECT_FALSE(metadata_room({1'000'000'000'000, 10'000'000'000, 1}, {}, 0.95).is_near_full);
  EXPECT_TRUE(metadata_room({1'000'000'000'000, 1'000'000'000, 1}, {}, 0.95).is_near_full);
}

}  // namespace
}  // namespace predastore::node
