#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "copy/versions/version_tasks.h"
#include "env/backoff.h"
#include "importer/job/bucket_run.h"
#include "jobs/job_runner.h"

namespace predastore::importer {

// The work of JobKind::bucket_import: gives turns to the buckets that are being imported, until
// none is left. Used on the leader's home loop.
class ImportJob {
 public:
  // What the arguments refer to outlives this.
  ImportJob(copy::SettingsTarget target, copy::OrderSender::Parts workers);

  // `control` outlives the call.
  Task<Result<void>> run(jobs::JobControl* control);
  copy::Relay* relay() { return pool_.relay(); }  // for directories, also on a follower
  copy::OrderSender& orders() { return pool_; }

 private:
  struct Slot {
    ImportSpec spec;  // of the last turn
    copy::Marks marks;
    std::unique_ptr<BucketRun> running;
    bool is_finishing = false;
    Instant due{};
    Backoff backoff{2s, 30s};           // after the last turn, if it failed
    std::optional<Instant> idle_since;  // the end of the last turn that found changes
    Instant idle_until{};               // postpones `due`
  };

  Task<Result<void>> supervise(jobs::JobControl* control, TaskGroup* turns);
  void follow_specs(const std::vector<BucketImport>& imports);
  Task<Result<void>> follow_wake_ups();
  void start_due_turns(TaskGroup& turns);
  Task<void> run_turn(Slot* slot);

  copy::SettingsTarget target_;
  copy::OrderSender pool_;
  std::map<std::string, Slot> slots_;     // by bucket
  std::optional<std::uint64_t> wake_up_;  // as last read
  Signal turn_ended_;
};

// The tasks of an import's workers.
copy::TaskFunction select_task(const copy::VersionTask& task);

}  // namespace predastore::importer
