#pragma once

#include <functional>
#include <set>
#include <string_view>
#include <vector>

#include "backup/restore.h"
#include "journal/restore/piece_reader.h"
#include "journal/restore/restore_plan.h"

namespace predastore::journal {

struct VerifiedPlan {
  RestorePlan plan;
  backup::BackupCheck checkpoint{};
  std::int64_t recovery_point_ms = 0;        // the time of the last entry, or of the checkpoint
  std::uint64_t last_history = 0;            // see backup::StateSource
  std::vector<NodeRecord> nodes{};           // at the recovery point
  backup::KeyInventory keys{};               // likewise
  std::vector<raft::CommittedEntry> tail{};  // commands from a Raft log, after those of the journal
};

// Moves the recovery point to the end of `tail` (see ReplicaPosition), if that continues the plan.
void extend_by_log(VerifiedPlan& verified, const std::vector<raft::CommittedEntry>& tail);

// Restores the metadata from a checkpoint and the journal. Holds one piece at a time.
class DriveRestore {
 public:
  using Progress = std::function<void(std::uint64_t done_bytes, std::uint64_t total_bytes)>;
  DriveRestore(Environment env, PieceReader& reader, Progress progress)
      : env_(env), reader_(reader), progress_(std::move(progress)) {}

  // Reads everything that the restore needs, and plans again whenever it finds damage. Writes
  // nothing.
  Task<Result<VerifiedPlan>> verify(Catalog catalog, RestoreTarget target);
  // As backup::restore_state().
  Task<Result<meta::StateSummary>> restore(VerifiedPlan verified, cluster::LocalNode local,
                                           cluster::OpenKv open_kv);

 private:
  class CheckpointInput;
  void start_pass(const Chain& chain);
  Task<Result<Buffer>> read(Piece piece);
  Task<Result<std::vector<raft::CommittedEntry>>> read_commands(Piece segment,
                                                                const RestorePlan* plan);
  Task<Result<VerifiedPlan>> verify_plan(RestorePlan plan);
  Task<Result<void>> replay(const VerifiedPlan* verified, meta::StateMachine* state);

  Environment env_;
  PieceReader& reader_;
  Progress progress_;
  PieceName current_;  // the piece that was read last
  std::uint64_t done_bytes_ = 0;
  std::uint64_t total_bytes_ = 0;
};

}  // namespace predastore::journal
