#pragma once

#include <algorithm>
#include <chrono>

#include "env/clock.h"

// What lets idle hard disks spin down (docs/internals/drives.md).
namespace predastore {

// A disk without a write for this long may be asleep. Reads prove nothing: they may be cached.
inline constexpr Duration kMaySleepAfter = std::chrono::minutes{2};
// Added to the timeouts of such a disk.
inline constexpr Duration kSpinUpAllowance = std::chrono::seconds{25};

inline constexpr Duration kBurstIntervalMax = std::chrono::hours{24};

// Periodic work on the data drives runs in bursts that start together, so that they wake a disk
// once. Returns the first start after `after`: midnight UTC, or a multiple of `interval` since
// then.
inline Instant next_burst(const Clock& clock, Instant after,
                          Duration interval = kBurstIntervalMax) {
  const Duration wall = clock.wall_now().time_since_epoch() % std::chrono::hours{24};
  const Duration in_day = (wall + (after - clock.now())) % kBurstIntervalMax;
  const Duration since_midnight = in_day < Duration::zero() ? in_day + kBurstIntervalMax : in_day;
  return after +
         std::min(interval - (since_midnight % interval), kBurstIntervalMax - since_midnight);
}

}  // namespace predastore
