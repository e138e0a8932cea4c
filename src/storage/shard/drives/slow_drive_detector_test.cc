#include "shard/drives/slow_drive_detector.h"

#include <gtest/gtest.h>

namespace predastore::shard {
namespace {

class SlowDrive : public ::testing::Test {
 protected:
  struct Load {
    Duration waiting{};
    std::uint64_t bytes_per_sample = 0;
    Duration sample_interval = 501ms;
  };
  bool is_slow_after(Duration duration, Load load) {
    for (const Instant end = now_ + duration; now_ < end;)
      detector_.sample(now_ += load.sample_interval, load.waiting, bytes_ += load.bytes_per_sample);
    return detector_.is_slow();
  }

  SlowDriveDetector detector_;
  Instant now_;
  std::uint64_t bytes_ = 0;
};

TEST_F(SlowDrive, sustained_stalls_are_reported_until_they_end) {
  EXPECT_FALSE(is_slow_after(30s, {.waiting = 2s}));
  EXPECT_TRUE(is_slow_after(1min, {.waiting = 2s}));
  EXPECT_TRUE(is_slow_after(4min, {}));
  EXPECT_FALSE(is_slow_after(1min, {}));
}

TEST_F(SlowDrive, a_hard_disk_a_saturated_drive_and_a_starved_process_are_not) {
  EXPECT_FALSE(is_slow_after(1h, {.waiting = 80ms}));
  EXPECT_FALSE(is_slow_after(1h, {.waiting = 2s, .bytes_per_sample = 1U << 20}));
  EXPECT_FALSE(is_slow_after(1h, {.waiting = 2s, .sample_interval = 2s}));
}

}  // namespace
}  // namespace predastore::shard
