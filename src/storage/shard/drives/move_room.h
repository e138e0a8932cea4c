#pragma once

#include <algorithm>
#include <cstdint>

#include "shard/drives/drive_set.h"

namespace predastore::shard {

// What a rebalance may still fill of a drive: up to half way between the two watermarks. The rest
// is for clients, whose writes end in NoSpace at the high one, and for repairs.
inline std::uint64_t room_for_moves(const DriveInfo& drive, double near_full_share,
                                    double full_share) {
  if (drive.state != DriveState::ok && drive.state != DriveState::near_full) return 0;
  const auto capacity = static_cast<double>(drive.status.capacity_bytes);
  const auto reserve = static_cast<double>(ShardStoreOptions{}.reserve_bytes);
  const double full = std::min(full_share * capacity, capacity - reserve);
  const double limit = full * (near_full_share + full_share) / 2 / full_share;
  return static_cast<std::uint64_t>(
      std::max(0.0, limit - static_cast<double>(drive.status.used_bytes)));
}

}  // namespace predastore::shard
