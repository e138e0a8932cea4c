#pragma once

#include <functional>
#include <optional>

#include "admin/backup_api.h"
#include "admin/backup_health.h"
#include "env/environment.h"
#include "env/sync.h"
#include "meta/meta_service.h"
#include "node/backup/backup_source.h"
#include "node/backup/schedule.h"

namespace predastore::node {

class BackupTarget;

// What became of the last backup by the schedule; in a setting of the metadata.
struct BackupResult {
  std::uint64_t made_ms = 0;   // of the last good one, since 1970; 0: none
  std::uint64_t tried_ms = 0;  // of the last try
  std::string key;             // of the last good one
  std::uint64_t size_bytes = 0;
  std::string problem;             // of the last try; empty: it was good
  std::uint64_t scheduled_ms = 0;  // when the schedule was set; 0: unknown
  std::uint64_t ring_epoch = 0;    // at the last good backup; 0: unknown
};

// Backups of the metadata: when somebody asks, and by the schedule that is set, into a bucket of
// another store. On one loop.
class ScheduledBackups final : public admin::Backups {
 public:
  struct Parts {
    meta::MetaService& meta;
    meta::StateMachine& state;
    raft::Replica& replica;
    OpenKv open_kv;
    std::string directory;            // of the metadata; copies are made in it
    std::function<bool()> is_active;  // this node does what is scheduled
  };
  // All outlive this.
  ScheduledBackups(Environment env, Parts parts);

  Task<void> run();  // until stop()
  void stop();

  Task<Result<std::unique_ptr<admin::BackupStream>>> begin(Instant deadline) override;
  Task<Result<std::string>> schedule(Instant deadline) override;
  Task<Result<void>> set_schedule(std::string schedule, Instant deadline) override;

  // Whether one is due, made and stored now; for the schedule, and for tests.
  Task<Result<void>> look();

 private:
  Task<Result<std::unique_ptr<BackupSource>>> open_source(Instant deadline);
  Task<void> remove_leftovers();
  Task<Result<void>> store(BackupSchedule schedule, BackupResult* result);
  Task<Result<void>> send(BackupSchedule schedule, BackupResult* result);
  std::uint64_t now_ms() const;

  Environment env_;
  Parts parts_;
  std::size_t copies_ = 0;
  BackupTarget* target_ = nullptr;  // while a scheduled backup is in progress
  bool is_stopping_ = false;
  Signal stopped_;
};

admin::BackupHealth judge_backups(const BackupSchedule& schedule, const BackupResult& last,
                                  std::uint64_t now_ms);
// None if no backups are scheduled or the metadata is unavailable.
Task<std::optional<admin::BackupHealth>> fetch_backup_health(meta::SettingsService* meta,
                                                             std::uint64_t now_ms,
                                                             Instant deadline);

}  // namespace predastore::node
