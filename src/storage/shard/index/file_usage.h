#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "shard/index/shard_index.h"

namespace predastore::shard {

// How much of each shard file still counts: what compaction decides by. Live are the records of
// shards in the index; all else (superseded, removed, of tries that were given up, padding,
// footers, tombstones) is garbage. The index stores these counts too (live_counts.h).
//
// A drive has up to a million files, so they are ordered by id and by garbage share, and no
// operation visits all of them.
class FileUsage {
 public:
  // A file with less to gain is not worth a copy, even on a full drive.
  static constexpr double kReclaimableShareMin = 0.01;

  struct File {
    std::uint64_t size_bytes = 0;
    std::uint64_t live_bytes = 0;
    std::uint64_t live_record_count = 0;
    std::uint64_t needed_tombstone_count = 0;  // as far as compaction has checked them
    bool is_sealed = false;

    // An upper bound for the size of a copy, with its header, padding and footer.
    std::uint64_t compacted_bytes() const;
    std::uint64_t reclaimable_bytes() const;
    std::uint64_t garbage_bytes() const {
      return size_bytes > live_bytes ? size_bytes - live_bytes : 0;
    }
  };

  void set_size(ShardFileId id, std::uint64_t size_bytes);
  void set_live(ShardFileId id, const File& counted);  // takes its live bytes and records
  void seal(ShardFileId id);
  void set_needed_tombstones(ShardFileId id, std::uint64_t count);
  void forget(ShardFileId id);
  void add(const IndexEntry& entry) { count(entry, 1); }
  void subtract(const IndexEntry& entry) { count(entry, -1); }

  bool contains(ShardFileId id) const { return files_.contains(id); }
  File get(ShardFileId id) const;  // all zeros for an unknown file
  std::size_t file_count() const { return files_.size(); }
  std::uint64_t live_bytes() const { return live_bytes_; }
  std::uint64_t reclaimable_bytes() const { return reclaimable_bytes_; }
  // The file with the lowest id above `after`.
  std::optional<ShardFileId> next_file(std::optional<ShardFileId> after) const;
  // The sealed file with the largest reclaimable share, at least `share_min`, that is not excluded.
  std::optional<ShardFileId> most_wasteful(
      double share_min, const std::function<bool(ShardFileId)>& is_excluded) const;

 private:
  using Rank = std::pair<double, ShardFileId>;  // the negated reclaimable share comes first

  static std::optional<Rank> rank_of(ShardFileId id, const File& file);
  void replace(ShardFileId id, File& file, const File& changed);
  void count(const IndexEntry& entry, std::int64_t sign);

  std::map<ShardFileId, File> files_;
  std::set<Rank> by_garbage_;  // sealed files
  std::uint64_t live_bytes_ = 0;
  std::uint64_t reclaimable_bytes_ = 0;
};

}  // namespace predastore::shard
