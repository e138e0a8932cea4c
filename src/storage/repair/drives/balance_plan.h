#pragma once

#include <vector>

#include "shard/drives/drive_set.h"

// Between which drives of a node shards should move. Each pool is balanced by itself. Pure.
namespace predastore::repair {

// Where new shards end and moves as well, as shares of a drive.
struct Watermarks {
  double near_full = 0.85;
  double full = 0.95;
};

// The drives that should give shards away: first those that leave, then those that hold more than
// their share, the fullest first. None of the latter while the fullest and the emptiest drive
// differ by less than a tenth of a drive. A rebalance of the cluster empties the last drives of a
// pool.
std::vector<DriveId> crowded_drives(const std::vector<shard::DriveInfo>& drives);

// The drives that may take a shard of `from`, the emptiest first. None when `from` stays and has no
// more than its share.
std::vector<DriveId> takers_for(const std::vector<shard::DriveInfo>& drives, const DriveId& from,
                                Watermarks watermarks);

}  // namespace predastore::repair
