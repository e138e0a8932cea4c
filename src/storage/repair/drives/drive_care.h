#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "env/environment.h"
#include "env/periodic_task.h"
#include "meta/meta_service.h"
#include "repair/drives/exact_marks.h"
#include "repair/maintenance/audit.h"
#include "shard/drives/drive_set.h"
#include "shard/service/gated_shards.h"

namespace predastore::repair {

struct DriveCareOptions {
  Duration report_interval = 60s;  // of how far the drives are: about a write epoch
  AuditOptions audit;
  // Exists once the cluster has exact marks, which a starting node without a replica cannot know.
  std::string exact_note_path{};
  std::string checked_path{};  // of NewShardCheck
};

// Runs the audit of a node's drives, and requests a full check when they may have lost shards.
// ExactMarks decides that. Used on the loop of `env`; run() must end before its destruction.
//
// Below feature::kExactMarks, the node reports its marks periodically instead, checks all shards
// after every opening, and blocks reads while a drive is behind its mark.
// Order of writes when a drive was behind: everything that it lacks is in the repair queue, then
// the metadata takes the drive as it is, then the gate opens. A crash between does all of it again.
class DriveCare final : public PeriodicTask {
 public:
  // `meta`, `drives` and `gate` outlive this.
  DriveCare(Environment env, NodeId self, DriveCareOptions options, meta::MetaService& meta,
            shard::DriveSet& drives, shard::GatedShards& gate);

  Task<void> run();  // also runs the audit
  UpkeepStatus status() const;
  bool has_exact_marks() const { return is_exact_; }

  Audit& audit() { return audit_; }
  ExactMarks& exact_marks() { return exact_; }
  OwnShards& own_shards() { return *shards_; }
  // Whether shards that no layout names may go; empty: always. Before run().
  std::function<bool()> may_sweep;

 private:
  class Shards;
  Task<Result<void>> run_once() override;
  Instant next_run(Instant now) override;
  Task<Result<void>> update_reported_marks();
  Task<Result<void>> update_feature_level();
  void check_clock();
  bool has_news() const;
  Task<Result<void>> compare_with_marks();
  void request_reconcile(bool is_behind, bool was_rebuilt);
  Task<Result<void>> report();
  Task<Result<void>> finish_reconcile();

  Environment env_;
  NodeId self_;
  DriveCareOptions options_;
  meta::MetaService& meta_;
  shard::DriveSet& drives_;
  shard::GatedShards& gate_;
  std::unique_ptr<OwnShards> shards_;
  Audit audit_;
  ExactMarks exact_;
  bool is_exact_ = false;
  std::optional<bool> has_exact_note_;
  std::optional<std::int64_t> clock_offset_ms_;  // of the wall clock from the monotonic one
  Instant next_report_{};
  bool is_reconciled_ = false;        // a pass has ended that is not yet made use of
  std::vector<DriveId> compared_;     // with what was told of them
  std::vector<DriveId> rolled_back_;  // until they are reconciled
  std::vector<DriveId> unreconciled_;
};

}  // namespace predastore::repair
