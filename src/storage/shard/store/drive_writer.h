#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "env/environment.h"
#include "env/sync.h"
#include "kv/kv.h"
#include "segment/record.h"
#include "shard/index/file_usage.h"
#include "shard/index/shard_index.h"
#include "shard/space/space_rules.h"
#include "shard/store/run_collector.h"
#include "shard/store/shard_file.h"
#include "shard/store/shard_store.h"

namespace predastore::shard {

struct GroupPayloads;

// One try at writing one shard, shared by its writer and its records in the queue.
struct ShardTry {
  ShardTry(Clock& clock, ShardKey shard_key, ShardStamp shard_stamp, std::uint64_t window_bytes)
      : key(shard_key), stamp(shard_stamp), window(clock, window_bytes) {}
  ShardKey key;
  ShardStamp stamp;
  Semaphore window;
  std::uint32_t segment_count = 0;  // taken
  std::uint64_t logical_size_bytes = 0;
  std::uint32_t crc32 = 0;
  std::size_t queued_count = 0;
  std::uint64_t uncommitted_bytes = 0;  // written, but not in the index yet
  Duration space_wait{};                // how long it has waited for compaction

  bool is_closed = false;  // its commit was asked for
  bool yields = false;     // to a shard of the same generation that is stored
  WriteId stored_instead;  // that one; zero: none was there
  ShardReceipt receipt;
  std::vector<Extent> extents;  // of what is written
  std::optional<Error> error;   // final
};

// Somebody who waits for a commit or a tombstone.
struct Decision {
  explicit Decision(Clock& clock) : changed(clock) {}
  std::optional<Result<void>> result;
  Signal changed;
};

// How much of a file is durable.
struct FileEnd {
  ShardFileId file_id;
  std::uint64_t size_bytes = 0;
  std::optional<std::uint64_t> last_group_offset_bytes{};  // none: the file was never appended to
  friend bool operator==(const FileEnd&, const FileEnd&) = default;
};

struct LostWrite {
  ShardFileId file_id;
  std::uint64_t offset_bytes = 0;
  bool has_left_gap = false;  // later writes have extended the file again
};

// Takes the records of all shards of one drive and makes them durable in groups, by one task; see
// ShardStore for the order of writes. A group that holds no decision is written but not synced.
// Segments pass through a RunCollector before they enter the queue.
class DriveWriter {
 public:
  struct Start {
    RunId run;
    Sequence last_sequence;
    Sequence last_decision;
    std::uint64_t used_bytes = 0;
    FileUsage usage;                    // of all files, which are sealed
    std::vector<FileEnd> newest_files;  // the newest is the last

    // Leaves a gap, in case the last sequences that were used are unreadable.
    std::uint64_t first_sequence() const {
      return last_sequence == Sequence{} ? 1 : last_sequence.value() + (1U << 16);
    }
  };
  DriveWriter(Environment env, std::shared_ptr<const ShardStoreOptions> options,
              std::shared_ptr<kv::KeyValueStore> index, std::shared_ptr<DriveReaders> readers,
              Start start);

  Task<void> run();                // until stop() and everything that was queued is written
  Task<void> run_index_flushes();  // until stop(); beside run(), so that no commit waits for one
  void stop();
  // After run() has ended: seals the open file.
  Task<Result<void>> finish();

  Task<Result<void>> append(std::shared_ptr<ShardTry> attempt, Segment segment, Instant deadline);
  Task<Result<void>> commit(std::shared_ptr<ShardTry> attempt, Instant deadline);
  Task<Result<WriteId>> commit_unless_stored(std::shared_ptr<ShardTry> attempt, Instant deadline);
  Task<Result<void>> remove(std::vector<ShardRemoval> removals, Instant deadline);
  void begin(const std::shared_ptr<ShardTry>& attempt) { open_tries_.insert(attempt.get()); }
  void purge(const std::shared_ptr<ShardTry>& attempt);

  void release_index() { index_.reset(); }  // after finish()

