// The part of DriveSet that opens drives and looks after them while they are used.
#include <fmt/format.h>

#include <algorithm>

#include "base/text.h"
#include "shard/drives/drive_budgets.h"
#include "shard/drives/drive_set_parts.h"
#include "shard/drives/drive_size.h"
#include "shard/drives/replaced_drive.h"
#include "telemetry/log.h"

namespace predastore::shard {
namespace {

constexpr std::size_t kDriveIdMaxBytes = 8192;
constexpr Duration kFullRetryInterval = 10s;
// A read-only drive is reopened only with this much free space: a failed attempt ends its reads.
constexpr std::uint64_t kReopenFreeBytes = 16u << 20;

std::string problem_of(const Error& error, std::string otherwise) {
  if (error.code != ErrorCode::NoSpace) return otherwise;
  return kOutOfSpace;
}

// `bytes` are those of drive.id at the drive's path.
bool is_gone(const Result<Buffer>& bytes, DriveId drive) {
  if (!bytes) return bytes.error().code == ErrorCode::NotFound;
  const auto identity = decode_drive_identity(bytes->text());
  return identity && identity->drive != drive;
}

}  // namespace

// ---- opening

Task<Result<std::unique_ptr<DriveSet>>> DriveSet::open(Environment env, DriveSetOptions options) {
  if (options.drives.empty() || options.drives.size() > kDrivesMax)
    co_return make_error(ErrorCode::InvalidArgument,
                         fmt::format("a node must have 1 to {} drives", kDrivesMax));
  std::unique_ptr<DriveSet> set{new DriveSet{env, std::move(options)}};
  const Result<void> opened = co_await set->open_all();
  if (!opened) {
    (void)co_await set->close();
    co_return opened.error();
  }
  for (const auto& drive : set->drives_) set->tasks_.spawn(set->watch_space(drive.get()));
  co_return std::move(set);
}

Task<Result<void>> DriveSet::open_all() {
  std::vector<DrivePlace> places;
  for (const DrivePart& part : options_.drives) {
    drives_.push_back(make_drive(part));
    places.push_back(drives_.back()->part.at);
  }
  watching_.spawn(watch_answers());
  // On a full file system nothing can be opened before it has given some room back.
  for (const auto& drive : drives_) {
    if (drive->access) co_await drive->access->tend();
    (void)co_await relabel(drive.get());  // the claim logs a label that stays
  }
  std::vector<KnownDrive> none_in_use;
  PREDA_CO_TRY(DriveClaim claim,
               co_await claim_drives(env_, options_.store.cluster, options_.store.node,
                                     options_.list_path, std::move(places), std::move(none_in_use),
                                     options_.has_metadata_copies));
  list_ = std::move(claim.list);
  for (std::size_t i = 0; i < claim.drives.size(); ++i)
    take_claim(*drives_[i], std::move(claim.drives[i]));
  pool_reads_.set_pool_count(pools().size());
  for (const auto& drive : drives_) {
    if (drive->open_error) continue;
    drive->is_opening = true;
    tasks_.spawn(open_drive(drive.get()));
  }
  // Whose it is has been checked of every file before an index is made again.
  const auto is_quick = [](const auto& drive) {
    return !drive->is_opening || drive->rebuild.files_total > 0;
  };
  while (!std::ranges::all_of(drives_, is_quick)) co_await changed_.wait();
  PREDA_CO_CHECK(check_opened());
  for (const auto& drive : drives_) {
    if (drive->open_error) note_failure(*drive);
  }
  co_return Result<void>{};
}

std::unique_ptr<DriveSet::Drive> DriveSet::make_drive(const DrivePart& part) {
  auto drive = std::make_unique<Drive>();
  drive->part = part;
  if (options_.make_access) {
    drive->access = options_.make_access(part.at.directory);
    drive->part.at.files = &drive->access->files();
  }
  return drive;
}

void DriveSet::take_claim(Drive& drive, ClaimedDrive claimed) {
  drive.id = claimed.id;
  drive.pool = claimed.pool;
  drive.lock = std::move(claimed.lock);
  drive.is_unreconciled = claimed.is_unreconciled;
  drive.is_claimed = claimed.problem.empty();
  drive.is_absent = !drive.is_claimed;
  if (drive.is_claimed) return;
  drive.problem = std::move(claimed.problem);
  drive.open_error = make_error(ErrorCode::Io, drive.part.at.place + ": " + drive.problem);
}

// An error: the node must not start, or cannot.
Result<void> DriveSet::check_opened() const {
  std::optional<Error> first;
  bool is_any_good = false;
  for (const auto& drive : drives_) {
    if (!drive->open_error) {
      is_any_good = true;
    } else if (drive->open_error->code == ErrorCode::Unsupported) {
      return *drive->open_error;
    } else if (!first) {
      first = drive->open_error;
    }
  }
  if (is_any_good) return {};
  return *first;
}

ShardStoreOptions DriveSet::store_options(Drive& drive) {
  ShardStoreOptions options = options_.store;
  options.directory = drive.part.at.directory;
  options.drive = drive.id;
  options.capacity_bytes = drive.part.capacity_bytes;
  divide_budgets(options, drives_.size(), options_.memory_limit_bytes);
  options.on_drive_error = [this, &drive](DriveErrorKind kind, const Error& error) {
    note_error(drive, kind, error);
  };
  options.on_rebuild = [this, &drive](const RebuildProgress& progress) {
    drive.rebuild = progress;
    changed_.notify_all();
    if (options_.store.on_rebuild) options_.store.on_rebuild(progress);
  };
  options.should_stop = [this] { return closed_; };
  options.is_locked = drive.lock != nullptr;
  if (drive.access) options.monitor = drive.access->monitor();
  options.discard_index = drive.index_failed_at.has_value();
  return options;
}

Environment DriveSet::env_of(const Drive& drive) const {
  if (!drive.access) return env_;
  return {env_.executor, env_.clock, env_.random, drive.access->files(), drive.access->threads()};
}

Task<void> DriveSet::open_drive(Drive* drive) {
  const Instant began = env_.clock.now();
  auto opened = co_await ShardStore::open(env_of(*drive), store_options(*drive));
  drive->is_opening = false;
  drive->rebuild = {};
  if (opened) {
    if (drive->open_error) {
      telemetry::log_info("brought a drive online",
                          {{"drive", to_hex(drive->id.span())}, {"place", drive->part.at.place}});
      drive->is_told = false;
    }
    // give_up() has recorded this in the list.
    if (std::exchange(drive->is_given_up, false)) drive->is_unreconciled = true;
    drive->open_error.reset();
    drive->is_closed = false;
    if (!drive->is_silent) drive->problem.clear();
    drive->store = std::move(*opened);
    const DriveStatus status = drive->store->status();
    drive->opened_sequence = status.durable_sequence;
    drive->weight = static_cast<double>(std::max<std::uint64_t>(1, nominal_bytes(status, {})));
  } else {
    drive->open_error = opened.error();
    // A rebuild that runs out of space near its end must not keep the disk busy.
    const Instant now = env_.clock.now();
    drive->next_attempt = now + std::clamp(4 * (now - began), kFullRetryInterval, kReopenInterval);
    if (!drive->is_silent) drive->problem = problem_of(opened.error(), opened.error().to_string());
  }
  changed_.notify_all();
  if (on_change) on_change();
}

Task<void> DriveSet::wait_until_opened() {
  const auto is_opened = [](const auto& drive) { return !drive->is_opening; };
  while (!std::ranges::all_of(drives_, is_opened)) co_await changed_.wait();
}

Task<Result<void>> DriveSet::close() {
  if (closed_) co_return Result<void>{};
  closed_ = true;
  closed_at_ = env_.clock.now();
  changed_.notify_all();
  (void)co_await tasks_.join();
  while (in_flight_ > 0) co_await idle_.wait();
  Result<void> outcome;
  for (auto& drive : former_) drives_.push_back(std::move(drive));
  for (const auto& drive : drives_) {
    if (drive->store == nullptr) continue;
    const bool took_part = takes_part(*drive);
    auto closed = co_await drive->store->close();
    if (!closed && took_part && outcome) outcome = std::move(closed);
  }
  is_done_ = true;
  changed_.notify_all();
  (void)co_await watching_.join();
  co_return outcome;
}

// ---- looking after

// Until all drives are closed, for that may hang as well.
Task<void> DriveSet::watch_answers() {
  static_assert(kAnswerInterval == SlowDriveDetector::kSampleInterval);
  if (!options_.make_access) co_return;
  while (!is_done_) {
    const bool is_closing_long = closed_ && env_.clock.now() > closed_at_ + kClosesWithin;
    for (const auto& drive : drives_) {
      if (drive->is_silent) continue;
      if (drive->store != nullptr)
        drive->slowness.sample(env_.clock.now(), drive->access->waiting(),
                               drive->store->transferred_bytes());
      if (!closed_ && drive->probe.start_if_due(env_.clock.now(), drive->access->waiting()))
        tasks_.spawn(probe_syncs(drive.get()));
      const auto late = drive->access->late(is_closing_long ? kClosesWithin : Duration::max());
      if (late)
        fall_silent(*drive, fmt::format("an I/O operation ({}) has not completed for {} s",
                                        late->what, late->taken / std::chrono::seconds{1}));
    }
    (void)co_await changed_.wait_until(env_.clock.now() + kAnswerInterval);
  }
}

// A full drive is not probed, because a write could use up its reserve.
Task<void> DriveSet::probe_syncs(Drive* drive) {
  const std::shared_ptr<DriveAccess> access = drive->access;
  while (!closed_ && !drive->is_former && takes_part(*drive) &&
         state_of(*drive) != DriveState::full) {
    const auto taken =
        co_await write_sync_probe(&env_.clock, &access->files(), drive->part.at.directory);
    if (!taken || closed_) break;
    const bool was_slow = drive->probe.is_slow();
    drive->probe.record(env_.clock.now(), *taken);
    if (drive->probe.is_slow() != was_slow)
      telemetry::log_info(was_slow ? "a slow drive recovered" : "detected slow syncs on a drive",
                          {{"place", drive->part.at.place}});
    if (!drive->probe.is_running()) break;
    (void)co_await changed_.wait_until(env_.clock.now() + drive->probe.pause());
  }
  drive->probe.stop();
}

// Others use the file systems, too: what they take or give back is noticed. So is a drive whose
// index has failed. One task a drive, for one may take long to answer.
Task<void> DriveSet::watch_space(Drive* drive) {
  Instant next_look = env_.clock.now() + kSpaceInterval;
  while (!closed_ && !drive->is_former) {
    (void)co_await changed_.wait_until(next_look);
    const bool is_time = env_.clock.now() >= next_look;
    if (is_time) next_look = env_.clock.now() + kSpaceInterval;
    if (closed_ || drive->is_former) co_return;
    if (is_time && takes_part(*drive)) co_await verify_identity(drive);
    if (is_time && takes_part(*drive)) co_await verify_last_write(drive);
    if (is_time && drive->access && !drive->is_taken_out && !drive->is_closed)
      co_await drive->access->tend();
    if (is_time || drive->is_told || drive->open_error) co_await look_after(drive);
    if (is_time) co_await close_if_lost(drive);
    if (is_time) co_await retry_if_absent(drive);
  }
}

// Open files keep working after a drive is wiped, unmounted or hidden by another mount, so no I/O
// error reveals that its path now leads somewhere else.
Task<void> DriveSet::verify_identity(Drive* drive) {
  FileSystem& files = env_of(*drive).files;
  const std::string path = drive->part.at.directory + "/drive.id";
  const auto bytes = co_await read_file(files, path, kDriveIdMaxBytes);
  if (closed_ || drive->is_former || drive->is_taken_out) co_return;
  if (!is_gone(bytes, drive->id)) {
    // Without requests, nothing else notices that the file system has shut down.
    if (!bytes && bytes.error().code == ErrorCode::Io && takes_part(*drive))
      note_error(*drive, DriveErrorKind::read, bytes.error());
    co_return;
  }
  mark_absent(*drive,
              "the drive was unmounted, erased or exchanged while in use. Mount it again, or mount "
              "another disk there and run `predastore drive replace`");
}

// The drive then opens like one that has returned, and its marks reveal the loss as at a start.
Task<void> DriveSet::verify_last_write(Drive* drive) {
  const bool is_rolled_back = co_await drive->store->is_rolled_back();
  if (!is_rolled_back) co_return;
  co_await verify_identity(drive);  // another disk lacks the file too
  if (closed_ || drive->is_former || drive->is_taken_out) co_return;
  mark_absent(*drive,
              "its newest shard file is missing or shorter, as after a rollback of its file "
              "system. The node opens the drive again, and rebuilds the lost shards");
}

// Until retry_if_absent() finds its identity.
void DriveSet::mark_absent(Drive& drive, std::string problem) {
  drive.problem = std::move(problem);
  drive.is_absent = true;
  drive.is_taken_out = true;
  if (drive.store != nullptr) drive.store->take_out(make_error(ErrorCode::Io, drive.problem));
  note_failure(drive);
}

Task<void> DriveSet::look_after(Drive* drive) {
  if (drive->is_opening) co_return;
  if (takes_part(*drive)) {
    co_await drive->store->refresh_space();
    if (!takes_part(*drive) || !drive->store->failure()) co_return;
    const auto space = co_await env_of(*drive).files.space(drive->part.at.directory);
    const bool has_space = space && space->free_bytes >= kReopenFreeBytes && !has_refused(*drive);
    if (has_space && may_reopen(*drive)) co_await reopen(drive);
    co_return;
  }
  if (drive->problem.empty() && drive->store != nullptr)
    drive->problem = drive->store->failure()->detail;
  note_failure(*drive);
  if (may_reopen(*drive)) co_await verify_identity(drive);
  if (may_reopen(*drive)) {
    co_await reopen(drive);
  } else if (may_give_up(*drive)) {
    const Result<void> given_up = co_await give_up(drive);
    if (!given_up)
      telemetry::log_warn(
          "failed to mark a drive as lost",
          {{"place", drive->part.at.place}, {"error", given_up.error().to_string()}});
  }
}

// A full file system is temporary and damages no shard, so the attempts to open such a drive
// continue after it is given up. A failed index is rebuilt from the shard files.
bool DriveSet::may_reopen(const Drive& drive) const {
  const bool are_drives_changing = changes_.available() == 0;
  if (closed_ || are_drives_changing || drive.is_former || drive.is_taken_out) return false;
  const Instant now = env_.clock.now();
  const std::optional<Error> cause = drive.store ? drive.store->failure() : drive.open_error;
  if (cause && cause->code == ErrorCode::NoSpace) return drive.next_attempt <= now;
  if (drive.store == nullptr || drive.is_given_up) return false;
  return !drive.index_failed_at || *drive.index_failed_at + kReopenInterval < now;
}

Task<void> DriveSet::reopen(Drive* drive) {
  drive->is_opening = true;
  std::unique_ptr<ShardStore> store = std::move(drive->store);
  if (store != nullptr) {
    // An index that ran out of space is only behind the files, as after a power cut.
    if (store->failure()->code == ErrorCode::NoSpace) {
      telemetry::log_info("started reopening a read-only drive", {{"place", drive->part.at.place}});
    } else {
      telemetry::log_warn("started reopening a drive to rebuild its index",
                          {{"place", drive->part.at.place}, {"reason", drive->problem}});
      drive->index_failed_at = env_.clock.now();
    }
    drive->next_attempt = env_.clock.now() + kFullRetryInterval;
    drive->problem.clear();
    (void)co_await store->close();
    drive->retired.push_back(std::move(store));
    drive->is_told = false;
  }
  tasks_.spawn(open_drive(drive));
}

// The last drive is not given up: a node without any is like one that is away.
bool DriveSet::may_give_up(const Drive& drive) const {
  if (closed_ || drive.is_former) return false;
  if (drive.is_given_up || env_.clock.now() < drive.failed_at + options_.give_up_after)
    return false;
  return std::ranges::any_of(drives_, [this](const auto& other) { return takes_part(*other); });
}

Task<Result<void>> DriveSet::give_up(Drive* drive) {
  std::vector<DriveId> ids{drive->id};
  PREDA_CO_CHECK(co_await set_listed(std::move(ids), true));
  drive->is_unreconciled = true;
  drive->is_given_up = true;
  telemetry::log_error("marked a drive as lost; its shards will be rebuilt on other drives",
                       {{"drive", to_hex(drive->id.span())},
                        {"place", drive->part.at.place},
                        {"reason", drive->problem}});
  if (on_change) on_change();
  co_return Result<void>{};
}

// Until now, its index has told which shards it holds. A full drive returns by itself.
Task<void> DriveSet::close_if_lost(Drive* drive) {
  const bool is_full = drive->open_error && drive->open_error->code == ErrorCode::NoSpace;
  if (closed_ || drive->is_former || drive->is_closed || drive->is_opening || is_full ||
      !drive->is_told || takes_part(*drive) || changes_.available() == 0 ||
      (drive->store != nullptr && env_.clock.now() < drive->failed_at + options_.give_up_after))
    co_return;
  // Without the drive's threads the index closes on the loop, and would wait for a call that hangs.
  if (drive->access && drive->access->late(Duration::zero())) co_return;
  (void)co_await changes_.acquire(1, kNever);
  const SemaphoreHold one_at_a_time{changes_, 1};
  if (drive->access && drive->store != nullptr) {
    const std::string path = drive->part.at.directory + "/drive.id";
    const auto bytes = co_await read_file(env_of(*drive).files, path, kDriveIdMaxBytes);
    if (closed_) co_return;
    if (drive->is_absent || is_gone(bytes, drive->id)) {
      drive->access->give_up();  // the index writes by path, which may lead to another disk
      drive->is_access_spent = drive->is_absent = drive->is_taken_out = true;
    }
  }
  if (drive->store != nullptr) (void)co_await drive->store->close();
  drive->lock.reset();
  drive->is_closed = true;
}

// ---- what is known of them

bool DriveSet::is_whole() const {
  return std::ranges::all_of(
      drives_, [this](const auto& drive) { return takes_part(*drive) || drive->is_given_up; });
}

std::vector<DriveId> DriveSet::unreconciled() const {
  std::vector<DriveId> ids;
  for (const auto& drive : drives_) {
    if (drive->is_unreconciled) ids.push_back(drive->id);
  }
  return ids;
}

Task<Result<void>> DriveSet::mark_reconciled(std::vector<DriveId> drives) {
  SetInFlight in_flight{in_flight_, idle_};
  if (closed_) co_return make_error(ErrorCode::Unavailable, "the drives are closed");
  const auto is_named = [&drives](const DriveId& id) {
    return std::ranges::find(drives, id) != drives.end();
  };
  std::vector<DriveId> listed;
  std::vector<Drive*> given_up;
  for (const auto& drive : drives_) {
    if (!is_named(drive->id)) continue;
    if (drive->is_given_up) {
      given_up.push_back(drive.get());
    } else {
      listed.push_back(drive->id);
    }
  }
  PREDA_CO_CHECK(co_await set_listed(std::move(listed), false));
  for (Drive* const drive : given_up) drive->is_unreconciled = false;
  for (const auto& drive : drives_) {
    // One that was given up meanwhile is another matter.
    if (is_named(drive->id) && !drive->is_given_up) drive->is_unreconciled = false;
  }
  co_return Result<void>{};
}

Task<Result<void>> DriveSet::set_listed(std::vector<DriveId> drives, bool is_unreconciled) {
  (void)co_await list_lock_.acquire(1, kNever);
  const SemaphoreHold lock{list_lock_, 1};
  DriveList list = list_;
  for (KnownDrive& known : list.drives) {
    if (std::ranges::find(drives, known.id) != drives.end())
      known.is_unreconciled = is_unreconciled;
  }
  std::string text = encode_drive_list(list);
  PREDA_CO_CHECK(
      co_await write_file_durably(env_.files, options_.list_path, Buffer::take(std::move(text))));
  list_ = std::move(list);
  co_return Result<void>{};
}

}  // namespace predastore::shard
