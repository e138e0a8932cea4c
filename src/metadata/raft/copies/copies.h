#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "env/environment.h"
#include "env/sync.h"
#include "raft/copies/copy_inspection.h"
#include "raft/copies/copy_records.h"
#include "raft/copies/log_copy.h"
#include "raft/reaction.h"
#include "raft/replica.h"

namespace predastore::raft {

struct PlannedDrive {
  std::string place;
  DriveId id;  // changes when the drive is replaced
  bool is_working = true;
  bool is_lost = false;  // for I/O errors, so its disk must be unmountable
  bool is_leaving = false;
  bool holds_active_copy = false;  // or fails together with the drive that does
  // Every write waits for all copies, so the other drives get one only if these do not suffice.
  bool is_preferred = true;
  std::uint64_t disk = 0;  // drives with the same one fail together; 0: unknown
};

// The drives that the node has now, and the redundancy that it needs.
struct CopyPlan {
  std::size_t wanted = 1;            // copies, including the active one
  std::vector<PlannedDrive> drives;  // at least one
};

struct CopiesOptions {
  std::string data_dir;            // in which the metadata is in use
  std::vector<std::string> files;  // more that a copy gets as they are; need not be there
  LogLocator locate_log;
  std::function<std::shared_ptr<CopyDrive>(const std::string& place)> open_drive;
  // Verifies the checksums inside a file of a checkpoint. Blocks; may be empty.
  std::function<Result<void>(const std::string& path)> verify_file;
  // Commands that an idle node also logs. They get no commit mark, so that disks can sleep.
  std::function<bool(const std::string& command)> is_idle_command;
  // Nothing is created on a drive that lacks this file: it may be an empty mount point.
  std::string drive_marker_file;
  Duration scrub_period = 24h;  // zero: standby copies are verified only after a start
  std::uint64_t log_file_bytes = 8u << 20;
  // The state is copied again when the log after it has so much, and half of what the state has.
  std::uint64_t log_bytes = 64u << 20;
  std::uint64_t bytes_per_second = 64u << 20;  // of a state that is copied
  Duration answers_within = 5s;                // after the own log, before a copy is dropped
  Duration retry_after = 60s;                  // a drive on which a copy failed
  // The replica here has failed, and another copy has everything: the process is to end, since the
  // next one goes on with that copy.
  std::function<void(const std::string& reason)> on_left;
  // A drive has appeared that knows newer metadata. No write is acknowledged any more.
  std::function<void(const std::string& reason)> on_diverged;
};

struct CopiesStatus {
  std::size_t wanted = 1;
  std::size_t whole = 1;            // in sync and verified, including the active one
  std::size_t drives_to_spare = 0;  // that may be lost, and a start still finds the newest
  std::string problem;              // why there are fewer than wanted
  Duration delay{};                 // that the passive copies add to an append
  std::string slow_place{};         // the drive of a copy that is much slower than the active one
  std::string return_place{};       // a preferred drive whose copy the next start makes active
  std::vector<DriveId> active_drives{};   // that fail together with the active copy
  std::vector<DriveId> passive_drives{};  // with a copy that is in sync
};

// Copies of a replica's log, vote and state on other drives of its node, for a group that cannot do
// without this node. Who is in order has everything: what one does not store in time is
// acknowledged only after the drives have agreed that it is out (CopyRecords). A start goes on from
// any copy that they name (copy_choice.h).
//
// Used by the voter. begin_*() and finish() belong to its writer's turn, one after the other; what
// was begun may be under way beside the own log's write. Order of writes: a term is stored by all
// before an entry of that term is begun anywhere, so that an index and a term name one entry only.
class Copies {
 public:
  struct Source {
    StateMachine& state;
    std::function<std::optional<Snapshot>(StatePoint)> describe;
    std::function<bool()> is_wanted;    // by a group of so many voters
    std::function<void()> wake_writer;  // tidy() is wanted soon
  };

  // `others` have everything that `own` has, as the records say. If the id of `own` is zero,
  // the node has no copies yet, and nothing is written until a plan wants some.
  Copies(Environment env, CopiesOptions options, std::unique_ptr<CopyRecords> records, CopyName own,
         std::vector<std::shared_ptr<LogCopy>> others);
  ~Copies();  // after close()

  // The start has found no usable copy. Until resume(), the records stay unchanged, so that a
  // missing drive can return, and a replica in the data directory must not be opened.
  void suspend(Diagnosis diagnosis) { suspension_ = std::move(diagnosis); }
  const std::optional<Diagnosis>& suspension() const { return suspension_; }
  // The data directory has a new replica of a group that serves without this node.
  Task<Result<void>> resume();

  // Before the voter writes anything: those in order get what they lack. `log` outlives halt().
  Task<Result<void>> join(std::string log_directory, EntryLog* log, HardState state);
  void begin_vote(HardState state);
  void begin_append(const std::vector<Entry>& entries);
  void begin_settle();
  // All that are in order have what was begun. An error: nothing may be acknowledged.
  Task<Result<void>> finish();
  // In the writer's turn, now and then: takes in a new copy, and trims.
  Task<Result<void>> tidy(HardState state);
  // The log begins anew with another state.
  Task<Result<void>> drop_all(std::string reason);
  // A copy that is being made lacks what is after this.
  std::optional<std::uint64_t> needed_log() const { return needed_log_; }

  // Makes copies and renews their states, until halt().
  Task<void> run(Source source);
  void halt();
  // Polls `planner` until close(), and adapts the copies and their quorum to the plan.
  void follow(std::function<CopyPlan()> planner);
  // Applies the current plan immediately. On success nothing depends on a removed drive any more.
  Task<Result<void>> apply_drive_changes();
  // Unavailable: too few of the earlier drives are left, which no new drive can make up for.
  Result<void> check_drive_quorum() const;
  // Whether failing over would help a replica whose own file system is full.
  Task<bool> has_standby_with_space();
  // The replica here has failed for good. True: another copy is in order and takes its place.
  Task<bool> leave(std::string reason);
  Task<void> close();

