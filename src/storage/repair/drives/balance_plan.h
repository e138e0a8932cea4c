#pragma once

#include <cstdint>
#include <map>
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

// Crowded drives whose last scan found no shard that can move. Another scan is useful only with a
// new taker, or after the drive has written a twentieth of its size.
class StuckDrives {
 public:
  explicit StuckDrives(Watermarks watermarks) : watermarks_(watermarks) {}

  void add(const std::vector<shard::DriveInfo>& drives, const DriveId& id);  // as before the scan
  bool contains(const std::vector<shard::DriveInfo>& drives, const DriveId& id) const;
  void clear() { scans_.clear(); }

 private:
  struct Scan {
    std::vector<DriveId> takers;
    std::uint64_t written_bytes = 0;
  };
  Watermarks watermarks_;
  std::map<DriveId, Scan> scans_;
};

}  // namespace predastore::repair
