#pragma once

#include <cstdint>
#include <deque>
#include <list>
#include <memory>
#include <unordered_map>
#include <vector>

#include "env/sync.h"
#include "segment/record.h"

namespace predastore::shard {

struct Decision;
struct ShardTry;

struct QueuedRecord {
  segment::RecordHeader header;  // all but file, offset and sequence
  Buffer payload;
  std::shared_ptr<ShardTry> attempt;   // none: a tombstone
  std::shared_ptr<Decision> decision;  // none: a segment
  SemaphoreHold window;                // of attempt, so it goes first
  SemaphoreHold budget;
};

// Holds back the segments of each shard until they form a run that is worth a seek. Without it,
// concurrent uploads interleave on the disk. No client waits for a segment before its commit.
class RunCollector {
 public:
  using Queue = std::deque<QueuedRecord>;

  // Adds a segment to its shard's run, and returns the size of that run.
  std::uint64_t add(QueuedRecord record, Instant now);
  // These append complete runs to `queue`.
  void release(const ShardTry* attempt, Queue& queue);
  void release_oldest(std::uint64_t remaining_bytes_max, Queue& queue);

  std::uint64_t size_bytes() const { return size_bytes_; }
  std::size_t record_count() const { return record_count_; }

 private:
  struct Run {
    Instant started_at;
    std::vector<QueuedRecord> records;
    std::uint64_t size_bytes = 0;
    std::size_t copied_count = 0;
  };
  void copy_slow_runs(Instant now);

  std::list<Run> runs_;  // oldest first
  std::unordered_map<const ShardTry*, std::list<Run>::iterator> run_of_;
  std::uint64_t size_bytes_ = 0;
  std::size_t record_count_ = 0;
  Instant copied_at_{};
};

}  // namespace predastore::shard