  // Verifies the passive copies now, and replaces a damaged one.
  void request_scrub() { is_scrub_requested_ = true; }
  bool is_scrub_pending() const;
  // The passive copies that failed in the last round that verified any.
  std::uint64_t scrub_findings() const { return scrub_findings_; }

  CopiesStatus status() const;
  bool has_standby() const { return has_standby_; }  // any thread

 private:
  struct Write {
    std::shared_ptr<LogCopy> copy;
    std::shared_ptr<Pending<void>> done;
    std::optional<Instant> append_started_at{};
  };
  struct Failure {
    std::shared_ptr<LogCopy> copy;
    std::string reason;
  };
  std::vector<CopyName> names() const;
  Task<Result<void>> agree(std::vector<CopyName> whole);
  void note_agreed();
  Task<Result<void>> drop(std::vector<Failure> failures);
  Task<Result<void>> rejoin(std::shared_ptr<LogCopy> copy, HardState state);
  Task<Result<void>> take_in(HardState state);
  Task<Result<void>> complete(std::shared_ptr<LogCopy> copy, HardState state);
  bool is_active() const { return own_.id != 0; }
  bool has_copies_to_drop() const;
  void mark_faulty(LogCopy& copy, std::string reason);
  std::string describe_shortfall() const;

  // copies_watch.cc
  Task<void> watch();
  Task<Result<void>> update();
  const PlannedDrive* planned(const CopyDrive& drive) const;
  std::vector<std::string> removed_places() const;
  Task<void> open_drive(PlannedDrive drive, bool is_replaced);
  Task<void> check_drive(PlannedDrive planned_drive);
  Task<Result<bool>> knows_newer_metadata(CopyRecords::Contents found);
  Task<Result<void>> activate();
  Task<void> check_copies_exist();
  Task<Result<void>> drop_unplanned();
  Task<bool> is_idle_through(std::uint64_t index);
  Task<void> store_mark();

  // copies_upkeep.cc
  Task<Result<void>> update_has_copies_file();
  Task<void> look();
  Task<void> maintain(std::shared_ptr<LogCopy> copy);
  Task<Result<bool>> scrub(std::shared_ptr<LogCopy> copy);
  Task<Result<void>> scrub_log(std::shared_ptr<LogCopy> copy);
  Task<Result<void>> throttle(std::size_t bytes);
  bool can_hold_copy(const CopyDrive& drive) const;
  bool has_copy(const CopyDrive& drive) const;
  bool is_free(const CopyRecords::Slot& slot) const;
  bool is_eligible(const CopyDrive& drive) const;
  bool may_retry(const CopyDrive& drive) const;
  std::shared_ptr<CopyDrive> free_drive() const;
  Task<Result<void>> make(std::shared_ptr<CopyDrive> drive);
  Task<Result<void>> copy_state(std::shared_ptr<LogCopy> copy);
  Task<Result<void>> verify_source(std::string path);
  Task<Result<void>> switch_state(std::shared_ptr<LogCopy> copy, SnapshotManifest manifest);
  Task<Result<std::uint64_t>> copy_file(std::shared_ptr<CopyDrive> drive, std::string from,
                                        std::string to);
  Task<Result<void>> copy_small_files(std::shared_ptr<LogCopy> copy);
  Task<Result<void>> begin_log(std::shared_ptr<LogCopy> copy);
  std::string checkpoint_here() const;
  bool is_in_order(const std::shared_ptr<LogCopy>& copy) const;

  Environment env_;
  CopiesOptions options_;
  std::unique_ptr<CopyRecords> records_;
  CopyName own_;
  std::optional<Diagnosis> suspension_;
  std::vector<std::shared_ptr<LogCopy>> others_;
  std::vector<Write> writes_;
  bool is_agreed_ = true;      // the drives have what names() says, and nothing later
  std::string log_directory_;  // in the data directory
  EntryLog* log_ = nullptr;
  std::optional<Source> source_;
  std::shared_ptr<LogCopy> candidate_;  // has nearly all, and waits for the writer's turn
  std::optional<Error> candidate_error_;
  std::optional<std::uint64_t> needed_log_;
  std::map<std::string, Instant> not_before_;  // when a drive is tried again
  std::string problem_;
  bool is_wanted_;         // else enough other nodes have the metadata, which names() says as well
  bool has_left_ = false;  // nothing is acknowledged any more
  bool is_halted_ = true;
  bool is_closed_ = false;
  bool is_scrub_requested_ = false;
  bool is_scrubbing_ = false;  // on request
  bool has_verified_in_round_ = false;
  std::uint64_t scrub_findings_ = 0;
  bool is_own_readable_ = true;
  std::optional<bool> has_copies_file_;  // whether kHasCopiesFile exists, if known
  std::optional<bool> has_had_records_;  // of an inactive node, if known
  std::atomic<bool> has_standby_;
  std::uint64_t replica_ = 0;  // see load_replica_digest()
  std::function<CopyPlan()> planner_;
  CopyPlan plan_;
  std::string quorum_problem_;
  Instant mark_at_{};
  CommitMark mark_{};
  std::uint64_t idle_through_ = 0;  // the entries after `mark_` are idle up to here
  Instant throttled_until_{};
  Signal changed_;
  Signal watch_wanted_;
  Semaphore update_turn_;
  Semaphore log_reads_;  // run() does not return while the watcher reads `log_`
  TaskGroup tasks_;
};

}  // namespace predastore::raft