  Result<void> available() const;  // an error: why nothing is written any more
  Result<void> readable() const { return is_read_only() ? Result<void>{} : available(); }
  // NoSpace if no record fits, not even after compaction.
  Result<void> admit_shard();
  Task<Result<void>> refresh_capacity();  // from the file system
  Task<void> doubt_index();               // so that the next open rebuilds it
  void fill(DriveStatus& status) const;

  // What a step of compaction changed in the index.
  struct Compacted {
    std::map<ShardFileId, std::uint64_t> added_file_bytes;   // sealed files
    std::vector<std::pair<IndexEntry, IndexEntry>> entries;  // before, after
  };
  using CompactionStep = std::function<Result<Compacted>(kv::KeyValueStore&)>;
  // Runs `step` on a drive thread and accounts for its changes, while no group is decided. An error
  // fails the index.
  Task<Result<void>> commit_compaction(CompactionStep step);
  const FileUsage& usage() const { return usage_; }
  std::uint64_t written_bytes() const { return counters_.written_bytes; }
  Instant synced_at() const { return synced_at_; }  // or opened
  Sequence last_decision() const { return last_decision_; }
  // The open run, and its last durable decision. Covers every shard that is committed so far.
  const ShardReceipt& position() const { return position_; }
  std::uint64_t used_bytes() const { return used_bytes_; }
  const SpaceLimits& limits() const { return limits_; }
  DriveSpace space_for_compaction() const;
  Signal& compaction_wanted() { return compaction_wanted_; }
  // After each round. Writes wait only for a compaction that makes progress.
  void note_compaction(bool has_freed_space);
  void set_needed_tombstones(ShardFileId id, std::uint64_t count) {
    usage_.set_needed_tombstones(id, count);
  }
  // Files that hold segments of shards without a commit so far: they look like garbage and are not.
  std::set<ShardFileId> files_in_use() const;
  void expect_removal(ShardFileId id);  // before the file is deleted
  void file_removed(ShardFileId id);
  // Looks for the newest write that was durable at the previous call, by the path of its file.
  Task<std::optional<LostWrite>> find_lost_write();
  // The file's path may no longer lead to the file that is open, so the next group starts another.
  void stop_appending(ShardFileId id) {
    if (open_ && open_->id == id) open_->is_damaged = true;
  }
  // Once this returns, no further shard is committed with records in the file.
  Task<void> note_lost_file(ShardFileId id);
  // Null unless records are being appended to this file.
  const FooterBuilder* footer_of_open_file(ShardFileId id) const {
    return open_ && open_->id == id ? &open_->footer : nullptr;
  }
  // The drive rejects writes from now on, and reads too unless the error is NoSpace.
  void fail_index(Error error);
  const std::optional<Error>& failure() const { return failed_; }
  bool is_index_failed() const { return failed_.has_value() || is_index_doubtful_; }

 private:
  // What the index holds of a key, and what the group makes of it.
  struct KeyState {
    std::optional<IndexEntry> held;
    std::vector<ShardFileId> dead;
  };
  using KeyStates = std::map<ShardKey, KeyState>;
  using HeldTries = std::map<ShardKey, std::optional<HeldTry>>;
  struct Placed {
    QueuedRecord record;
    bool is_refused = false;  // not written; `outcome` is its answer
    Result<void> outcome;
  };
  struct OpenFile {
    ShardFileId id;
    std::shared_ptr<File> file;
    std::uint64_t size_max_bytes = 0;
    std::uint64_t end_bytes = 0;          // all before it is written
    std::uint64_t durable_end_bytes = 0;  // all before it was synced
    FooterBuilder footer;
    bool is_damaged = false;
  };
  using Group = std::vector<Placed>;

