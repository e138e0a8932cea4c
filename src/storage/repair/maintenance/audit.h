#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "env/environment.h"
#include "env/periodic_task.h"
#include "meta/meta_service.h"
#include "repair/maintenance/audit_scan.h"

namespace predastore::repair {

struct AuditOptions {
  NodeId self;
  std::string state_path;  // empty: a restart forgets the progress
  // From the end of a pass to the start of the next one with the same purpose.
  Duration sweep_interval = 6h;
  Duration reconcile_interval = 7 * 24h;
  // A scheduled pass is spread over this time, or the reconcile interval if that is shorter, but
  // it scans at least `layouts_per_second_min`.
  Duration spread = 14 * 24h;
  std::uint32_t layouts_per_second_min = 2000;
  // The repeats of a request. A repair, a move or an upload may still commit a lost shard.
  std::vector<Duration> again_after = {15min, 25h};
  std::uint32_t page_size = 4000;  // layouts
};

// Whether a scheduled pass may read the drives now: slowly, at full speed, or not at all.
enum class AuditWindow : std::uint8_t { open, burst, closed };

// Decides when a node compares its drives with the layouts (AuditScan). A pass that queues missing
// shards is a reconcile, and one that deletes orphans is a sweep; a scheduled pass can be both. A
// requested pass interrupts the scheduled one. Both continue from their cursors after an error or a
// restart. Used on one loop.
class Audit final : public PeriodicTask {
 public:
  // `meta` and `shards` outlive this.
  Audit(Environment env, AuditOptions options, meta::MetaService& meta, OwnShards& shards);

  // Starts a reconcile at full speed from the first key. If the unfinished pass was requested with
  // the same non-empty token and drives, also before a restart, it continues instead.
  void request(std::string reason, std::string token = {}, bool is_repeated = false);
  bool is_requested() const;
  UpkeepStatus status() const;
  std::vector<Duty> duties() const override;  // `sweep` and `reconcile`

  std::function<void()> on_done;  // after a pass that covers all requests so far

 private:
  Task<Result<void>> run_once() override;
  Instant next_run(Instant now) override;
  Task<void> load();
  Task<void> save();
  Task<Result<void>> poll_requests();
  void start_requested();
  void start_scheduled();
  Task<Result<void>> advance(AuditPass* pass);
  Task<Result<void>> prepare(AuditPass* pass);
  void finish(AuditPass& pass);
  Duration pause_after(const AuditPass& pass, Duration page_time) const;
  AuditWindow current_window() const;
  std::int64_t wall_ms() const { return env_.clock.wall_now().time_since_epoch().count(); }

  Environment env_;
  AuditOptions options_;
  meta::MetaService& meta_;
  OwnShards& shards_;
  UpkeepStatus status_;
  AuditScan scan_;
  AuditState state_;
  std::vector<std::string> requests_;    // the tokens of those that have not started a pass yet
  const AuditPass* prepared_ = nullptr;  // the pass that `scan_` and `layout_count_` belong to
  std::uint64_t layout_count_ = 0;
  std::uint64_t removed_before_ = 0;  // status_.sweep.removed at the end of the last sweep
  std::size_t next_repeat_;           // in `again_after`
  bool is_loaded_ = false;
  bool is_dirty_ = false;
  Instant save_at_{};
  Instant poll_at_{};
  Instant page_at_{};
  Instant resume_at_{};
  Instant repeat_at_ = kNever;
  Instant sweep_at_{};
  Instant reconcile_at_{};
};

// Has every node reconcile once. Conflict: another request was made at the same moment.
Task<Result<void>> request_reconcile(meta::SettingsService& meta, Instant deadline);
// Has a node sweep at full speed, as soon as it runs.
Task<Result<void>> request_sweep(meta::SettingsService& meta, NodeId node, Instant deadline);

}  // namespace predastore::repair
