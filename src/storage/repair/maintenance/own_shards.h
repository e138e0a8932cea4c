#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "model/layout.h"
#include "shard/shard_service.h"

namespace predastore::repair {

// The shards on the drives of this node, as the audit sees them: also while they are kept
// from readers. Outlives who uses it.
class OwnShards {
 public:
  virtual ~OwnShards() = default;
  // What is stored, in the order of the keys, after `after`; at most `count_max`.
  virtual Task<Result<std::vector<shard::ShardInfo>>> inventory(std::optional<ShardKey> after,
                                                                std::size_t count_max) = 0;
  // The drives that are online, and the inventory of one. By default, all count as one drive.
  virtual std::vector<DriveId> drive_ids() const { return {DriveId{}}; }
  virtual Task<Result<std::vector<shard::ShardInfo>>> inventory_of(DriveId,
                                                                   std::optional<ShardKey> after,
                                                                   std::size_t count_max) {
    return inventory(after, count_max);
  }
  // False: some drive is out of order or being opened, so that what is not in the inventory may be
  // there all the same.
  virtual bool is_whole() const = 0;
  // The sum of ShardInfo::live_bytes over the inventory; 0: unknown.
  virtual std::uint64_t live_bytes() const { return 0; }
  // Whether reading the inventory could spin up a disk.
  virtual bool has_resting_drive() const { return false; }
  // Durable when it returns. A shard that is not there is no error.
  virtual Task<Result<void>> remove(std::vector<shard::ShardRemoval> removals,
                                    Instant deadline) = 0;
  // The drive that holds the shard. Zero if it is not found, or if drives have no ids.
  virtual Task<ShortDriveId> drive_of(ShardKey, WriteId, Instant) { co_return ShortDriveId{}; }
};

// The key before this one in their order; none before the first.
std::optional<ShardKey> key_before(ShardKey key);

// The highest shard key of a chunk. None if `chunk` is not a chunk key.
std::optional<ShardKey> last_shard_of(std::string_view chunk);

// A shard key as the cursor of a pass, and back.
std::string shard_cursor(const ShardKey& key);
std::optional<ShardKey> shard_key_of(std::string_view cursor);

inline bool is_same_chunk(const ShardKey& one, const ShardKey& other) {
  return one.object_id == other.object_id && one.chunk_index == other.chunk_index;
}

// Whether the layout references exactly this write of the shard on this node.
bool is_named(const ChunkLayout& layout, NodeId node, const shard::ShardInfo& info);

}  // namespace predastore::repair