  // An index that ran out of space lacks only decisions that were not acknowledged, and compaction
  // has stopped. So it still locates every acknowledged shard.
  bool is_read_only() const { return failed_ && failed_->code == ErrorCode::NoSpace; }
  bool has_room() const;  // for one more record
  bool has_room_for_rejected() const;
  std::set<ShardFileId> files_of_open_shards() const;
  std::uint64_t bytes_used_with(std::uint64_t size_bytes) const;
  std::uint64_t reclaimable_bytes() const;
  DriveSpace space_for_writes() const;
  Task<Result<void>> wait_for_room(std::shared_ptr<ShardTry> attempt, Instant deadline);
  Error reject_shard(std::uint64_t written_bytes);
  void note_garbage();
  void note_error(const Error& error);
  static Result<void> check_segment(const ShardTry& attempt, const Segment& segment);
  Task<void> write_next();
  Task<Result<void>> ensure_room();
  Task<Result<void>> begin_file();
  Task<Result<void>> seal_file();
  Task<void> record_sealed_file(std::uint64_t size_bytes);
  Task<void> abandon_file();
  bool fits(std::uint64_t group_bytes, std::uint64_t group_records) const;
  MutableByteSpan group_memory(std::size_t size_bytes);
  Group take_group();
  Task<void> write_group(Group& group);
  Task<Result<KeyStates>> look_up(const Group& group);
  void refuse_conflicts(Group& group, const KeyStates& states) const;
  void decide(Placed& placed, HeldTries& held) const;
  Buffer lay_out(Group& group, GroupPayloads& payloads);
  Task<Result<void>> store_group(Group& group, const KeyStates& states);
  void note_written(const Group& group, ByteSpan bytes);
  void note_durable(const FileEnd& end);
  Task<Result<void>> update_index(const Group& group, KeyStates states);
  Task<void> note_failed_commits(const Group& group, KeyStates states, ShardFileId file_id);
  void answer(Group& group, const Result<void>& result);
  void enqueue(QueuedRecord record);
  void collect(QueuedRecord record);
  std::size_t queued_record_count() const { return queue_.size() + runs_.record_count(); }
  void account_removal(const QueuedRecord& record);
  Task<Result<void>> await_decision(std::shared_ptr<Decision> decision, Instant deadline);

  Environment env_;
  std::shared_ptr<const ShardStoreOptions> options_;
  std::shared_ptr<kv::KeyValueStore> index_;
  std::shared_ptr<DriveReaders> readers_;
  Semaphore budget_;
  RunCollector runs_;
  std::deque<QueuedRecord> queue_;
  std::uint64_t queued_bytes_ = 0;  // in the queue and in the runs
  Signal work_;
  Signal file_sealed_;
  Signal compaction_wanted_;
  Signal space_changed_;
  bool is_compaction_stuck_ = false;      // it freed nothing, although the drive was full
  std::size_t unflushed_file_count_ = 0;  // sealed since the last flush of the index
  bool stopping_ = false;
  std::optional<Error>
      failed_;  // the index is gone: nothing is written until the drive is reopened
  bool is_index_doubtful_ = false;
  std::shared_ptr<void> memory_;  // of the last group, used again unless somebody still holds it
  std::size_t memory_bytes_ = 0;
  std::optional<OpenFile> open_;
  std::set<ShardFileId> abandoned_;
  std::set<ShardFileId> lost_;
  std::uint64_t next_sequence_;
  Sequence last_decision_;
  ShardReceipt position_;
  std::uint64_t used_bytes_;
  std::uint64_t capacity_bytes_ = 0;
  std::uint64_t file_system_free_bytes_ = 0;
  SpaceLimits limits_;
  std::uint64_t rejected_bytes_ = 0;  // the space that a rejected shard needed, until it is free
  SpaceInfo file_system_;
  Semaphore index_lock_;
  FileUsage usage_;
  std::vector<FileEnd> newest_files_;    // several, because compaction may delete the newest
  std::optional<FileEnd> expected_end_;  // by the next find_lost_write()
  std::set<const ShardTry*> open_tries_;
  DriveStatus counters_;
  Instant synced_at_ = env_.clock.now();
};

std::unique_ptr<ShardWriter> make_shard_writer(std::shared_ptr<DriveWriter> drive,
                                               std::shared_ptr<ShardTry> attempt);

}  // namespace predastore::shard
