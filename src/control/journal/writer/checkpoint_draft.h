#pragma once

#include <memory>
#include <optional>

#include "backup/scheduled_backups.h"
#include "journal/format/piece_name.h"

namespace predastore::journal {

// The checkpoint that this node is writing: a copy of its state, and the position in that copy.
// Both outlast a restart. Used on one loop; suspend() or discard() before destruction.
class CheckpointDraft {
 public:
  CheckpointDraft(FileSystem& files, backup::ScheduledBackups& backups)
      : files_(files), backups_(backups) {}

  // Replaces any other draft.
  Task<Result<backup::BackupHead>> begin(Instant deadline);
  // The piece at which a suspended draft continues. NotFound: there is none.
  Task<Result<PieceName>> load();
  // The contents of the piece after begin(), load() or the last call. Sets the kind of `name`.
  Task<Result<Buffer>> read_piece(PieceName* name);
  Task<void> suspend();
  Task<void> discard();

 private:
  struct Suspended {
    backup::BackupSource::Position position;
    std::uint32_t piece_crc32 = 0;
  };

  FileSystem& files_;
  backup::ScheduledBackups& backups_;
  std::unique_ptr<backup::BackupSource> source_;
  std::optional<Suspended> loaded_;
};

}  // namespace predastore::journal
