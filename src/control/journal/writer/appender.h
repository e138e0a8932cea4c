#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "journal/compare/comparison.h"
#include "journal/writer/piece_writer.h"
#include "journal/writer/tenure.h"
#include "meta/state/state_machine.h"

namespace predastore::journal {

// Copies applied log entries to the drives, while this node leads. Used on one loop.
class Appender final : public PeriodicTask {
 public:
  struct Parts {
    raft::Replica& replica;
    meta::StateMachine& state;
    FragmentClient& client;
    DriveSurvey& survey;
    PieceWriter& writer;
    std::function<void()> on_resumed;
  };
  Appender(Environment env, Parts parts);

  // Null unless this node leads and has found the end of the journal.
  std::shared_ptr<Tenure> tenure() const;
  // Fails if another leader may have been elected before the call. Otherwise the state has every
  // entry that was committed before it.
  Task<Result<void>> confirm(std::shared_ptr<Tenure> expected, Instant deadline);
  // NotFound if the log lacks the entry.
  Task<Result<std::uint32_t>> load_link(std::uint64_t index);
  void flush_through(std::uint64_t index);  // without the usual delay

  // Since the drives last had every change. After an election it counts from the election.
  Duration lag() const;
  const std::optional<Error>& failure() const { return failure_; }  // of the last run
  // For raft::ReplicaOptions. A follower gets it from the leader.
  std::uint64_t retained_after() const { return retained_after_; }
  void set_retained_after(std::uint64_t index) { retained_after_ = index; }

  Task<Result<Cutoff>> current_cutoff();
  // That of a recovery, until RollbackGuard has stored it.
  const Cutoff& unstored_cutoff() const { return unstored_cutoff_; }
  void set_unstored_cutoff(const Cutoff& cutoff) { unstored_cutoff_ = cutoff; }

 private:
  // Entries that have been read from the log, and are not durable on the drives.
  struct Batch {
    std::string bytes{};
    raft::CommittedEntry last{};
    std::optional<Instant> flush_at{};
    bool has_changes = false;  // other than the ticks of an idle cluster
  };

  Task<Result<void>> run_once() override;
  Instant next_run(Instant now) override;
  Task<Result<void>> resume();
  Task<Result<bool>> continue_after(Piece tip, Tenure* fresh);
  Task<Result<void>> append();
  Task<Result<void>> read_through(std::uint64_t index);
  Task<Result<void>> flush(JournalKey key);
  std::uint64_t next_index() const;
  void retain_after(std::uint64_t index);

  Environment env_;
  Parts parts_;
  std::shared_ptr<Tenure> tenure_;
  Batch batch_;
  Cutoff unstored_cutoff_;
  bool is_log_broken_ = false;  // entries after the last segment cannot be read
  std::uint64_t wanted_index_ = 0;
  std::uint64_t retained_after_ = 0;
  Instant protected_at_;
  std::optional<Error> failure_;
};

}  // namespace predastore::journal
