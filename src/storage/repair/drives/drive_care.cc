#include "repair/drives/drive_care.h"

#include <algorithm>
#include <utility>

#include "env/beat.h"
#include "shard/drives/drive_identity.h"

namespace predastore::repair {
namespace {

constexpr Duration kRetryAfter = 500ms;
constexpr std::int64_t kSuspiciousClockStepMs = 30'000;
constexpr Duration kMarksPollInterval = 10s;  // apply may request a check at any time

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
                     meta::MetaService& meta, shard::DriveSet& drives)
    : PeriodicTask(env.clock, {"drive-marks", options.report_interval, true}),
      env_(env),
      options_(std::move(options)),
      drives_(drives),
      shards_(std::make_unique<Shards>(drives, may_sweep)),
      audit_(env, with_self(options_.audit, self), meta, *shards_),
      exact_(env, self, meta, drives, audit_, options_.checked_path) {
  audit_.on_done = [this] { wake(); };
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
  if (!exact_.is_verified()) status.reconcile.is_running = true;  // a check may be about to start
  status.drives_rolled_back = exact_.rolled_back_count();
  return status;
}

Task<Result<void>> DriveCare::run_once() {
  check_clock();
  return exact_.update();
}

// The clock of a virtual machine that is reverted with its memory steps by the snapshot's age.
void DriveCare::check_clock() {
  const std::int64_t offset_ms = (env_.clock.wall_now().time_since_epoch() / 1ms) -
                                 (env_.clock.now().time_since_epoch() / 1ms);
  if (offset_ms - clock_offset_ms_.value_or(offset_ms) >= kSuspiciousClockStepMs)
    audit_.request("the clock jumped, so the machine may have returned to a snapshot", {}, true);
  clock_offset_ms_ = offset_ms;
}

Instant DriveCare::next_run(Instant now) {
  if (last_error()) return now + kRetryAfter;
  if (exact_.new_shards().has_backlog()) return now;
  return next_beat(now, std::min(options_.report_interval, kMarksPollInterval));
}

}  // namespace predastore::repair
