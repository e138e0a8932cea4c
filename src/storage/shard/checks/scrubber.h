#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "env/sync.h"
#include "shard/checks/file_verifier.h"
#include "shard/checks/scrub_record.h"

namespace predastore::shard {

// Schedules the passes over one drive, and decides whether the drive is suspect
// (docs/internals/drives.md). A pass reads the journal's files, and then the shard files by id.
// Used on the drive's loop.
//
// Order of writes: the record marks the drive as suspect; the repair queue gets the findings of a
// file; the record's cursor passes that file; after the last file, the record clears the mark.
class Scrubber {
 public:
  struct Hooks {
    std::function<void(const Damage&)> report;
    std::function<void(ShardFileId)> rewrite;
    std::function<std::uint64_t()> transferred_bytes;  // by other reads and writes of shards
  };
  Scrubber(Environment env, std::shared_ptr<const ShardStoreOptions> options,
           std::shared_ptr<kv::KeyValueStore> index, std::shared_ptr<DriveWriter> writer,
           ScrubRecord record, Hooks hooks);

  Task<void> run();  // until stop()
  void stop();

  // Starts a priority pass, unless one is running.
  void request_pass();
  // Damage that a read or compaction has found.
  void note_damage(const Damage& damage);
  // Before run(). Recovery cannot tell damage from a write that a crash has torn, so the drive is
  // suspect until this file has been compared with the index.
  void recheck(ShardFileId id) { rechecks_.insert(id); }
  struct Opening {
    std::int64_t started_ms = 0;
    std::int64_t identity_created_ms = 0;
    std::map<ShardFileId, std::int64_t> recovered_files;  // see LoadedDrive
  };
  // Before run(), which starts by checking the end of every file. After a crash, or if the drive
  // was copied, it also verifies the files that were written last.
  void note_opening(Opening opening);
  void note_io_error();
  ScrubStatus status() const;

 private:
  // The shard file that is being read.
  struct CurrentFile {
    ShardFileId id{};
    std::uint64_t offset_bytes = 0;  // verified up to here
    std::uint64_t read_bytes = 0;
    std::set<std::uint64_t> damage{};  // fingerprints
    std::set<ShardKey> reported_shards{};
  };

  void start_pass(bool has_priority);
  Task<void> run_rechecks();
  Task<void> check_files();
  Task<void> examine_file(ShardFileId id);
  Task<void> run_pass();
  void end_pass();
  Task<Result<void>> scrub_file(ShardFileId id);
  Task<Result<void>> scrub_journal();
  Task<void> compare_directory_if_due();

  void note_finding(const Damage& damage);
  bool is_new(const Damage& damage);
  bool is_behind_cursor(const Damage& damage) const;
  void mark_suspect();
  Task<void> queue_findings();
  bool hand_over_journal_files();

  Task<bool> after_read(RunPlace verified);
  Task<void> pace(std::uint64_t size_bytes, bool has_priority);
  bool is_burst_complete();
  Task<void> rest_until(Instant until);
  Task<void> pause_until(Instant until);
  void save_soon();
  Task<void> save_if_due();
  bool is_periodic() const { return options_->scrub_period > Duration::zero(); }
  bool is_interrupted() const { return is_stopping_ || has_new_pass_; }

  Environment env_;
  std::shared_ptr<const ShardStoreOptions> options_;
  std::shared_ptr<DriveWriter> writer_;
  Hooks hooks_;
  FileVerifier verifier_;
  ScrubRecord record_;
  Signal wake_;
  bool is_stopping_ = false;
  bool has_new_pass_ = false;  // it replaces the pass that run() is working on

  std::set<ShardFileId> rechecks_;
  std::map<ShardFileId, std::int64_t> recovered_files_;
  std::vector<ShardFileId> unchecked_files_;          // those that existed at the opening
  std::optional<std::int64_t> interrupted_check_ms_;  // a restart has ended the check since then
  bool has_passes_started_ = false;
  CurrentFile file_;
  std::set<ShardKey> unqueued_shards_;
  std::set<std::string> damaged_journal_files_;  // of this pass
  std::string problem_;
  int failed_pass_count_ = 0;  // consecutive ones

  Instant opened_at_;
  Instant next_pass_at_;
  Instant compared_at_;  // the directory with the file table
  Instant save_at_ = kNever;
  Instant step_started_at_;
  Instant busy_until_;
  Instant next_burst_at_{};
  std::uint64_t burst_read_bytes_ = 0;
  std::uint64_t transferred_bytes_ = 0;
};

}  // namespace predastore::shard
