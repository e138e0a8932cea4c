#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <unordered_set>

#include "env/environment.h"
#include "meta/meta_service.h"
#include "model/new_shard.h"
#include "shard/drives/drive_set.h"

namespace predastore::repair {

// A node's log of new shards, as counts of entries.
struct NewShardCounts {
  std::uint64_t logged = 0;
  std::uint64_t confirmed = 0;
};

// Checks that the node has each shard that apply has logged for it, which a virtual machine that
// was reverted with its memory may not (docs/internals/drive_marks.md). Used on one loop.
//
// Order of writes: missing shards are queued for repair, the file stores the count of checked
// entries, and apply deletes them. So the file is never behind apply unless it was reverted.
class NewShardCheck {
 public:
  // `meta` and `drives` outlive this. An empty `path` disables the check.
  NewShardCheck(Environment env, NodeId self, meta::MetaService& meta, shard::DriveSet& drives,
                std::string path)
      : env_(std::move(env)), self_(self), meta_(meta), drives_(drives), path_(std::move(path)) {}

  // Saves the lookup of a shard that this process has made durable.
  void note_stored(const NewShard& shard);
  // True, once, if apply has deleted entries that this machine has not checked. The caller must
  // record the need for a full check before it calls advance().
  Task<bool> detect_gap(NewShardCounts log);
  // Checks the next batch, after detect_gap() with the same counts.
  Task<Result<void>> advance(NewShardCounts log);
  // Whether the last advance() has left entries unchecked.
  bool has_backlog() const { return has_backlog_; }

 private:
  Task<Result<void>> check_batch();
  Task<Result<bool>> is_missing(NewShard shard);

  Environment env_;
  NodeId self_;
  meta::MetaService& meta_;
  shard::DriveSet& drives_;
  std::string path_;
  std::unordered_set<std::size_t> stored_;  // hashes of entries
  std::uint64_t checked_ = 0;
  std::optional<std::uint64_t> saved_;  // the count in the file, once it is read
  bool has_backlog_ = false;
};

}  // namespace predastore::repair
