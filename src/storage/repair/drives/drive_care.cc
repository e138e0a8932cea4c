#include "repair/drives/drive_care.h"

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "env/beat.h"
#include "shard/drives/drive_identity.h"
#include "telemetry/log.h"

namespace predastore::repair {
namespace {

constexpr Duration kRetryAfter = 500ms;
constexpr std::int64_t kSuspiciousClockStepMs = 30'000;
constexpr std::size_t kExactNoteMaxBytes = 4096;
constexpr Duration kMarksPollInterval = 10s;  // apply may request a check at any time
constexpr Duration kCallTimeout = 10s;

AuditOptions with_self(AuditOptions options, NodeId self) {
  options.self = self;
  return options;
}

}  // namespace

class DriveCare::Shards final : public OwnShards {
 public:
  Shards(shard::DriveSet& drives, const std::function<bool()>& may_sweep)
      : drives_(drives), may_sweep_(may_sweep) {}
  Task<Result<std::vector<shard::ShardInfo>>> inventory(std::optional<ShardKey> after,
                                                        std::size_t count_max) override {
    return drives_.inventory(after, count_max);
  }
  std::vector<DriveId> drive_ids() const override {
    std::vector<DriveId> ids;
    for (const shard::DriveInfo& drive : drives_.drives()) {
      if (drive.state != shard::DriveState::failed && drive.state != shard::DriveState::rebuilding)
        ids.push_back(drive.id);
    }
    return ids;
  }
  Task<Result<std::vector<shard::ShardInfo>>> inventory_of(DriveId drive,
                                                           std::optional<ShardKey> after,
                                                           std::size_t count_max) override {
    return drives_.inventory_of(drive, after, count_max);
  }
  Task<Result<void>> remove(std::vector<shard::ShardRemoval> removals, Instant deadline) override {
    if (may_sweep_ && !may_sweep_())
      co_return make_error(ErrorCode::Unavailable, "the drives must be scanned first");
    co_return co_await drives_.remove(std::move(removals), deadline);
  }
  std::uint64_t live_bytes() const override {
    std::uint64_t sum = 0;
    for (const shard::DriveInfo& drive : drives_.drives()) sum += drive.status.live_bytes;
    return sum;
  }
  bool has_resting_drive() const override {
    return std::ranges::any_of(drives_.drives(), [](const shard::DriveInfo& drive) {
      return drive.status.is_available && drive.status.may_sleep;
    });
  }
  bool is_whole() const override { return drives_.is_whole(); }
  Task<ShortDriveId> drive_of(ShardKey key, WriteId write_id, Instant deadline) override {
    const std::vector<DriveId> holders = co_await drives_.holders_of(key, write_id, deadline);
    co_return holders.empty() ? ShortDriveId{} : shard::short_id(holders.front());
  }

