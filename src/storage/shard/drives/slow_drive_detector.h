#pragma once

#include <bitset>
#include <cstdint>
#include <utility>

#include "env/clock.h"

namespace predastore::shard {

// Detects a drive that stalls for a quarter of five minutes. Pure.
//
// Drives are not compared with each other, because a node may mix SSDs and hard disks. A saturated
// drive also has a long queue, but it transfers data. A suspended or starved process takes its
// samples late, and these do not count.
class SlowDriveDetector {
 public:
  static constexpr Duration kSampleInterval = 500ms;

  // `waiting` is the age of the drive's oldest operation, and `transferred_bytes` a running total.
  void sample(Instant now, Duration waiting, std::uint64_t transferred_bytes) {
    if (now - sampled_at_ < kSampleInterval) return;
    const bool is_late = now - std::exchange(sampled_at_, now) > kSampleInterval * 3 / 2;
    const std::uint64_t progress_bytes =
        transferred_bytes - std::exchange(transferred_bytes_, transferred_bytes);
    stalls_ <<= 1;
    stalls_[0] = !is_late && waiting > kSampleInterval && progress_bytes < kProgressMinBytes;
    is_slow_ = stalls_.count() >= stalls_.size() / (is_slow_ ? 10 : 4);
  }
  bool is_slow() const { return is_slow_; }

 private:
  static constexpr std::uint64_t kProgressMinBytes = 256U << 10;

  std::bitset<5min / kSampleInterval> stalls_;
  Instant sampled_at_;
  std::uint64_t transferred_bytes_ = 0;
  bool is_slow_ = false;
};

}  // namespace predastore::shard
