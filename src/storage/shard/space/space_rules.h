#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "shard/index/file_usage.h"
#include "shard/store/shard_store.h"

// When a drive is full, and when it compacts. These functions are pure, so that tests can run them
// at any drive size.
namespace predastore::shard {

struct SpaceLimits {
  std::uint64_t near_full_bytes = 0;
  std::uint64_t full_bytes = 0;
  std::uint64_t file_bytes = 0;  // at which a new shard file is sealed
};
SpaceLimits space_limits(const ShardStoreOptions& options, std::uint64_t capacity_bytes);

struct DriveSpace {
  SpaceLimits limits;
  std::uint64_t used_bytes = 0;  // including the writes that are queued or waiting
  std::uint64_t reclaimable_bytes = 0;
  std::uint64_t file_system_free_bytes = 0;
};

enum class Admission : std::uint8_t { accept, wait_for_compaction, reject };
Admission admission_of(const DriveSpace& space);
// Reclaimable space counts as free, unless writes have to wait for it.
bool is_near_full(const DriveSpace& space);

struct CompactionPlan {
  double share_min = 1;         // of a file that must be reclaimable; 1: nothing is copied
  bool is_urgent = false;       // writes are about to wait
  double bytes_per_second = 0;  // 0: unlimited
};
CompactionPlan plan_compaction(const ShardStoreOptions& options, const DriveSpace& space,
                               bool has_clients);

// Extends `victims` with the most wasteful files, until their live records fill one new file.
inline constexpr std::size_t kVictimsMax = 16;
void pick_victims(const FileUsage& usage, const DriveSpace& space, double share_min,
                  const std::function<bool(ShardFileId)>& is_excluded,
                  std::vector<ShardFileId>& victims);

}  // namespace predastore::shard
