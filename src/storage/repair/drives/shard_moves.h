#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "env/environment.h"
#include "env/periodic_task.h"
#include "meta/meta_service.h"
#include "shard/drives/drive_set.h"

namespace predastore::repair {

// Moves single shards between the drives of this node. What readers ask for is there all the time.
// On the loop of `env`.
//
// Order of writes for a shard: the copy, the mark of its drive, the layout (if it names drives),
// and the removal of the old copy. A change of the layout whose answer was lost may still be
// accepted for some seconds, so both copies stay until settle() finds out. A shard that no layout
// names yet may get a layout that names its old drive; settle() corrects that. Before the first
// copy a note is written, and it is removed when nothing is open. If it is there at a start, all
// shards are looked at.
class ShardMoves {
 public:
  // `note_path`: the file of the note. `meta` and `drives` outlive this.
  ShardMoves(Environment env, const StopSignal& stop, NodeId self, std::string note_path,
             meta::MetaService& meta, shard::DriveSet& drives);

  enum class Outcome : std::uint8_t {
    moved,
    gone,      // it was deleted, or replaced
    homeless,  // no drive takes it
    damaged,   // it cannot be read until it is repaired
    failed,    // it is still there, and may be tried again
  };
  struct Order {
    shard::ShardInfo shard;
    std::optional<ChunkLayout> layout;  // that names the shard
    WriteEpoch write_epoch;             // of the read of the layout
    DriveId from;
    std::vector<DriveId> to;  // the first that takes it gets it
  };
  // Before the first move after a settle(); not beside it.
  Task<Result<void>> begin();
  Task<Outcome> move(Order order);

  // Ends what earlier moves have left open, also those of an earlier process. Not beside move().
  // Unavailable: a drive that is out of order has to be waited for.
  Task<Result<void>> settle();

 private:
  using Moved = std::pair<ShardKey, WriteId>;
  Task<std::optional<DriveId>> copy(const Order& order, RoleSet apart, Outcome* outcome);
  Task<Outcome> finish(Order order, DriveId to, bool names_drives);
  Task<Result<void>> name_drive(ChunkLayout layout, ShardRole role, DriveId drive, WriteEpoch now);
  Task<Result<void>> raise_mark(DriveId drive, bool has_layout);
  Task<Result<bool>> settle_one(Moved moved);
  Task<Result<void>> look_at_all();
  Task<Result<void>> look_at(std::vector<shard::ShardInfo> page);
  Instant soon() const;

  Environment env_;
  const StopSignal& stop_;
  NodeId self_;
  std::string note_path_;
  meta::MetaService& meta_;
  shard::DriveSet& drives_;
  std::map<Moved, Instant> open_;  // and when to look
  bool is_first_look_ = true;
  bool is_noted_ = false;
  bool is_look_owed_ = false;  // at all shards
};

}  // namespace predastore::repair
