#pragma once

#include <vector>

#include "config/config.h"
#include "shard/drives/drive_set.h"

namespace predastore::drives {

inline std::vector<shard::DrivePart> drive_parts_of(const node::Config& config) {
  std::vector<shard::DrivePart> parts;
  for (const node::DriveEntry& entry : node::drives_of(config))
    parts.push_back({{entry.directory, entry.place, nullptr, entry.pool},
                     entry.capacity_bytes,
                     entry.is_leaving});
  return parts;
}

// What the configuration says of what a drive does by itself.
inline void set_upkeep(shard::ShardStoreOptions& options, const node::Upkeep& upkeep) {
  options.compaction_bytes_per_second = upkeep.compaction_bytes_per_second;
  options.scrub_bytes_per_second = upkeep.scrub_bytes_per_second;
  options.scrub_period = std::chrono::hours{upkeep.scrub_period_hours};
}

}  // namespace predastore::drives
