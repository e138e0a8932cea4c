#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string_view>
#include <vector>

#include "backup/scheduled_backups.h"
#include "journal/writer/appender.h"
#include "journal/writer/checkpoint_draft.h"
#include "journal/writer/checkpoint_lease.h"

namespace predastore::journal {

// Audits the files on the drives, writes checkpoints and deletes obsolete pieces, while this node
// leads. Fragments are never repaired: a new checkpoint replaces a chain that has lost redundancy.
// A node finishes its long checkpoint also after it has restarted or lost the leadership.
class Checkpointer final : public PeriodicTask {
 public:
  struct Parts {
    meta::RepairService& meta;
    raft::Replica& replica;
    backup::ScheduledBackups& backups;
    FragmentClient& client;
    DriveSurvey& survey;
    PieceWriter& writer;
    Appender& appender;
    std::function<Task<Result<void>>(const Catalog*)> check_branches;  // see RollbackGuard
    std::function<bool()> has_clients;
    Duration interval;  // between checkpoints, at most
  };
  Checkpointer(Environment env, Parts parts);

  bool is_enabled() const override {
    return may_have_draft_ || parts_.appender.tenure() != nullptr;
  }
  // See Departure::check_released(). Conflict: not yet.
  Result<void> check_released(DriveAddress leaving);
  // See CheckpointLease::admit().
  Result<void> admit_piece(const PieceName& piece);

 private:
  struct Audit {
    Instant repeat_at{};
    std::uint64_t survey_changes = 0;
    std::uint64_t appended_bytes = 0;  // of the tenure, at that time
    std::uint64_t checkpoint_bytes = 0;
    std::uint64_t journal_bytes = 0;  // since the checkpoint
    std::size_t segment_count = 0;    // likewise
    bool is_complete = false;         // every drive was listed
    std::optional<Instant> weakened_since{};
    std::set<DriveAddress> released{};  // leaving drives that a restore does not read
    bool uses_leaving_drive = false;
    bool offers_lease = true;  // a checkpoint may have been interrupted since the last audit
    CheckpointLease lease{};
    bool has_lagging_pool = false;  // it has missed a piece, and needs a checkpoint
    bool needs_mark = false;        // the chain of a pool has just ended early
    std::set<PieceName> spared{};   // the chains of pools that have missed the newest checkpoint
  };

  Task<Result<void>> run_once() override;
  Task<Result<void>> audit();
  void judge(const Catalog& catalog, const DriveSurvey::View& view, std::uint64_t index);
  // Returns whether the chain of a pool is weakened.
  bool judge_pools(const Catalog& catalog, const DriveSurvey::View& view, const PieceName& newest,
                   std::uint64_t index);
  void spare(const Catalog& catalog, const Chain& chain);
  std::string_view reason_for_checkpoint() const;  // empty: none is due
  Task<void> attempt_checkpoint(std::string_view reason);
  Task<void> remove_incomplete(Written written, bool is_finished);

  // checkpointer_pieces.cc
  Task<Result<PieceName>> write_checkpoint(Written* written);
  Task<void> resume_checkpoint();
  Task<Result<void>> continue_draft(PieceName* name);
  Task<void> close_draft(PieceName name, Result<void> outcome);
  Task<Result<void>> write_pieces(PieceName* name, Written* written);
  Task<Result<void>> confirm_piece(PieceName name);
  Task<Result<void>> wait_for_segments(std::uint64_t index);

  Environment env_;
  Parts parts_;
  CheckpointDraft draft_{env_.files, parts_.backups};
  bool may_have_draft_ = true;
  std::shared_ptr<Tenure> tenure_;  // null on a follower
  Audit audit_;
  Instant finished_at_{};  // the last attempt
  Duration duration_{};
  std::string_view last_reason_;
  int recent_attempts_ = 0;  // with that reason, for the backoff
  bool wants_fallback_ = false;
};

}  // namespace predastore::journal
