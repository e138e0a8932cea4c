// The part of Copies that follows the node's drives while it runs.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "raft/copies/copies.h"
#include "telemetry/log.h"

namespace predastore::raft {
namespace {

constexpr Duration kWatchInterval = 1s;
constexpr Duration kMarkInterval = 10s;
constexpr Duration kMarkTimeout = 300ms;        // also delays a shutdown
constexpr std::uint64_t kIdleEntriesMax = 100;  // between two marks
constexpr std::size_t kIdleBytesMax = 64U << 10;

bool shares_preferred_disk(const CopyPlan& plan, const PlannedDrive& drive) {
  return drive.disk != 0 && std::ranges::any_of(plan.drives, [&drive](const PlannedDrive& other) {
           return other.is_preferred && other.disk == drive.disk;
         });
}

// The preferred drives, if they are a majority and the quorum tolerates as many failures as the
// copies. Other drives break ties: two SSDs get one hard disk, and start without any. Only drives
// that store the record count. Empty if there is no such quorum.
std::vector<std::string> preferred_witnesses(const CopyPlan& plan, const CopyRecords& records) {
  std::vector<std::string> places;
  std::vector<std::string> others;
  std::size_t stored = 0;
  std::size_t with_active_copy = 0;
  for (const PlannedDrive& drive : plan.drives) {
    const bool has_stored = std::ranges::any_of(records.slots(), [&drive](const auto& slot) {
      return slot.drive->place() == drive.place && slot.has_stored && !slot.drive->is_given_up();
    });
    if (drive.is_preferred) {
      places.push_back(drive.place);
      if (has_stored) ++stored;
      if (drive.holds_active_copy) ++with_active_copy;
    } else if (has_stored && !drive.holds_active_copy && !shares_preferred_disk(plan, drive)) {
      others.push_back(drive.place);
    }
  }
  if (with_active_copy > 1) return {};  // one disk would take several witnesses along
  const std::size_t needed = std::max(kCopyDrivesMin, 2 * plan.wanted - 1);
  const bool may_break_ties = stored == places.size() && 2 * stored > needed;
  for (std::string& other : others) {
    if (!may_break_ties || places.size() >= needed) break;
    places.push_back(std::move(other));
    ++stored;
  }
  if (places.size() < kCopyDrivesMin || stored < places.size() / 2 + plan.wanted) return {};
  return places;
}

// With too few drives for standby copies, only the drive of the active copy is a witness.
std::vector<std::string> witness_places(const CopyPlan& plan, const CopyRecords& records) {
  std::vector<std::string> places = preferred_witnesses(plan, records);
  if (!places.empty()) return places;
  for (const PlannedDrive& drive : plan.drives) places.push_back(drive.place);
  if (places.size() >= kCopyDrivesMin) return places;
  const auto rank = [](const PlannedDrive& drive) {
    return std::pair{drive.is_working, drive.holds_active_copy};
  };
  return {std::ranges::max_element(plan.drives, {}, rank)->place};
}

}  // namespace

void Copies::follow(std::function<CopyPlan()> planner) {
  planner_ = std::move(planner);
  tasks_.spawn(watch());
}

Task<void> Copies::watch() {
  while (!is_closed_) {
    const Result<void> updated = co_await update();
    quorum_problem_ = updated ? "" : updated.error().detail;
    if (!is_closed_) (void)co_await watch_wanted_.wait_until(env_.clock.now() + kWatchInterval);
  }
}

Task<Result<void>> Copies::apply_drive_changes() {
  if (!planner_) co_return Result<void>{};
  const Result<void> updated = co_await update();
  // Other failures reduce the redundancy, which status() reports, and are retried.
  if (updated || removed_places().empty()) co_return Result<void>{};
  co_return make_error(ErrorCode::Unavailable,
                       "the metadata still depends on the removed drive; keep it mounted: " +
                           updated.error().detail);
}

Result<void> Copies::check_drive_quorum() const {
  if (!is_active() || suspension_) return {};
  return records_->check_majority();
}

const PlannedDrive* Copies::planned(const CopyDrive& drive) const {
  const auto found = std::ranges::find(plan_.drives, drive.place(), &PlannedDrive::place);
  return found == plan_.drives.end() ? nullptr : &*found;
}

std::vector<std::string> Copies::removed_places() const {
  std::vector<std::string> places;
  for (const CopyRecords::Slot& slot : records_->slots()) {
    if (planned(*slot.drive) == nullptr) places.push_back(slot.drive->place());
  }
  return places;
}

// Order of writes when a drive is removed: its copy is dropped, then it stops being a witness.
Task<Result<void>> Copies::update() {
  PREDA_CO_CHECK(co_await update_turn_.acquire(1, kNever));
  const SemaphoreHold turn{update_turn_, 1};
  if (is_closed_ || has_left_) co_return Result<void>{};
  const CopyPlan before = std::exchange(plan_, planner_());
  PREDA_ASSERT(!plan_.drives.empty());
  if (suspension_) co_return make_error(ErrorCode::Unavailable, suspension_->reason);
  if (!is_active() && !has_had_records_) {
    const auto id = co_await load_copy_id(&env_.files, options_.data_dir);
    has_had_records_ = id && *id != 0;
    if (is_closed_) co_return Result<void>{};
  }
  // Without new records, those of a drive that returns would select the metadata.
  const bool replaces_records = has_had_records_ == true && plan_.drives.size() >= kCopyDrivesMin;
  const bool is_needed = source_ && (replaces_records || (is_wanted_ && plan_.wanted > 1));
  if (!is_active() && !is_needed) {
    co_await records_->detach_all();
    co_return Result<void>{};
  }
  for (const PlannedDrive& drive : plan_.drives) {
    const auto old = std::ranges::find(before.drives, drive.place, &PlannedDrive::place);
    const bool is_replaced =
        old != before.drives.end() && drive.is_working && (old->id != drive.id || !old->is_working);
    co_await open_drive(drive, is_replaced);
    co_await check_drive(drive);
  }
  if (is_closed_ || has_left_) co_return Result<void>{};
  if (!is_active()) {
    PREDA_CO_CHECK(co_await activate());
  }
  co_await check_copies_exist();
  PREDA_CO_CHECK(co_await drop_unplanned());
  PREDA_CO_CHECK(co_await records_->change_witnesses(witness_places(plan_, *records_)));
  const std::vector<std::string> removed = removed_places();
  for (const std::string& place : removed) co_await records_->detach(place);
  if (env_.clock.now() >= mark_at_) co_await store_mark();
  changed_.notify_all();
  co_return Result<void>{};
}

// A drive that timed out is used again when none of its old writes can complete any more.
Task<void> Copies::open_drive(PlannedDrive drive, bool is_replaced) {
  const auto open = records_->drive_at(drive.place);
  if (is_replaced) not_before_.erase(drive.place);
  if (open != nullptr) {
    const auto slot = std::ranges::find(records_->slots(), open, &CopyRecords::Slot::drive);
    const bool has_recovered = drive.is_working && open->is_idle() && may_retry(*open);
    const bool is_reopened =
        open->is_given_up() ? is_replaced || has_recovered : is_replaced && !slot->has_stored;
    if (!is_reopened) co_return;
    co_await records_->detach(drive.place);
  }
  if (is_closed_) co_return;
  co_await records_->attach(options_.open_drive(drive.place));
}

Task<void> Copies::check_drive(PlannedDrive planned_drive) {
  if (is_closed_ || has_left_) co_return;
  const auto drive = records_->drive_at(planned_drive.place);
  const auto slot = std::ranges::find(records_->slots(), drive, &CopyRecords::Slot::drive);
  if (planned_drive.is_lost && !slot->has_stored) {
    drive->unlock();
    co_return;
  }
  const auto found = co_await records_->probe(drive->place());
  if (!planned_drive.is_working) drive->unlock();
  if (!found || !planned_drive.is_working) co_return;
  if (!found->record && !options_.drive_marker_file.empty()) {
    const std::string path = drive->place() + options_.drive_marker_file;
    const auto marker =
        co_await drive->in_time(drive->files().open(path, FileMode{}), kDriveTimeout);
    if (!marker) co_return;
  }
  const Result<bool> is_ahead = co_await knows_newer_metadata(*found);
  if (!is_ahead) co_return;
  if (!*is_ahead) {
    co_await records_->admit(drive->place(), *found);
    co_return;
  }
  has_left_ = true;
  if (!options_.on_diverged) co_return;
  options_.on_diverged(
      fmt::format("drive {} records metadata writes that the active copy in {} lacks. The drive "
                  "was not changed. Start the node again to compare all copies",
                  drive->place(), options_.data_dir));
}

// The checks of a start, for a drive that appears later.
Task<Result<bool>> Copies::knows_newer_metadata(CopyRecords::Contents found) {
  if (!is_wanted_) co_return false;
  if (found.record && !found.record->agreed.whole.empty() &&
      found.record->agreed.run > records_->run())
    co_return true;
  if (!found.mark) co_return false;
  if (is_halted_ || !source_) co_return make_error(ErrorCode::Unavailable, "the log is not open");
  if (found.mark->replica != replica_) co_return false;
  PREDA_CO_CHECK(co_await log_reads_.acquire(1, kNever));
  const SemaphoreHold reading{log_reads_, 1};
  PREDA_CO_TRY(const bool is_contained, co_await log_contains(log_, *found.mark));
  co_return !is_contained;
}

// Order of writes: the records exist; the data directory gets its id; the records name it.
Task<Result<void>> Copies::activate() {
  const auto admitted = std::ranges::count_if(records_->slots(), &CopyRecords::Slot::has_stored);
  if (static_cast<std::size_t>(admitted) < kCopyDrivesMin)
    co_return make_error(ErrorCode::Unavailable, "fewer than three drives are writable");
  CopyName own = own_;
  PREDA_CO_TRY(own.id, co_await load_copy_id(&env_.files, options_.data_dir));
  // With an id, the node has had other drives. Their records are outdated if they return.
  PREDA_CO_CHECK(co_await records_->claim(own.id != 0));
  while (own.id == 0) own.id = env_.random.next_u64();
  PREDA_CO_CHECK(co_await store_copy_id(&env_.files, options_.data_dir, own.id));
  std::vector<CopyName> whole{own};
  if (!is_wanted_) whole.push_back({kOtherNodes, "other nodes"});
  PREDA_CO_CHECK(co_await records_->agree(std::move(whole)));
  own_ = std::move(own);
  note_agreed();
  co_return Result<void>{};
}

// Order of writes: the data directory gets a new id; the records name it, and no earlier copy.
// New drives get their records from activate().
Task<Result<void>> Copies::resume() {
  PREDA_CO_CHECK(co_await update_turn_.acquire(1, kNever));
  const SemaphoreHold turn{update_turn_, 1};
  PREDA_ASSERT(suspension_.has_value());
  PREDA_ASSERT(log_ == nullptr);
  PREDA_ASSERT(others_.empty());
  std::uint64_t id = own_.id;
  while (id == 0) id = env_.random.next_u64();
  PREDA_CO_CHECK(co_await store_copy_id(&env_.files, options_.data_dir, id));
  if (!records_->agreed().whole.empty()) {
    own_.id = id;
    PREDA_CO_CHECK(co_await records_->claim(false));
    is_wanted_ = false;
    PREDA_CO_CHECK(co_await agree(names()));
  }
  suspension_.reset();
  co_return Result<void>{};
}

// Writes to open files still succeed after their directory was deleted or unmounted.
Task<void> Copies::check_copies_exist() {
  const std::vector<std::shared_ptr<LogCopy>> others = others_;
  for (const auto& copy : others) {
    CopyDrive& drive = *copy->drive;
    const auto id =
        co_await drive.in_time(load_copy_id(&drive.files(), copy->directory), kDriveTimeout);
    if (id && *id == copy->name.id) continue;
    if (!id && id.error().code == ErrorCode::Unavailable && !drive.is_given_up()) continue;
    mark_faulty(*copy, id ? "the copy was deleted or unmounted" : id.error().to_string());
  }
  if (others_.empty() || is_closed_) co_return;
  const auto id = co_await load_copy_id(&env_.files, options_.data_dir);
  is_own_readable_ = id && *id == own_.id;
  if (is_own_readable_ || (!id && id.error().code != ErrorCode::Corruption)) co_return;
  (void)co_await leave(options_.data_dir + kCopyIdFile + " was deleted, unmounted or damaged");
}

// A copy on a drive that is being drained stays until its replacement is verified.
Task<Result<void>> Copies::drop_unplanned() {
  const auto staying = std::ranges::count_if(
      others_, [this](const auto& copy) { return copy->counts() && is_eligible(*copy->drive); });
  const bool has_enough = static_cast<std::size_t>(staying) + 1 >= plan_.wanted;
  for (const auto& copy : others_) {
    const PlannedDrive* const drive = planned(*copy->drive);
    const bool is_removed = drive == nullptr || plan_.drives.size() < kCopyDrivesMin;
    if (is_removed || ((has_enough || drive->is_lost) && staying > 0 && !is_eligible(*copy->drive)))
      copy->is_retired = true;
  }
  if (log_ == nullptr && has_copies_to_drop()) co_return co_await finish();  // there is no writer
  const Instant until = env_.clock.now() + kDriveTimeout;
  while (has_copies_to_drop() || (!is_agreed_ && log_ != nullptr)) {
    // Without a source, the replica has failed to open, or does not run yet.
    if (is_halted_ || !source_ || env_.clock.now() >= until)
      co_return make_error(ErrorCode::Unavailable, "failed to record which copies are in sync");
    source_->wake_writer();
    (void)co_await changed_.wait_until(until);
  }
  co_return Result<void>{};
}

// Whether `mark_` still covers every change. The caller holds `log_reads_`.
Task<bool> Copies::is_idle_through(std::uint64_t index) {
  if (!options_.is_idle_command || is_halted_ || mark_.index == 0 || mark_.replica != replica_ ||
      index < idle_through_ || index - idle_through_ > kIdleEntriesMax)
    co_return false;
  while (idle_through_ < index) {
    const auto entries = co_await log_->read(idle_through_ + 1, index, kIdleBytesMax);
    if (!entries) co_return false;
    for (const Entry& entry : *entries) {
      if (entry.is_configuration || !options_.is_idle_command(entry.command)) co_return false;
    }
    idle_through_ = entries->back().index;
  }
  co_return true;
}

// An applied entry is committed, and every in-sync copy holds it.
Task<void> Copies::store_mark() {
  (void)co_await log_reads_.acquire(1, kNever);
  const SemaphoreHold reading{log_reads_, 1};
  if (!source_ || !is_active() || !is_wanted_) co_return;
  const std::uint64_t applied = source_->state.applied_index();
  const bool is_idle = co_await is_idle_through(applied);
  if (!is_idle) {
    const auto mark = co_await load_mark_at(log_, applied);
    if (!mark) co_return;
    mark_ = *mark;
    mark_.replica = replica_;
    idle_through_ = applied;
  }
  mark_at_ = env_.clock.now() + kMarkInterval;
  co_await records_->store_mark(mark_, env_.clock.now() + kMarkTimeout);
}

}  // namespace predastore::raft
