#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string_view>
#include <vector>

#include "backup/scheduled_backups.h"
#include "journal/writer/appender.h"

namespace predastore::journal {

// Audits the files on the drives, writes checkpoints and deletes obsolete pieces, while this node
// leads. Fragments are never repaired: a new checkpoint replaces a chain that has lost redundancy.
class Checkpointer final : public PeriodicTask {
 public:
  struct Parts {
    meta::RepairService& meta;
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

  bool is_enabled() const override { return parts_.appender.tenure() != nullptr; }
  // See Departure::check_released(). Conflict: not yet.
  Result<void> check_released(DriveAddress leaving);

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
    bool has_lagging_pool = false;  // it has missed a piece, and needs a checkpoint
    std::set<PieceName> spared{};   // the chains of pools that have missed the newest checkpoint
  };

  Task<Result<void>> run_once() override;
  Task<Result<void>> audit();
  void judge(const Catalog& catalog, const DriveSurvey::View& view, std::uint64_t index);
  // Returns whether the chain of a pool is weakened.
  bool judge_pools(const Catalog& catalog, const DriveSurvey::View& view, const PieceName& newest,
                   std::uint64_t index);
  std::string_view reason_for_checkpoint() const;  // empty: none is due
  Task<void> attempt_checkpoint(std::string_view reason);
  Task<Result<PieceName>> write_checkpoint(Written* written);
  Task<Result<PieceName>> write_pieces(backup::BackupSource* source, Written* written);
  Task<void> remove_incomplete(Written written, bool is_finished);
  Task<Result<void>> wait_for_segments(std::uint64_t index);

  Environment env_;
  Parts parts_;
  std::shared_ptr<Tenure> tenure_;
  Audit audit_;
  Instant finished_at_{};  // the last attempt
  Duration duration_{};
  std::string_view last_reason_;
  int recent_attempts_ = 0;  // with that reason, for the backoff
  bool wants_fallback_ = false;
};

}  // namespace predastore::journal
