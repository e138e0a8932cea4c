#include "drives/drive_manager.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "admin/scrub_report.h"
#include "base/text.h"
#include "drives/drive_sections.h"
#include "drives/drive_upkeep.h"
#include "meta/drive_removal.h"
#include "model/rs_scheme.h"
#include "ring/ring.h"
#include "shard/drives/replaced_drive.h"
#include "telemetry/log.h"

namespace predastore::drives {
namespace {

using admin::DriveVerb;

constexpr Duration kRemovalInterval = 1s;
constexpr Duration kDriveStepTimeout = 15s;
constexpr Duration kJournalCheckTimeout = 2s;

// The active metadata copy cannot move while the node runs.
Result<void> check_metadata_stays(const node::Config& running, const node::Config& wanted) {
  for (const node::DriveEntry& drive : node::drives_of(running)) {
    if (!running.data_dir.starts_with(drive.directory + "/metadata/")) continue;
    const bool stays =
        std::ranges::any_of(node::drives_of(wanted), [&drive](const node::DriveEntry& entry) {
          return entry.directory == drive.directory && !entry.is_leaving;
        });
    if (!stays)
      return make_error(
          ErrorCode::Conflict,
          fmt::format(
              "the metadata of this node is in use on this drive. Stop the node, rename {}, and "
              "start the node: it fails over to another copy. Then remove the drive",
              running.data_dir));
  }
  return {};
}

// A removal moves the shards and the journal to the other drives of the node. A sound drive
// therefore neither starts nor finishes leaving while one of those is suspect.
Result<void> check_no_suspect_stays(const std::vector<shard::DriveInfo>& drives,
                                    const std::vector<shard::DrivePart>& wanted) {
  const shard::DriveInfo* suspect = nullptr;
  const shard::DriveInfo* leaver = nullptr;
  for (const shard::DriveInfo& drive : drives) {
    const auto part = std::ranges::find(
        wanted, drive.directory, [](const shard::DrivePart& each) { return each.at.directory; });
    const bool is_released = part == wanted.end();
    if (shard::is_suspect(drive)) {
      if (!is_released && !part->is_leaving) suspect = &drive;
    } else if (drive.state != shard::DriveState::failed) {
      if (is_released || (part->is_leaving && !drive.is_leaving)) leaver = &drive;
    }
  }
  if (suspect == nullptr || leaver == nullptr) return {};
  return make_error(
      ErrorCode::Conflict,
      fmt::format("cannot remove {} yet: damage was found on {}, and its scrub has not "
                  "ended. Follow it with `predastore scrub status --wait`",
                  leaver->place, suspect->place));
}

std::set<RsConfig> schemes_in(Pool pool, const meta::Topology& topology,
                              const std::vector<BucketRecord>& buckets) {
  const meta::Pools& pools = topology.pools;
  std::set<RsConfig> schemes;
  if (!topology.has_pools()) schemes = topology.schemes;
  if (pools.chunks.contains(pool)) {
    for (const auto& [scheme, count] : pools.chunks.at(pool)) schemes.insert(scheme);
  }
  for (const auto& [selection, user] :
       meta::selections_of(topology.ring, pools, buckets, topology.classes)) {
    if (selection.pool == pool) schemes.insert(selection.rs);
  }
  return schemes;
}

}  // namespace

DriveManager::DriveManager(Environment env, Parts parts)
    : PeriodicTask(env.clock, {"drive-removal", kRemovalInterval}),
      env_(env),
      parts_(std::move(parts)),
      changes_(env.clock, 1) {}

Task<Result<admin::api::DriveList>> DriveManager::execute(admin::DriveCall call) {
  if (call.verb == DriveVerb::list && call.path.empty()) co_return list();
  if (!parts_.config.read_only_reason.empty())
    co_return make_error(ErrorCode::Conflict, parts_.config.read_only_reason);
  if (call.verb == DriveVerb::scrub) {
    if (call.path.empty()) parts_.scrub_metadata();
    PREDA_CO_CHECK(parts_.drives.start_scrub(call.path));
    co_return list();
  }
  if (call.verb == DriveVerb::compact) {
    parts_.drives.start_compaction();
    co_return list();
  }
  const auto acquired = co_await changes_.acquire(1, env_.clock.now() + kDriveStepTimeout);
  if (!acquired)
    co_return make_error(ErrorCode::Conflict,
                         "another drive change is in progress on this node. Retry later");
  const SemaphoreHold hold{changes_, 1};
  PREDA_CO_TRY(ConfigFile file, co_await load_file());
  if (call.verb == DriveVerb::list) {  // with a path, it also names that drive
    std::function<Result<node::DriveEntry>()> find = [file, call] {
      return file.find_drive(call.path);
    };
    PREDA_CO_TRY(const node::DriveEntry found, co_await on_disk(std::move(find)));
    admin::api::DriveList drives = list();
    for (const shard::DriveInfo& running : parts_.drives.drives()) {
      if (running.directory == found.directory) drives.changed = running.place;
    }
    co_return drives;
  }
  const Result<std::string> place = co_await change(std::move(file), call);
  admin::api::DriveList drives = list();
  if (!call.path.empty()) drives.changed = place ? *place : call.path;
  if (place) co_return drives;
  // A caller that repeats a removal cannot know whether it has finished in the meantime.
  const bool is_removed = place.error().code == ErrorCode::NotFound && drained_.contains(call.path);
  if (call.verb == DriveVerb::remove && is_removed && admin::drive_at(drives, call.path) == nullptr)
    co_return drives;
  co_return place.error();
}

admin::api::DriveList DriveManager::list() const {
  admin::api::DriveList all;
  const std::vector<shard::DriveInfo> drives = parts_.drives.drives();
  const bool has_pools = !std::ranges::all_of(drives, &Pool::is_default, &shard::DriveInfo::pool);
  for (const shard::DriveInfo& drive : drives) {
    admin::api::Drive& one = all.drives.emplace_back();
    one.place = drive.place;
    if (has_pools) one.pool = drive.pool.name();
    one.id = to_hex(drive.id.span());
    one.state = shard::name_of(drive.state);
    one.problem = shard::fault_of(drive);
    one.scrub = admin::scrub_body(drive.scrub);
    one.given_up = drive.is_given_up;
    one.leaving = drive.is_leaving;
    one.obstacle = parts_.balance.obstacle_of(drive.id);
    one.live_bytes = drive.status.live_bytes;
    one.used_bytes = drive.status.used_bytes;
    one.reclaimable_bytes = drive.status.reclaimable_bytes;
    one.capacity_bytes = drive.status.capacity_bytes;
    if (removal_errors_.contains(drive.place)) one.removal_error = removal_errors_.at(drive.place);
    if (!drive.is_leaving || drive.state == shard::DriveState::failed) continue;
    if (parts_.balance.waits_for_repair(drive.id) && one.live_bytes > 0)
      one.repair_wait =
          "the removal waits until damaged shards are repaired, or until a few minutes after their "
          "data is deleted. `predastore heal status` lists the objects and versions that cannot be "
          "repaired";
    const auto checked = journal_checks_.find(drive.id);
    if (checked == journal_checks_.end())
      one.journal_wait = "a metadata checkpoint must first replace its journal files";
    else if (!checked->second)
      one.journal_wait = checked->second.error().detail;
  }
  return all;
}

bool DriveManager::is_enabled() const {
  return std::ranges::any_of(parts_.drives.drives(), &shard::DriveInfo::is_leaving);
}

Task<Result<void>> DriveManager::run_once() {
  (void)co_await changes_.acquire(1, kNever);
  const SemaphoreHold hold{changes_, 1};
  co_await query_journal();
  Result<void> result;
  const admin::api::DriveList running = list();
  for (const admin::api::Drive& drive : running.drives) {
    if (!drive.leaving || is_stopping()) continue;
    if (drive.state != "failed" && drive.state != "rebuilding") drained_.insert(drive.place);
    if (!has_drain_ended(drive)) continue;
    const Result<void> finished = co_await finish_removal(drive);
    if (finished) continue;
    result = finished;
    const std::string& reason = finished.error().detail;
    removal_errors_[drive.place] = reason;
    if (drive.removal_error != reason)
      telemetry::log_warn("failed to remove a drive", {{"place", drive.place}, {"error", reason}});
  }
  co_return result;
}

Task<void> DriveManager::query_journal() {
  const std::vector<shard::DriveInfo> drives = parts_.drives.drives();
  const Instant deadline = env_.clock.now() + kJournalCheckTimeout;
  for (const shard::DriveInfo& drive : drives) {
    if (!drive.is_leaving || drive.state == shard::DriveState::failed) continue;
    Result<void> checked = co_await parts_.check_journal(drive.id, deadline);
    journal_checks_.insert_or_assign(drive.id, std::move(checked));
  }
}

Task<Result<void>> DriveManager::finish_removal(admin::api::Drive drive) {
  PREDA_CO_TRY(ConfigFile file, co_await load_file());
  if (!is_marked_for_removal(file.text, file.config, drive.place)) co_return Result<void>{};
  // The disk may only be unmounted, and may hold shards that cannot be rebuilt.
  if (!drained_.contains(drive.place))
    co_return make_error(ErrorCode::Conflict,
                         "the drive was unusable when the node started. Mount it, "
                         "or repeat `predastore drive rm` to discard its shards");
  const admin::DriveCall call{DriveVerb::remove, drive.place};
  PREDA_CO_CHECK(co_await change(std::move(file), call));
  co_return Result<void>{};
}

// Returns the place of the affected drive.
Task<Result<std::string>> DriveManager::change(ConfigFile file, admin::DriveCall call) {
  std::function<Result<DriveEdit>()> plan = [file, call, running = list()] {
    return plan_drive_edit(file, call, running);
  };
  PREDA_CO_TRY(const DriveEdit edit, co_await on_disk(std::move(plan)));
  std::string replaced;
  const bool replaces = call.verb == DriveVerb::replace || call.verb == DriveVerb::reload;
  for (const node::DriveEntry& drive : node::drives_of(edit.after.config)) {
    if (replaces && drive.place == edit.place) replaced = drive.directory;
  }
  removal_errors_.erase(edit.place);
  if (!edit.removal_error.empty()) removal_errors_[edit.place] = edit.removal_error;
  PREDA_CO_CHECK(co_await commit(call.verb, edit, std::move(replaced)));
  if (!edit.removal_error.empty()) co_return make_error(ErrorCode::Conflict, edit.removal_error);
  // The advice after a failed removal is to add a drive. Errors of running removals recur.
  if (call.verb == DriveVerb::add) removal_errors_.clear();
  if (call.verb == DriveVerb::remove) drained_.insert({call.path, edit.place});
  if (replaces && !edit.place.empty() && parts_.copies != nullptr) {
    if (const Result<void> quorum = parts_.copies->check_drive_quorum(); !quorum)
      co_return make_error(
          ErrorCode::Conflict,
          fmt::format("the drive at {} was replaced, but {}. Stop the node before you run it",
                      edit.place, quorum.error().detail));
  }
  co_return edit.place;
}

// Order of writes: the configuration file, the drive list, the metadata copies, the saved files.
// After a crash in between, the next start applies the file.
Task<Result<void>> DriveManager::commit(DriveVerb verb, DriveEdit edit, std::string replaced) {
  PREDA_CO_CHECK(check_metadata_stays(parts_.config, edit.after.config));
  PREDA_CO_CHECK(check_no_suspect_stays(parts_.drives.drives(), drive_parts_of(edit.after.config)));
  PREDA_CO_CHECK(co_await check_enough_drives(edit.after.config));
  PREDA_CO_CHECK(co_await store_file(edit.before, edit.after));
  shard::DriveSet& drives = parts_.drives;
  const std::size_t count = drives.drives().size();
  auto changed = co_await drives.change_to(drive_parts_of(edit.after.config), std::move(replaced));
  for (const shard::DriveInfo& drive : drives.drives()) {
    if (!drive.is_leaving) journal_checks_.erase(drive.id);
  }
  // A new drive that joined the set and then failed stays configured, so that it can be removed.
  if (!changed && (changed.error().code != ErrorCode::Io || drives.drives().size() == count)) {
    PREDA_CO_CHECK(co_await store_file(edit.after, edit.before));
  }
  if (changed && parts_.copies != nullptr) changed = co_await parts_.copies->apply_drive_changes();
  parts_.balance.look_now();
  co_await parts_.saver.save_now();
  if (verb == DriveVerb::reload) co_return changed;  // its status codes are a stable interface
  // A foreign drive or an unknown disk format is a fault of neither the request nor the file.
  const bool is_foreign = !changed && (changed.error().code == ErrorCode::InvalidArgument ||
                                       changed.error().code == ErrorCode::Unsupported);
  if (is_foreign) co_return make_error(ErrorCode::Conflict, changed.error().detail);
  co_return changed;
}

// Without enough drives in its pool, new chunks would lack a shard as soon as a drain starts.
Task<Result<void>> DriveManager::check_enough_drives(node::Config wanted) {
  const std::vector<shard::DriveInfo> drives = parts_.drives.drives();
  std::map<Pool, std::size_t> staying;
  std::set<Pool> shrinking;
  for (const shard::DrivePart& part : drive_parts_of(wanted)) {
    const auto now = std::ranges::find(drives, part.at.directory, &shard::DriveInfo::directory);
    const bool is_new = now == drives.end();
    if (!is_new && now->state == shard::DriveState::failed) continue;
    const Pool pool = is_new ? part.at.pool.value_or(Pool{}) : now->pool;
    if (!part.is_leaving) ++staying[pool];
    if (part.is_leaving && !is_new && !now->is_leaving) shrinking.insert(pool);
  }
  const Instant deadline = env_.clock.now() + kDriveStepTimeout;
  for (const Pool pool : shrinking) {
    PREDA_CO_CHECK(co_await check_pool(pool, staying[pool], deadline));
  }
  co_return Result<void>{};
}

// Chunks with several shards on this node need as many drives. If the node leaves the pool, the
// other nodes take its shards.
Task<Result<void>> DriveManager::check_pool(Pool pool, std::size_t staying, Instant deadline) {
  PREDA_CO_TRY(const meta::Topology topology, co_await parts_.meta.topology(deadline));
  if (topology.has_pools()) {
    PREDA_CO_CHECK(co_await meta::check_drive_removal(&parts_.meta, parts_.config.node_id, pool,
                                                      staying, deadline));
  }
  const RingRecord* const record = topology.ring_of(pool);
  if (record == nullptr || (topology.has_pools() && staying == 0)) co_return Result<void>{};
  PREDA_CO_TRY(const std::vector<BucketRecord> buckets,
               co_await parts_.meta.list_stored_buckets(deadline));
  PREDA_CO_TRY(const ring::Ring ring, ring::Ring::make(*record));
  std::set<RsConfig> schemes = schemes_in(pool, topology, buckets);
  const bool is_only_for_new_buckets = schemes.empty() && topology.has_pools();
  if (pool == topology.pools.of_new_buckets) schemes.insert(parts_.bucket_rs());
  for (const RsConfig scheme : schemes) {
    const std::size_t needed = std::max<std::size_t>(1, ring.shards_on_one_node(scheme.width()));
    if (staying >= needed) continue;
    co_return make_error(
        ErrorCode::Conflict,
        fmt::format(
            "chunks of {}{} need {} drives here, and {} would be left. Add a drive first{}",
            to_text(scheme), topology.has_pools() ? " in pool " + pool.name() : "", needed, staying,
            is_only_for_new_buckets
                ? ", or select another pool with `predastore pool set POOL --for-new-buckets`"
                : ""));
  }
  co_return Result<void>{};
}

Task<Result<ConfigFile>> DriveManager::load_file() {
  const std::string path = parts_.config.path;
  if (is_saved_config(path))
    co_return make_error(ErrorCode::Conflict,
                         "cannot change drives while the disk with predastore.toml is missing. "
                         "Replace that disk and restart the node");
  std::function<Result<ConfigFile>()> load = [path] { return ConfigFile::load(path); };
  co_return co_await on_disk(std::move(load));
}

Task<Result<void>> DriveManager::store_file(const ConfigFile& from, const ConfigFile& to) {
  return on_disk<void>([from, to] { return rewrite_file(from.config.path, from.text, to.text); });
}

template <class T>
Task<Result<T>> DriveManager::on_disk(std::function<Result<T>()> work) {
  if (!parts_.make_drive) co_return co_await run_blocking(env_.blocking, std::move(work));
  if (!threads_) threads_ = parts_.make_drive({});
  const std::shared_ptr<DriveAccess> access = threads_;
  const Clock::TimerId timer = env_.clock.call_at(env_.clock.now() + kDriveStepTimeout, [this] {
    std::exchange(threads_, nullptr)->give_up();
  });
  Result<T> result = co_await run_blocking(access->threads(), std::move(work));
  env_.clock.cancel(timer);
  if (threads_ || result) co_return result;
  co_return make_error(
      ErrorCode::Io,
      "cannot change drives: a disk of the node timed out. Unmount the failed disk with "
      "`umount --lazy`, and repeat the command");
}

}  // namespace predastore::drives
