#pragma once

#include <algorithm>
#include <cstdint>
#include <span>

#include "shard/drives/drive_set.h"

namespace predastore::shard {

// The size for weights and balancing, which the files of other programs do not change. Those of
// the node's `drives` that stay on one file system divide it equally.
inline std::uint64_t nominal_bytes(const DriveStatus& status, std::span<const DriveInfo> drives) {
  if (status.size_bytes == 0) return status.capacity_bytes;
  std::uint64_t sharers = 0;
  // The size of a ZFS dataset excludes the data of the other datasets.
  std::uint64_t reachable_bytes =
      status.capacity_bytes - std::min(status.capacity_bytes, status.used_bytes);
  for (const DriveInfo& other : drives) {
    if (status.file_system == 0 || other.status.file_system != status.file_system) continue;
    reachable_bytes += other.status.used_bytes;
    if (!other.is_leaving) ++sharers;
  }
  const std::uint64_t bytes =
      std::max({status.size_bytes, status.capacity_bytes, reachable_bytes}) /
      std::max<std::uint64_t>(1, sharers);
  return status.limit_bytes == 0 ? bytes : std::min(bytes, status.limit_bytes);
}

}  // namespace predastore::shard
