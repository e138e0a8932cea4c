#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "env/environment.h"
#include "env/periodic_task.h"
#include "meta/meta_service.h"
#include "repair/drives/exact_marks.h"
#include "repair/maintenance/audit.h"
#include "shard/drives/drive_set.h"

namespace predastore::repair {

struct DriveCareOptions {
  Duration report_interval = 60s;  // about a write epoch; the marks are read at least this often
  AuditOptions audit;
  std::string checked_path{};  // of NewShardCheck
};

// Runs the audit of a node's drives, and requests a full check when they may have lost shards.
// ExactMarks decides that. Used on the loop of `env`; run() must end before its destruction.
class DriveCare final : public PeriodicTask {
 public:
  // `meta` and `drives` outlive this.
  DriveCare(Environment env, NodeId self, DriveCareOptions options, meta::MetaService& meta,
            shard::DriveSet& drives);

  Task<void> run();  // also runs the audit
  UpkeepStatus status() const;

  Audit& audit() { return audit_; }
  ExactMarks& exact_marks() { return exact_; }
  OwnShards& own_shards() { return *shards_; }
  // Whether shards that no layout names may go; empty: always. Before run().
  std::function<bool()> may_sweep;

 private:
  class Shards;
  Task<Result<void>> run_once() override;
  Instant next_run(Instant now) override;
  void check_clock();

  Environment env_;
  DriveCareOptions options_;
  shard::DriveSet& drives_;
  std::unique_ptr<OwnShards> shards_;
  Audit audit_;
  ExactMarks exact_;
  std::optional<std::int64_t> clock_offset_ms_;  // of the wall clock from the monotonic one
};

}  // namespace predastore::repair
