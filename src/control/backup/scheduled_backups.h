#pragma once

#include <functional>
#include <optional>
#include <string_view>

#include "backup/backup_source.h"
#include "backup/schedule.h"
#include "cluster/health/backup_health.h"
#include "env/environment.h"
#include "env/periodic_task.h"
#include "meta/meta_service.h"

namespace predastore::backup {

class BackupTarget;

// What became of the last backup by the schedule; in a setting of the metadata.
struct BackupResult {
  std::uint64_t made_ms = 0;   // of the last good one, since 1970; 0: none
  std::uint64_t tried_ms = 0;  // of the last try
  std::string key;             // of the last good one
  std::uint64_t bytes = 0;
  std::string problem;             // of the last try; empty: it was good
  std::uint64_t scheduled_ms = 0;  // when the schedule was set; 0: unknown
  std::uint64_t ring_epoch = 0;    // at the last good backup; 0: unknown

  std::string encode() const;
  static std::optional<BackupResult> decode(std::string_view text);
};

struct BackupState {
  std::optional<BackupSchedule> schedule;
  BackupResult last;
};

// Backups of the metadata: when somebody asks, and by the schedule that is set, into a bucket of
// another store. On one loop.
class ScheduledBackups final : public PeriodicTask {
 public:
  struct Parts {
    meta::MetaService& meta;
    meta::StateMachine& state;
    raft::Replica& replica;
    cluster::OpenKv open_kv;
    std::string directory;            // of the metadata; copies are made in it
    std::function<bool()> is_active;  // this node does what is scheduled
  };
  // All outlive this.
  ScheduledBackups(Environment env, Parts parts);

  Task<void> run();  // until stop()
  void stop();
  bool is_enabled() const override { return parts_.is_active(); }

  // Includes every write acknowledged before the call. Unavailable: try another node.
  Task<Result<std::unique_ptr<BackupSource>>> begin(Instant deadline);
  // The same in resumable_directory(), which a restart keeps. The caller deletes what is left.
  Task<Result<std::unique_ptr<BackupSource>>> begin_resumable(Instant deadline);
  Task<Result<std::unique_ptr<BackupSource>>> resume(BackupSource::Position position);
  std::string resumable_directory() const;
  Task<Result<BackupState>> state(Instant deadline);
  // nullopt deletes the schedule. InvalidArgument if it is invalid.
  Task<Result<void>> set_schedule(std::optional<BackupSchedule> schedule, Instant deadline);
  // None if no backups are scheduled.
  Task<Result<std::optional<cluster::BackupHealth>>> fetch_health(Instant deadline);

 private:
  Task<Result<void>> run_once() override;
  Task<Result<void>> look();
  Task<Result<std::unique_ptr<BackupSource>>> open_source(std::string directory, Instant deadline);
  Task<void> remove_leftovers();
  Task<Result<void>> store(BackupSchedule schedule, BackupResult* result);
  Task<Result<void>> send(BackupSchedule schedule, BackupResult* result);
  std::uint64_t now_ms() const;

  Environment env_;
  Parts parts_;
  std::size_t copies_ = 0;
  BackupTarget* target_ = nullptr;  // while a scheduled backup is in progress
};

cluster::BackupHealth judge_backups(const BackupSchedule& schedule, const BackupResult& last,
                                    std::uint64_t now_ms);
}  // namespace predastore::backup
