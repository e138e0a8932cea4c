#include "admin/api/metadata.h"
#include "backup/notes.h"
#include "backup/scheduled_backups.h"
#include "features/features.h"

namespace predastore::features {
namespace {

using BackupCall = admin::FeatureCall<backup::ScheduledBackups>;

constexpr Duration kBackupCallTimeout = 20s;
constexpr cluster::Advice kBackupAdvice{
    "metadata_backup", "Check the destination and credentials of the backup.", "meta schedule"};
constexpr cluster::Advice kRestoreAdvice{
    "restore_unconfirmed",
    "Verify the objects and their protections before you turn the sweep on."};

class BackupStream final : public admin::BodyStream {
 public:
  explicit BackupStream(std::unique_ptr<backup::BackupSource> source)
      : source_(std::move(source)) {}

  Task<Result<Buffer>> read() override { return source_->read(); }
  Task<void> close() override { return source_->close(); }

 private:
  std::unique_ptr<backup::BackupSource> source_;
};

Task<Result<Response>> get_backup(const BackupCall& call) {
  PREDA_CO_TRY(auto source, co_await call.feature.begin(call.deadline(kBackupCallTimeout)));
  Response response;
  response.stream = std::make_unique<BackupStream>(std::move(source));
  co_return response;
}

Task<Result<api::BackupState>> show_schedule(const BackupCall& call) {
  PREDA_CO_TRY(const auto state, co_await call.feature.state(call.deadline(kBackupCallTimeout)));
  const backup::BackupResult& last = state.last;
  api::BackupState body;
  body.last = {last.made_ms, last.tried_ms,     last.key,       last.bytes,
               last.problem, last.scheduled_ms, last.ring_epoch};
  if (const auto& plan = state.schedule)
    body.schedule =
        api::BackupSchedule{plan->endpoint,      plan->region, plan->bucket,      plan->prefix,
                            plan->access_key_id, plan->ca_pem, plan->every_hours, plan->keep};
  co_return body;
}

Task<Result<api::BackupState>> replace_schedule(const BackupCall& call,
                                                std::optional<backup::BackupSchedule> plan) {
  PREDA_CO_CHECK(
      co_await call.feature.set_schedule(std::move(plan), call.deadline(kBackupCallTimeout)));
  co_return co_await show_schedule(call);
}

Task<Result<api::BackupState>> put_schedule(const BackupCall& call,
                                            api::SetBackupSchedule request) {
  return replace_schedule(call,
                          backup::BackupSchedule{.endpoint = request.endpoint,
                                                 .region = request.region,
                                                 .bucket = request.bucket,
                                                 .prefix = request.prefix,
                                                 .access_key_id = request.access_key_id,
                                                 .secret_access_key = request.secret_access_key,
                                                 .ca_pem = request.ca_pem,
                                                 .every_hours = request.every_hours,
                                                 .keep = request.keep});
}

Task<Result<api::BackupState>> end_schedule(const BackupCall& call) {
  return replace_schedule(call, std::nullopt);
}

constexpr std::array kBackupRoutes{
    route<get_backup>(api::kGetBackup, Audience::operators, "predastore:GetBackup",
                      "Download a consistent metadata backup. It contains all acknowledged "
                      "writes, and the secret keys. An aborted response is incomplete.",
                      {.content_type = admin::kBinaryContentType,
                       .sessions = Sessions::never,
                       .is_for_upgrade = true}),
    route<show_schedule>(api::kGetSchedule, Audience::nodes, "predastore:GetBackupSchedule",
                         "Show the backup schedule and its last result."),
    route<put_schedule>(api::kSetSchedule, Audience::operators, "predastore:SetBackupSchedule",
                        "Schedule backups to another S3 store. The first one starts immediately.",
                        {.sessions = Sessions::never}),
    route<end_schedule>(api::kEndSchedule, Audience::operators, "predastore:EndBackupSchedule",
                        "Stop scheduled backups.", {.sessions = Sessions::never}),
};

Task<Result<FeatureHealth>> check_backups(backup::ScheduledBackups* source, Instant deadline) {
  FeatureHealth health;
  PREDA_CO_TRY(const auto backups, co_await source->fetch_health(deadline));
  if (!backups) co_return health;
  if (!backups->problem.empty()) health.add(kBackupAdvice, !backups->is_overdue, backups->problem);
  health.metrics.gauge(
      "predastore_backup_age_seconds",
      "Age of the last verified scheduled backup, or of the schedule if there is none.",
      backups->age_seconds);
  health.metrics.gauge("predastore_backup_failing",
                       "1 if the last scheduled backup failed, otherwise 0.",
                       backups->is_failing ? 1.0 : 0.0);
  co_return health;
}

// The sweep is off until the operator has verified a restore.
Task<Result<FeatureHealth>> check_restore(meta::MetaService* meta, Instant deadline) {
  FeatureHealth health;
  PREDA_CO_TRY(const auto state, co_await meta->cluster_state(deadline));
  if (!state.is_sweep_off) co_return health;
  PREDA_CO_TRY(const auto notes, co_await backup::restore_notes(meta, deadline));
  for (const std::string& note : notes) health.add_warning(kRestoreAdvice, note);
  co_return health;
}

}  // namespace

void attach_backups(Registry& registry, const Host& host, Shared& shared) {
  const backup::ScheduledBackups::Parts parts{host.meta,           host.state,
                                              host.replica,        host.options.open_kv,
                                              host.meta_directory, host.is_leader};
  auto& backups = registry.create<backup::ScheduledBackups>(host.env, parts);
  shared.backups = &backups;
  registry.task(backups);
  registry.routes({kBackupRoutes}, backups);
  registry.health({"restores", std::bind_front(check_restore, &host.meta)});
  registry.health({"backups", std::bind_front(check_backups, &backups)});
}

}  // namespace predastore::features
