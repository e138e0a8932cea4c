#include "backup/scheduled_backups.h"

#include <fmt/format.h>

#include <utility>

#include "backup/backup_target.h"
#include "base/json/codec.h"
#include "kms/recovery/kit.h"
#include "meta/settings.h"
#include "telemetry/log.h"

namespace predastore::backup {

BOOST_DESCRIBE_STRUCT(BackupResult, (),
                      (made_ms, tried_ms, key, bytes, problem, scheduled_ms, ring_epoch))

namespace {

constexpr meta::Setting<kms::RecoveryRecord> kSecretSetting{meta::settings::kRecoveryRecordName};
// Read as text, so that parse_schedule() can report why a stored schedule is invalid.
constexpr meta::Setting<std::string> kScheduleSetting{meta::settings::kBackupScheduleName};
constexpr meta::Setting<BackupResult> kResultSetting{meta::settings::kBackupResultName};
constexpr const char* kCopyName = "backup-copy-";
constexpr const char* kResumableCopyName = "backup-copy-journal";
constexpr Duration kLookInterval = 10s;
constexpr Duration kCallTimeout = 20s;
constexpr std::uint64_t kHourMs = 3'600'000;
constexpr std::uint64_t kRetryMs = 5 * 60'000;

bool is_due(const BackupSchedule& schedule, const BackupResult& last, RingEpoch ring,
            std::uint64_t now_ms) {
  // A clock that was put back must not end the backups.
  const bool is_old =
      last.made_ms > now_ms + kHourMs || now_ms >= last.made_ms + schedule.every_hours * kHourMs;
  const bool has_just_failed =
      !last.problem.empty() && last.tried_ms <= now_ms && now_ms < last.tried_ms + kRetryMs;
  // A restore is simplest from a backup that has the current nodes and drives.
  const bool has_old_ring =
      last.ring_epoch != 0 && last.ring_epoch != ring.value() && now_ms >= last.made_ms + kHourMs;
  return (last.made_ms == 0 || is_old || has_old_ring) && !has_just_failed;
}

}  // namespace

std::string BackupResult::encode() const { return encode_json(*this); }

// What cannot be read is as none.
std::optional<BackupResult> BackupResult::decode(std::string_view text) {
  BackupResult result;
  (void)decode_json(text, result);
  return result;
}

ScheduledBackups::ScheduledBackups(Environment env, Parts parts)
    : PeriodicTask(env.clock, {.name = "backup", .interval = kLookInterval}),
      env_(env),
      parts_(std::move(parts)) {}

std::uint64_t ScheduledBackups::now_ms() const {
  return static_cast<std::uint64_t>(env_.clock.wall_now().time_since_epoch().count());
}

void ScheduledBackups::stop() {
  PeriodicTask::stop();
  if (target_ != nullptr) target_->cancel();
}

Task<void> ScheduledBackups::run() {
  co_await remove_leftovers();
  co_await PeriodicTask::run();
}

Task<Result<void>> ScheduledBackups::run_once() {
  Result<void> looked = co_await look();
  if (!looked && !is_stopping())
    telemetry::log_warn("failed to complete the scheduled backup",
                        {{"error", looked.error().to_string()}});
  co_return looked;
}

// Copies that a crash has left behind.
Task<void> ScheduledBackups::remove_leftovers() {
  const auto names = co_await env_.files.list(parts_.directory);
  if (!names) co_return;
  for (const std::string& name : *names) {
    if (name.starts_with(kCopyName) && name != kResumableCopyName && copies_ == 0)
      (void)co_await env_.files.remove_tree(parts_.directory + "/" + name);
  }
}

Task<Result<std::unique_ptr<BackupSource>>> ScheduledBackups::open_source(std::string directory,
                                                                          Instant deadline) {
  if (is_stopping()) co_return make_error(ErrorCode::Unavailable, "the node is stopping");
  PREDA_CO_TRY([[maybe_unused]] const std::uint64_t index,
               co_await parts_.replica.read_barrier(deadline));
  ++copies_;
  co_return co_await BackupSource::open(env_, &parts_.state, parts_.open_kv, std::move(directory));
}

// A node without a replica, or with one that lags, has others asked.
Task<Result<std::unique_ptr<BackupSource>>> ScheduledBackups::begin(Instant deadline) {
  const std::string directory =
      fmt::format("{}/{}{:016x}", parts_.directory, kCopyName, env_.random.next_u64());
  auto source = co_await open_source(directory, deadline);
  if (source) co_return std::move(source);
  const ErrorCode code = source.error().code;
  const bool is_passing = code == ErrorCode::NotLeader || code == ErrorCode::TimedOut;
  co_return make_error(is_passing ? ErrorCode::Unavailable : code, source.error().detail);
}

std::string ScheduledBackups::resumable_directory() const {
  return parts_.directory + "/" + kResumableCopyName;
}

Task<Result<std::unique_ptr<BackupSource>>> ScheduledBackups::begin_resumable(Instant deadline) {
  return open_source(resumable_directory(), deadline);
}

Task<Result<std::unique_ptr<BackupSource>>> ScheduledBackups::resume(
    BackupSource::Position position) {
  return BackupSource::resume(env_, &parts_.state, parts_.open_kv, resumable_directory(),
                              std::move(position));
}

Task<Result<BackupState>> ScheduledBackups::state(Instant deadline) {
  PREDA_CO_TRY(const auto text, co_await kScheduleSetting.get(parts_.meta, deadline));
  PREDA_CO_TRY(const auto last, co_await kResultSetting.get(parts_.meta, deadline));
  BackupState found{std::nullopt, last.value_or(BackupResult{})};
  if (text) {
    PREDA_CO_TRY(found.schedule, parse_schedule(*text));
  }
  co_return found;
}

Task<Result<void>> ScheduledBackups::set_schedule(std::optional<BackupSchedule> schedule,
                                                  Instant deadline) {
  const std::string text = schedule ? to_json(*schedule) : "";
  if (schedule) {
    PREDA_CO_CHECK(parse_schedule(text));
  }
  BackupResult none;
  none.scheduled_ms = text.empty() ? 0 : now_ms();
  PREDA_CO_CHECK(co_await kScheduleSetting.put(parts_.meta, text, deadline));
  // Resetting the result starts a backup, and discards the result of one that is in progress.
  co_return co_await kResultSetting.put(parts_.meta, none, deadline);
}

// Reads the settings in the opposite order to set_schedule(), so that a backup to the previous
// target is never recorded for the new schedule.
Task<Result<void>> ScheduledBackups::look() {
  const Instant deadline = env_.clock.now() + kCallTimeout;
  meta::SettingChange change;
  change.name = kResultSetting.key();
  // The swap compares the stored bytes, which another release may have encoded differently.
  PREDA_CO_TRY(change.expected, co_await parts_.meta.get_setting(change.name, deadline));
  PREDA_CO_TRY(const auto text, co_await kScheduleSetting.get(parts_.meta, deadline));
  if (!text) co_return Result<void>{};
  PREDA_CO_TRY(BackupSchedule schedule, parse_schedule(*text));
  PREDA_CO_TRY(const meta::Topology topology, co_await parts_.meta.topology(deadline));
  const BackupResult last =
      BackupResult::decode(change.expected.value_or("")).value_or(BackupResult{});
  // A new recovery secret does not open the last backup.
  PREDA_CO_TRY(const auto secret, co_await kSecretSetting.get(parts_.meta, deadline));
  const bool has_new_secret = secret && std::cmp_less(last.tried_ms, secret->generation) &&
                              std::cmp_less_equal(secret->generation, now_ms());
  if (!has_new_secret && !is_due(schedule, last, topology.last_epoch(), now_ms()))
    co_return Result<void>{};
  BackupResult result = last;
  result.tried_ms = now_ms();
  const auto stored = co_await store(std::move(schedule), &result);
  if (is_stopping()) co_return stored;
  if (result.key != last.key) result.ring_epoch = topology.last_epoch().value();
  result.problem = stored ? std::string{} : stored.error().to_string();
  change.value = result.encode();
  const Result<void> recorded =
      co_await parts_.meta.change_setting(std::move(change), env_.clock.now() + kCallTimeout);
  if (!recorded && recorded.error().code != ErrorCode::Conflict) co_return recorded;
  co_return stored;
}

// `result` outlives the call.
Task<Result<void>> ScheduledBackups::store(BackupSchedule schedule, BackupResult* result) {
  PREDA_CO_TRY(const auto target, BackupTarget::open(env_, schedule));
  target_ = target.get();
  const Result<void> sent = co_await send(std::move(schedule), result);
  target_ = nullptr;
  co_return sent;
}

// Old backups are deleted only after the new one has been verified.
Task<Result<void>> ScheduledBackups::send(BackupSchedule schedule, BackupResult* result) {
  PREDA_CO_TRY(const auto source, co_await begin(env_.clock.now() + kCallTimeout));
  const std::string key = backup_key(schedule, source->head());
  const Result<std::uint64_t> size_bytes = co_await target_->store(key, source.get());
  co_await source->close();
  if (!size_bytes) co_return size_bytes.error();
  result->made_ms = source->head().made_ms;
  result->key = key;
  result->bytes = *size_bytes;
  telemetry::log_info("stored a backup of the metadata",
                      {{"key", key}, {"bytes", *size_bytes}, {"index", source->head().index}});
  // The sweep is off until a restore is verified. Until then, any earlier backup may be needed.
  PREDA_CO_TRY(const meta::ClusterState state,
               co_await parts_.meta.cluster_state(env_.clock.now() + kCallTimeout));
  if (state.is_sweep_off) {
    telemetry::log_info("skipped backup retention because the sweep is off", {{"key", key}});
    co_return Result<void>{};
  }
  const Result<void> deleted = co_await target_->delete_expired(key);
  if (deleted) co_return deleted;
  co_return make_error(
      deleted.error().code,
      "the backup is stored, but expired backups were not deleted: " + deleted.error().detail);
}

cluster::BackupHealth judge_backups(const BackupSchedule& schedule, const BackupResult& last,
                                    std::uint64_t now_ms) {
  const std::uint64_t since_ms = last.made_ms != 0 ? last.made_ms : last.scheduled_ms;
  const std::uint64_t age_ms = since_ms != 0 && now_ms > since_ms ? now_ms - since_ms : 0;
  cluster::BackupHealth health;
  health.age_seconds = age_ms / 1000;
  health.is_failing = !last.problem.empty();
  health.is_overdue =
      age_ms > 2 * schedule.every_hours * kHourMs || (health.is_failing && last.made_ms == 0);
  if (health.is_failing) {
    health.problem = "the last backup of the metadata failed: " + last.problem;
  } else if (health.is_overdue) {
    health.problem = fmt::format(
        "no metadata backup has completed for {} hours. Check the leader's log", age_ms / kHourMs);
  }
  return health;
}

Task<Result<std::optional<cluster::BackupHealth>>> ScheduledBackups::fetch_health(
    Instant deadline) {
  const auto text = co_await kScheduleSetting.get(parts_.meta, deadline);
  if (!text) co_return text.error();
  if (!*text) co_return std::optional<cluster::BackupHealth>{};
  const auto stored = co_await kResultSetting.get(parts_.meta, deadline);
  if (!stored) co_return stored.error();
  BackupResult last = stored->value_or(BackupResult{});
  const auto schedule = parse_schedule(**text);
  if (schedule) co_return std::optional{judge_backups(*schedule, last, now_ms())};
  last.problem = "the schedule is invalid: " + schedule.error().detail;
  const BackupSchedule defaults;
  co_return std::optional{judge_backups(defaults, last, now_ms())};
}

}  // namespace predastore::backup
