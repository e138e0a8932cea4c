#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "env/environment.h"
#include "env/periodic_task.h"
#include "meta/meta_service.h"
#include "meta/settings.h"
#include "repair/maintenance/own_shards.h"
#include "repair/pass_position.h"
#include "ring/ring.h"

namespace predastore::repair {

struct RelinkResult {
  std::uint64_t relinked_parts = 0;
  std::uint64_t failed_objects = 0;  // another pass is required
  // Parts with too few shards, of which an unreachable node or drive may hold more.
  std::uint64_t undecided_parts = 0;
};

// One pass over metadata that was restored from a backup older than a migration. That metadata
// refers to shards that have been deleted, while the same bytes are stored under a related ObjectID
// (jobs/migrated_id.h). The pass switches each such part to the new id, without copying data.
//
// A part is changed only if its old shards cannot be found and every chunk of the new id has a
// write quorum. A migration commits shards only after it has verified the chunk's checksum, and the
// new layout keeps that checksum. Each node handles the parts of which it holds a shard; if several
// try at the same time, one wins. On one loop.
//
// The scan of the records misses one that moves meanwhile: by a rename, or between live and
// retained rows. Layouts do not move, so they decide whether another pass is required.
class Relinker {
 public:
  // All references outlive this. The pass ends with Cancelled once `stop` is signalled.
  Relinker(Environment env, NodeId self, meta::MetaService& meta, OwnShards& own,
           shard::ShardService& all, const StopSignal& stop)
      : env_(env),
        self_(self),
        meta_(meta),
        own_(own),
        all_(all),
        stop_(stop),
        position_(env.clock, meta, "relink/" + meta::settings::id_of(self)) {}

  // Continues an interrupted pass that had the same token.
  Task<Result<RelinkResult>> run(std::string token = {});

  std::function<void(std::string)> on_progress;  // gets a progress_text() after each page

 private:
  enum class Phase : std::uint8_t { drives, objects, layouts };  // stored
  // All chunks of a migrated id are in one pool.
  struct Relative {
    ObjectId id;
    Pool pool;
  };
  struct Located {
    NodeId node;
    shard::ShardStamp stamp;
  };

  Task<Result<RelinkResult>> run_phases();
  Task<Result<void>> relink_buckets();
  Phase resumed_phase() const { return static_cast<Phase>(resumed_.counts[0]); }
  std::string resumed_cursor(Phase phase) const;
  void begin_phase(Phase phase, std::uint64_t total);
  Task<void> save_position(Phase phase, std::string cursor);
  Task<Result<bool>> has_orphaned_migrated_shard();
  Task<Result<void>> relink_bucket(std::string bucket, std::string after_key);
  Task<Result<void>> relink_uploads(std::string bucket);
  Task<Result<void>> relink_upload(meta::MoveParts owner);
  Task<Result<void>> relink_object(meta::MoveParts owner);
  Task<Result<void>> relink_part(meta::MoveParts owner, ObjectPart part);
  void note_outcome(const std::string& bucket, const std::string& key, const Result<void>& done);
  Task<Result<void>> check_no_part_remains();
  // The layouts to which the part must be switched. Empty if it is readable or released, or has no
  // complete relative with a shard on this node.
  Task<Result<std::vector<ChunkLayout>>> find_replacement(ObjectId part_id);
  Task<Result<std::vector<ChunkLayout>>> fetch_layouts(ObjectId id);
  Task<Result<std::vector<Relative>>> local_relatives(ObjectId id);
  Task<bool> is_readable(ChunkLayout layout);
  // The layout of the stored shards of `relative`, with the highest generation among them.
  Task<ChunkLayout> find_layout(ChunkLayout layout, Relative relative);
  Task<std::optional<Located>> locate(shard::PooledKey key);
  Task<Result<void>> commit(meta::MoveParts command);
  Instant call_deadline() const;

  Environment env_;
  NodeId self_;
  meta::MetaService& meta_;
  OwnShards& own_;
  shard::ShardService& all_;
  const StopSignal& stop_;
  PassPosition position_;
  PassRecord resumed_;
  // In the current phase: bytes, objects or layouts.
  std::uint64_t done_ = 0;
  std::uint64_t total_ = 0;
  bool has_missed_drive_ = false;
  std::map<Pool, ring::Ring> rings_;
  std::set<NodeId> nodes_;  // without those that have timed out in this pass
  bool has_lookup_failed_ = false;
  RelinkResult result_;
};

}  // namespace predastore::repair