 private:
  shard::DriveSet& drives_;
  const std::function<bool()>& may_sweep_;
};

DriveCare::DriveCare(Environment env, NodeId self, DriveCareOptions options,
                     meta::MetaService& meta, shard::DriveSet& drives, shard::GatedShards& gate)
    : PeriodicTask(env.clock, {"drive-marks", options.report_interval, true}),
      env_(env),
      self_(self),
      options_(std::move(options)),
      meta_(meta),
      drives_(drives),
      gate_(gate),
      shards_(std::make_unique<Shards>(drives, may_sweep)),
      audit_(env, with_self(options_.audit, self), meta, *shards_),
      exact_(env, self, meta, drives, audit_, options_.checked_path) {
  audit_.on_done = [this] {
    is_reconciled_ = true;
    if (!is_exact_ && !compared_.empty()) exact_.note_verified();
    wake();
  };
}

Task<void> DriveCare::run() {
  drives_.on_change = [this] { wake(); };
  TaskGroup tasks{env_.executor, env_.clock};
  tasks.spawn(audit_.run());
  co_await PeriodicTask::run();
  drives_.on_change = {};
  audit_.stop();
  (void)co_await tasks.join();
}

UpkeepStatus DriveCare::status() const {
  UpkeepStatus status = audit_.status();
  status.is_verifying = !exact_.is_verified();
  if (!exact_.is_verified()) status.reconcile.is_running = true;  // as older nodes expect
  status.drives_rolled_back = rolled_back_.size() + exact_.rolled_back_count();
  return status;
}

Task<Result<void>> DriveCare::run_once() {
  PREDA_CO_CHECK(co_await update_feature_level());
  if (!is_exact_) co_return co_await update_reported_marks();
  check_clock();
  PREDA_CO_CHECK(co_await exact_.update());
  // The feature level may have risen during a check.
  if (!audit_.is_requested()) {
    rolled_back_.clear();
    gate_.open();
  }
  co_return Result<void>{};
}

// Without the note, a shard that arrives before the first response would cost a full check.
Task<Result<void>> DriveCare::update_feature_level() {
  const std::string& path = options_.exact_note_path;
  if (!has_exact_note_) {
    const auto note = co_await read_file(env_.files, path, kExactNoteMaxBytes);
    is_exact_ = note.has_value();
    has_exact_note_ = is_exact_;
  }
  PREDA_CO_TRY(is_exact_,
               co_await meta_.has_reached(feature::kExactMarks, env_.clock.now() + kCallTimeout));
  if (has_exact_note_ == is_exact_) co_return Result<void>{};
  Result<void> stored;
  if (is_exact_) {
    Buffer text = Buffer::copy_of("the cluster has exact drive marks\n");
    stored = co_await write_file_durably(env_.files, path, std::move(text));
  } else {
    stored = co_await env_.files.remove(path);  // a restore has lowered the level
  }
  if (stored) has_exact_note_ = is_exact_;  // a full disk must not stop the verification
  co_return Result<void>{};
}

// The clock of a virtual machine that is reverted with its memory steps by the snapshot's age.
void DriveCare::check_clock() {
  const std::int64_t offset_ms = (env_.clock.wall_now().time_since_epoch() / 1ms) -
                                 (env_.clock.now().time_since_epoch() / 1ms);
  if (offset_ms - clock_offset_ms_.value_or(offset_ms) >= kSuspiciousClockStepMs)
    audit_.request("the clock jumped, so the machine may have returned to a snapshot", {}, true);
  clock_offset_ms_ = offset_ms;
}

Task<Result<void>> DriveCare::update_reported_marks() {
  Result<void> result;
  // A failed drive may return without a restart, and is then compared again.
  for (const shard::DriveInfo& drive : drives_.drives()) {
    if (drive.state == shard::DriveState::failed) std::erase(compared_, drive.id);
  }
  if (has_news()) result = co_await compare_with_marks();
  if (std::exchange(is_reconciled_, false)) {
    const auto finished = co_await finish_reconcile();
    if (!finished) {
      is_reconciled_ = true;
      result = finished;
    }
  }
  if (env_.clock.now() >= next_report_) {
    const auto reported = co_await report();
    next_report_ = env_.clock.now() + (reported ? options_.report_interval : kRetryAfter);
  }
  co_return result;
}

Instant DriveCare::next_run(Instant now) {
  if (last_error()) return now + kRetryAfter;
  if (is_exact_ && exact_.new_shards().has_backlog()) return now;
  if (is_exact_) return next_beat(now, std::min(options_.report_interval, kMarksPollInterval));
  return has_news() ? now : next_report_;
}

// A drive was opened that is not compared so far, or one was given up.
bool DriveCare::has_news() const {
  const auto is_in = [](const std::vector<DriveId>& ids, const DriveId& id) {
    return std::ranges::find(ids, id) != ids.end();
  };
  for (const shard::DriveInfo& drive : drives_.drives()) {
    if (drive.is_unreconciled && !is_in(unreconciled_, drive.id)) return true;
    const bool is_open =
        drive.state != shard::DriveState::failed && drive.state != shard::DriveState::rebuilding;
    if (is_open && !is_in(compared_, drive.id)) return true;
  }
  return false;
}

// Until the metadata answers, what is here is served: every read names the try that it wants, so
// what is old is never taken for what is new.
Task<Result<void>> DriveCare::compare_with_marks() {
  PREDA_CO_TRY(const auto marks,
               co_await meta_.drive_marks(self_, env_.clock.now() + kCallTimeout));
  bool was_rebuilt = false;
  bool is_behind = false;
  for (const shard::DriveInfo& drive : drives_.drives()) {
    const bool is_open =
        drive.state != shard::DriveState::failed && drive.state != shard::DriveState::rebuilding;
    if (!is_open || std::ranges::find(compared_, drive.id) != compared_.end()) continue;
    compared_.push_back(drive.id);
    was_rebuilt = was_rebuilt || drive.status.was_rebuilt;
    const auto mark = std::ranges::find(marks, drive.id, &meta::DriveMark::drive);
    if (mark == marks.end() || mark->sequence <= drive.opened_sequence) continue;
    telemetry::log_error("detected a rolled-back drive; suspended shard reads",
                         {{"drive", to_hex(drive.id.span())},
                          {"sequence", drive.opened_sequence},
                          {"was", mark->sequence}});
    rolled_back_.push_back(drive.id);
    gate_.close(drive.pool);
    is_behind = true;
  }
  request_reconcile(is_behind, was_rebuilt);
  co_return Result<void>{};
}

// Every drive that was opened is reconciled, whatever its mark says. An empty volume has no mark,
// and a snapshot that was taken after the last report is not behind its mark.
void DriveCare::request_reconcile(bool is_behind, bool was_rebuilt) {
  const std::size_t known = unreconciled_.size();
  for (const DriveId& id : drives_.unreconciled()) {
    if (std::ranges::find(unreconciled_, id) == unreconciled_.end()) unreconciled_.push_back(id);
  }
  if (is_behind) {
    audit_.request("a drive was rolled back", {}, true);
  } else if (unreconciled_.size() > known) {
    audit_.request("a drive was replaced, lost or offline", {}, true);
  } else if (was_rebuilt) {
    audit_.request("the index of a drive was rebuilt", {}, true);
  } else {
    audit_.request("a drive was opened", {}, true);
  }
  is_reconciled_ = false;  // an earlier pass has not seen these drives
}

// Only of drives that were compared: what is told must not hide that one was put back.
Task<Result<void>> DriveCare::report() {
  std::vector<meta::DriveMark> marks;
  for (const shard::DriveInfo& drive : drives_.drives()) {
    if (!drive.status.is_available) continue;
    if (std::ranges::find(compared_, drive.id) == compared_.end()) continue;
    if (std::ranges::find(rolled_back_, drive.id) != rolled_back_.end()) continue;
    marks.push_back({drive.id, drive.status.durable_sequence, false});
  }
  if (marks.empty()) co_return Result<void>{};
  co_return co_await meta_.report_drives(self_, std::move(marks), env_.clock.now() + kCallTimeout);
}

Task<Result<void>> DriveCare::finish_reconcile() {
  if (!rolled_back_.empty()) {
    std::vector<meta::DriveMark> marks;
    for (const shard::DriveInfo& drive : drives_.drives()) {
      if (std::ranges::find(rolled_back_, drive.id) != rolled_back_.end())
        marks.push_back({drive.id, drive.status.durable_sequence, true});
    }
    PREDA_CO_CHECK(
        co_await meta_.report_drives(self_, std::move(marks), env_.clock.now() + kCallTimeout));
    telemetry::log_info("resumed shard reads", {{"drives", rolled_back_.size()}});
    rolled_back_.clear();
    gate_.open();
  }
  if (!unreconciled_.empty()) {
    // More may come while this is written; they were not compared.
    const std::vector<DriveId> ids = unreconciled_;
    PREDA_CO_CHECK(co_await drives_.mark_reconciled(ids));
    std::erase_if(unreconciled_,
                  [&ids](const DriveId& id) { return std::ranges::find(ids, id) != ids.end(); });
  }
  co_return Result<void>{};
}

}  // namespace predastore::repair
