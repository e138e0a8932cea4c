#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "shard/index/live_counts.h"
#include "shard/index/shard_index.h"

namespace predastore::shard {

// Rebuilds an index from the records of all files, in any order of files, with bounded memory: the
// headers are put into a scratch family of the index, sorted there by shard, and decided shard by
// shard in the order of their sequences, by the rules of the running store: a commit of a lower
// generation than is held does not count, a tombstone takes what is held of its generation or
// older. A record that compaction copied and had not yet removed is met twice and counts once. All
// calls block.
class IndexReplay {
 public:
  IndexReplay(kv::KeyValueStore& index, DriveId drive) : index_(index), drive_(drive) {}
  Result<void> clear();  // nothing to do in a store that was just made
  // Instead of clear(): keeps the index, which has all decisions up to `mark`, and applies only
  // later ones. Repeating an interrupted replay gives the same index.
  Result<void> resume(Sequence mark);
  // After resume(): add() gets every record after `sequence`. A missing one ends the drive's run.
  void expect_all_after(Sequence sequence) { complete_after_ = sequence; }
  Result<void> add(const std::vector<segment::RecordHeader>& records);
  // Decides, and writes the mark, without which the index counts as lost, last of all.
  Result<void> finish(Sequence last_decision);
  std::vector<Damage> take_damage() { return std::move(damage_); }

 private:
  using Records = std::vector<segment::RecordHeader>;
  struct KeyState {
    std::optional<IndexEntry> held;
    std::vector<ShardFileId> dead;
  };
  Sequence last_complete() const;
  Result<KeyState> stored_state(const std::string& key) const;
  Result<void> decide(const Records& records, kv::Batch& batch);
  std::optional<IndexEntry> apply(std::optional<IndexEntry> held,
                                  const std::vector<const segment::RecordHeader*>& decisions,
                                  const Records& records);
  std::optional<IndexEntry> entry_of(const segment::RecordHeader& commit,
                                     const Records& records) const;

  kv::KeyValueStore& index_;
  DriveId drive_;
  std::optional<Sequence> mark_;  // set by resume()
  std::vector<Damage> damage_;
  LiveChanges live_;
  bool has_live_counts_ = false;  // they were current at the mark
  std::optional<Sequence> complete_after_;
  std::vector<std::pair<Sequence, Sequence>> added_;  // ranges of consecutive records after it
  std::optional<Sequence> first_broken_;              // the first commit without all its segments
};

}  // namespace predastore::shard
