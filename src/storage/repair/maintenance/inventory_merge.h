#pragma once

#include <optional>
#include <vector>

#include "repair/maintenance/own_shards.h"

namespace predastore::repair {

// Reads the shards of all drives in key order. Each drive has a cursor, so every index entry is
// read once. The entries that were read ahead may be out of date when they are returned.
class InventoryMerge {
 public:
  // `shards` outlives this. `page_size` is the read-ahead of each drive.
  InventoryMerge(OwnShards& shards, std::optional<ShardKey> after, std::size_t page_size);

  // The next shards up to `last`, if given. Once it has `count_min`, it stops at the end of a
  // chunk. A drive whose index is damaged counts as empty, unless no drive can be read.
  Task<Result<std::vector<shard::ShardInfo>>> take(std::optional<ShardKey> last,
                                                   std::size_t count_min);
  // False once a drive has failed, joined or left. The caller then needs a new merge.
  bool is_current() const { return failed_count_ == 0 && ids_ == shards_.drive_ids(); }

 private:
  struct DriveCursor {
    DriveId drive;
    std::optional<ShardKey> after;
    std::vector<shard::ShardInfo> page{};
    std::size_t next = 0;
    bool is_last_page = false;
  };

  Task<Result<void>> refill(DriveCursor* cursor);

  OwnShards& shards_;
  std::size_t page_size_;
  std::vector<DriveId> ids_;
  std::vector<DriveCursor> cursors_;
  std::size_t failed_count_ = 0;
};

}  // namespace predastore::repair
