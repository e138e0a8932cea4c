#pragma once

#include <algorithm>
#include <cstdint>

#include "shard/drives/drive_set.h"
#include "shard/space/space_rules.h"

namespace predastore::shard {

// What a rebalance may still fill of a drive: up to half way between the two watermarks. The rest
// is for clients, whose writes end in NoSpace at the high one, and for repairs.
inline std::uint64_t room_for_moves(const DriveInfo& drive, double near_full_share,
                                    double full_share) {
  if (drive.state != DriveState::ok && drive.state != DriveState::near_full) return 0;
  ShardStoreOptions options;
  options.near_full_share = near_full_share;
  options.full_share = full_share;
  const SpaceLimits limits = space_limits(options, drive.status.capacity_bytes);
  const std::uint64_t limit_bytes =
      (limits.near_full_bytes + limits.full_bytes) / 2 + drive.status.reclaimable_bytes;
  return limit_bytes - std::min(limit_bytes, drive.status.used_bytes);
}

}  // namespace predastore::shard
