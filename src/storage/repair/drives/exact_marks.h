#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <vector>

#include "env/environment.h"
#include "meta/meta_service.h"
#include "repair/drives/new_shard_check.h"
#include "repair/maintenance/audit.h"
#include "shard/drives/drive_set.h"

namespace predastore::meta::pb {
class DriveCheck;
class DriveMarks;
}  // namespace predastore::meta::pb

namespace predastore::repair {

// Records the runs of a node's drives in the metadata, and has the audit check all shards unless
// the marks prove that none is lost (docs/internals/drive_marks.md). A node without such marks, as
// after an upgrade or a metadata recovery, always checks all shards. Used on one loop.
//
// Order of writes after a loss: apply requests the check, the audit queues the missing shards,
// apply records the check's end, and the drive list is updated. A restart continues the check.
class ExactMarks {
 public:
  // `meta`, `drives` and `audit` outlive this.
  ExactMarks(Environment env, NodeId self, meta::MetaService& meta, shard::DriveSet& drives,
             Audit& audit, std::string checked_path)
      : env_(std::move(env)),
        self_(self),
        meta_(meta),
        drives_(drives),
        audit_(audit),
        new_shards_(env_, self, meta, drives, std::move(checked_path)) {}

  // Call it when a drive changes or a pass ends, and periodically. While a drive is being opened or
  // waited for, it reports rollbacks but starts no check.
  Task<Result<void>> update();

  // The repair queue has every shard that the drives lacked when they were opened.
  bool is_verified() const { return is_verified_; }
  std::size_t rolled_back_count() const { return rolled_back_.size(); }
  NewShardCheck& new_shards() { return new_shards_; }

 private:
  struct Check {
    std::uint64_t number = 0;
    std::uint64_t lost = 0;  // as in pb::DriveCheck, when the check started
    std::vector<DriveId> unreconciled;
  };
  bool needs_full_check(const meta::pb::DriveCheck& check) const;
  bool note_rollbacks(const meta::pb::DriveMarks& marks);
  Task<Result<meta::pb::DriveMarks>> fetch_marks();
  Task<void> send_heartbeat(meta::pb::DriveMarks* marks);
  Task<Result<void>> record_runs(std::uint64_t revision, std::optional<std::uint64_t> completed);
  Task<Result<void>> start_check(meta::pb::DriveCheck check);

  Environment env_;
  NodeId self_;
  meta::MetaService& meta_;
  shard::DriveSet& drives_;
  Audit& audit_;
  NewShardCheck new_shards_;
  std::optional<Check> running_;
  std::set<DriveId> rolled_back_;                         // until the check has ended
  std::set<std::pair<RunId, Sequence>> unreached_marks_;  // each is reported once
  // Only this node increments its revision, so a higher one proves that its memory was reverted.
  std::optional<std::uint64_t> revision_max_;
  std::optional<std::uint64_t> mark_sum_;  // at the last increment
  bool is_reverted_ = false;               // until apply has recorded the loss
  bool repeats_check_ = false;             // apply cannot tell which late shards a revert has lost
  bool is_verified_ = false;
};

}  // namespace predastore::repair
