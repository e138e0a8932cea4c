#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>

#include "shard/index/file_usage.h"
#include "shard/index/shard_index.h"

// The index stores the live bytes and records of each file, so that opening a drive reads no entry.
// Older releases change entries without these counts. The counts therefore have their own mark,
// and every file of the table needs one. Calls that take the index block.
namespace predastore::shard {

// How one batch changes the counts.
class LiveChanges {
 public:
  void add(const IndexEntry& entry) { count(entry, 1); }
  void subtract(const IndexEntry& entry) { count(entry, -1); }
  // Gives the file a count of zero, unless it has one.
  void include(ShardFileId id) { changes_.try_emplace(id); }
  // Moves the changes to `batch`, which must be written before anybody else changes these counts.
  Result<void> move_to(kv::KeyValueStore& index, kv::Batch& batch);
  // Also writes the batch, and empties it.
  Result<void> write_with(kv::KeyValueStore& index, kv::Batch& batch);

 private:
  struct Change {
    std::int64_t bytes = 0;
    std::int64_t records = 0;
  };
  void count(const IndexEntry& entry, std::int64_t sign);

  std::map<ShardFileId, Change> changes_;
};

void erase_live_count(kv::Batch& batch, ShardFileId id);
void put_live_mark(kv::Batch& batch, Sequence last_decision);
Result<bool> has_live_mark(kv::KeyValueStore& index, Sequence last_decision);

// Adds the stored counts to `sizes`. Only the files that are not in the stored table, `unlisted`,
// may lack one. None: the counts are outdated or damaged, or one of their files is missing.
Result<std::optional<FileUsage>> load_live_counts(kv::KeyValueStore& index, Sequence last_decision,
                                                  FileUsage sizes,
                                                  const std::set<ShardFileId>& unlisted);
// Replaces all counts. Their mark is erased first and written last.
Result<void> store_live_counts(kv::KeyValueStore& index, Sequence last_decision,
                               const FileUsage& usage);

}  // namespace predastore::shard
