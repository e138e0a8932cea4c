#include "raft/copies/copies.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "telemetry/log.h"

namespace predastore::raft {
namespace {

constexpr std::uint64_t kCloseEntries = 100'000;  // that a new copy may lack in the writer's turn
constexpr std::uint64_t kFailoverFreeBytes = 1u << 20;

// Tasks of one copy, which hold it.
Task<Result<void>> write_vote(std::shared_ptr<LogCopy> copy, HardState state) {
  co_return co_await copy->vote->write(state);
}
Task<Result<void>> settle(std::shared_ptr<LogCopy> copy) { co_return co_await copy->log->settle(); }
Task<Result<void>> trim(std::shared_ptr<LogCopy> copy, std::uint64_t index) {
  co_return co_await copy->log->trim_to(index);
}
Task<Result<void>> prepare_spare(std::shared_ptr<LogCopy> copy) {
  co_await copy->log->prepare_spare();
  co_return Result<void>{};
}

// The next spare file is prepared only afterwards. The append may be turning the current spare into
// a log file, and a new spare of the same name would overwrite that file with zeros.
Task<Result<void>> append(std::shared_ptr<LogCopy> copy, std::vector<Entry> entries) {
  PREDA_CO_CHECK(co_await copy->log->append(std::move(entries)));
  if (copy->log->wants_spare()) (void)copy->drive->begin(prepare_spare(copy));
  co_return Result<void>{};
}

}  // namespace

Copies::Copies(Environment env, CopiesOptions options, std::unique_ptr<CopyRecords> records,
               CopyName own, std::vector<std::shared_ptr<LogCopy>> others)
    : env_(env),
      options_(std::move(options)),
      records_(std::move(records)),
      own_(std::move(own)),
      others_(std::move(others)),
      is_wanted_(!records_->agreed().has_other_nodes()),
      has_standby_(!others_.empty()),
      changed_(env.clock),
      watch_wanted_(env.clock),
      update_turn_(env.clock, 1),
      log_reads_(env.clock, 1),
      tasks_(env.executor, env.clock) {
  plan_.wanted = 1 + others_.size();
}

Copies::~Copies() = default;

std::vector<CopyName> Copies::names() const {
  std::vector<CopyName> names{own_};
  for (const auto& copy : others_) names.push_back(copy->name);
  // This entry lifts the drive quorum, so it must not accompany a passive copy.
  if (!is_wanted_ && others_.empty()) names.push_back({kOtherNodes, "other nodes"});
  return names;
}

Task<Result<void>> Copies::agree(std::vector<CopyName> whole) {
  if (has_left_) co_return make_error(ErrorCode::Unavailable, "metadata failover is in progress");
  is_agreed_ = false;
  PREDA_CO_CHECK(co_await records_->agree(std::move(whole)));
  note_agreed();
  co_return Result<void>{};
}

void Copies::note_agreed() {
  is_agreed_ = records_->agreed().whole == names();
  has_standby_ = !others_.empty();
  changed_.notify_all();
}

bool Copies::is_in_order(const std::shared_ptr<LogCopy>& copy) const {
  return std::ranges::find(others_, copy) != others_.end();
}

bool Copies::has_copies_to_drop() const {
  return std::ranges::any_of(others_, &LogCopy::is_to_drop);
}

void Copies::mark_faulty(LogCopy& copy, std::string reason) {
  copy.fault = std::move(reason);
  if (source_) source_->wake_writer();
}

// ---- the writer's turn

// What a voter before this one has begun ends first; its tasks keep the logs that they use.
Task<Result<void>> Copies::join(std::string log_directory, EntryLog* log, HardState state) {
  PREDA_ASSERT(log_directory.starts_with(options_.data_dir));
  PREDA_CO_TRY(replica_, co_await load_replica_digest(&env_.files, options_.data_dir));
  const std::string place = log_directory.substr(options_.data_dir.size());
  const bool is_another = !log_directory_.empty() && log_directory_ != place;
  log_directory_ = place;
  log_ = log;
  is_halted_ = false;
  candidate_.reset();
  const Instant until = env_.clock.now() + options_.answers_within;
  for (const Write& write : std::exchange(writes_, {})) {
    const bool is_in_time = co_await write.done->wait_until(until);
    if (!is_in_time) write.copy->drive->give_up();
  }
  std::vector<Failure> failures;
  for (auto& copy : others_) {
    auto fresh = std::make_shared<LogCopy>();
    fresh->name = copy->name;
    fresh->drive = copy->drive;
    fresh->directory = copy->directory;
    fresh->checkpoint = copy->checkpoint;
    fresh->verified_at = copy->verified_at;
    fresh->fault = copy->fault;
    copy = fresh;
    Result<void> joined = make_error(ErrorCode::Conflict, "the copy belongs to another replica");
    if (!fresh->fault.empty()) {
      joined = make_error(ErrorCode::Io, fresh->fault);
    } else if (!is_another) {
      joined = co_await rejoin(fresh, state);
    }
    if (!joined) failures.push_back({fresh, joined.error().to_string()});
  }
  if (failures.empty() && is_agreed_) co_return Result<void>{};
  co_return co_await drop(std::move(failures));
}

Task<Result<void>> Copies::rejoin(std::shared_ptr<LogCopy> copy, HardState state) {
  // An operator's recovery makes another replica of the same log.
  PREDA_CO_TRY(const std::uint64_t replica,
               co_await copy->drive->in_time(
                   load_replica_digest(&copy->drive->files(), copy->directory), kDriveTimeout));
  if (replica != replica_)
    co_return make_error(ErrorCode::Conflict, "the copy belongs to another replica");
  PREDA_CO_CHECK(co_await copy->drive->in_time(
      open_log(copy, log_directory_, options_.log_file_bytes), kDriveTimeout));
  if (!copy->is_continued())
    co_return make_error(ErrorCode::Corruption, "the copy's log does not match its state");
  PREDA_CO_CHECK(co_await copy->drive->in_time(remove_leftovers(copy), kDriveTimeout));
  // Order of writes: the term, then its entries.
  PREDA_CO_CHECK(co_await copy->drive->in_time(write_vote(copy, state), kDriveTimeout));
  co_return co_await catch_up(copy, log_, kDriveTimeout);
}

void Copies::begin_vote(HardState state) {
  for (const auto& copy : others_)
    writes_.push_back({copy, copy->drive->begin(write_vote(copy, state))});
}

void Copies::begin_append(const std::vector<Entry>& entries) {
  for (const auto& copy : others_)
    writes_.push_back({copy, copy->drive->begin(append(copy, entries)), env_.clock.now()});
}

void Copies::begin_settle() {
  for (const auto& copy : others_) writes_.push_back({copy, copy->drive->begin(settle(copy))});
}

Task<Result<void>> Copies::finish() {
  const Instant stored_at = env_.clock.now();
  const Instant until = stored_at + options_.answers_within;
  const std::vector<Write> writes = std::exchange(writes_, {});
  std::vector<Failure> failures;
  for (const Write& write : writes) {
    const Instant waits_since = env_.clock.now();
    const bool is_in_time = co_await write.done->wait_until(until);
    const Instant now = env_.clock.now();
    if (const auto started = write.append_started_at)
      write.copy->delay.record(now, {.active = stored_at - *started, .added = now - waits_since});
    if (is_in_time && write.done->result->has_value()) continue;
    if (!is_in_time) write.copy->drive->give_up();
    failures.push_back({write.copy, is_in_time ? write.done->result->error().to_string()
                                               : std::string{"the drive is not responding"}});
  }
  if (has_left_) co_return make_error(ErrorCode::Unavailable, "metadata failover is in progress");
  for (const auto& copy : others_) {
    if (!copy->fault.empty()) failures.push_back({copy, copy->fault});
  }
  if (std::erase_if(others_, [](const auto& copy) { return copy->is_retired; }) > 0)
    is_agreed_ = false;
  if (failures.empty() && is_agreed_) co_return Result<void>{};
  co_return co_await drop(std::move(failures));
}

// Order of writes: the drives agree that they are out; then the caller may acknowledge what they
// lack.
Task<Result<void>> Copies::drop(std::vector<Failure> failures) {
  for (const Failure& failure : failures) {
    telemetry::log_error("failed to update a metadata copy; marked it out of sync",
                         {{"drive", failure.copy->name.place}, {"error", failure.reason}});
    problem_ = fmt::format("{}: {}", failure.copy->name.place, failure.reason);
    not_before_[failure.copy->drive->place()] = env_.clock.now() + options_.retry_after;
    std::erase(others_, failure.copy);
  }
  co_return co_await agree(names());
}

Task<Result<void>> Copies::drop_all(std::string reason) {
  if (others_.empty() && is_agreed_) co_return Result<void>{};
  if (!others_.empty())
    telemetry::log_info("dropped the passive metadata copies", {{"reason", reason}});
  problem_ = std::move(reason);
  others_.clear();
  co_return co_await agree(names());
}

Task<Result<void>> Copies::tidy(HardState state) {
  if (!is_wanted_) co_return co_await drop_all("enough other nodes replicate the metadata");
  if (candidate_ != nullptr) {
    PREDA_CO_CHECK(co_await take_in(state));
  }
  for (const auto& copy : others_) {
    const std::uint64_t index = copy->checkpoint.snapshot.index;
    if (copy->log->terms().base_index() < index)
      writes_.push_back({copy, copy->drive->begin(trim(copy, index))});
  }
  co_return co_await finish();
}

// Order of writes: all that the log here has; which copy it is; that it is in order. If the drives
// may have agreed on it and it is not taken in, they agree on something later at once: else a start
// could find it, and it would lack what was acknowledged meanwhile.
Task<Result<void>> Copies::take_in(HardState state) {
  const auto copy = candidate_;
  const bool is_close = log_->terms().last_index() < copy->last_index() + kCloseEntries;
  Result<void> done;
  if (is_close) done = co_await complete(copy, state);
  if (is_close && done) {
    std::vector<CopyName> with_it = names();
    with_it.push_back(copy->name);
    done = co_await agree(std::move(with_it));
    if (done) {
      others_.push_back(copy);
      note_agreed();
      problem_.clear();
    } else {
      candidate_.reset();
      changed_.notify_all();
      candidate_error_ = done.error();
      co_return co_await agree(names());
    }
  }
  if (!done) candidate_error_ = done.error();
  candidate_.reset();
  changed_.notify_all();
  co_return Result<void>{};
}

Task<Result<void>> Copies::complete(std::shared_ptr<LogCopy> copy, HardState state) {
  const Duration within = options_.answers_within;
  PREDA_CO_CHECK(co_await catch_up(copy, log_, within));
  PREDA_CO_CHECK(co_await copy->drive->in_time(write_vote(copy, state), within));
  PREDA_CO_CHECK(co_await copy->drive->in_time(settle(copy), within));
  Buffer id = Buffer::take(encode_copy_id(copy->name.id));
  co_return co_await copy->drive->in_time(
      write_file_durably(copy->drive->files(), copy->directory + kCopyIdFile, std::move(id)),
      within);
}

// The next start may choose any standby that is in sync, so full ones are marked to be dropped.
Task<bool> Copies::has_standby_with_space() {
  const std::vector<std::shared_ptr<LogCopy>> standbys = others_;
  std::vector<std::shared_ptr<LogCopy>> full;
  bool has_any = false;
  for (const auto& copy : standbys) {
    if (copy->is_to_drop()) continue;
    const auto space = co_await copy->drive->in_time(copy->drive->files().space(copy->directory),
                                                     options_.answers_within);
    if (space && space->free_bytes >= kFailoverFreeBytes) {
      has_any = true;
    } else {
      full.push_back(copy);
    }
  }
  if (!has_any) co_return false;
  for (const auto& copy : full) mark_faulty(*copy, "its file system is full");
  co_return true;
}

Task<bool> Copies::leave(std::string reason) {
  if (std::ranges::all_of(others_, &LogCopy::is_to_drop) || has_left_) co_return false;
  has_left_ = true;
  std::vector<CopyName> without = names();
  without.erase(without.begin());
  is_agreed_ = false;
  const auto agreed = co_await records_->agree(std::move(without));
  if (!agreed) {
    has_left_ = false;
    telemetry::log_error("failed to start the metadata failover",
                         {{"error", agreed.error().to_string()}});
    co_return false;
  }
  telemetry::log_error("started a metadata failover to another drive",
                       {{"here", options_.data_dir}, {"reason", reason}});
  if (options_.on_left) options_.on_left(reason);
  co_return true;
}

void Copies::halt() {
  is_halted_ = true;
  changed_.notify_all();
}

Task<void> Copies::close() {
  halt();
  is_closed_ = true;
  watch_wanted_.notify_all();
  for (const CopyRecords::Slot& slot : records_->slots()) {
    if (!slot.drive->is_idle()) slot.drive->give_up();
  }
  (void)co_await tasks_.join();
  (void)co_await update_turn_.acquire(1, kNever);
  const SemaphoreHold turn{update_turn_, 1};
  co_await records_->detach_all();
  others_.clear();
}

CopiesStatus Copies::status() const {
  CopiesStatus status;
  status.wanted = is_wanted_ ? plan_.wanted : 1;
  const auto standbys = static_cast<std::size_t>(std::ranges::count_if(others_, &LogCopy::counts));
  status.whole = std::max<std::size_t>(1, standbys + (is_own_readable_ && !has_left_ ? 1 : 0));
  status.drives_to_spare = std::min(records_->drives_to_spare(), status.whole - 1);
  if (status.whole < status.wanted) status.problem = describe_shortfall();
  const bool is_displaced = std::ranges::any_of(plan_.drives, [this](const PlannedDrive& drive) {
    return !drive.is_preferred && options_.data_dir.starts_with(drive.place + "/metadata/");
  });
  for (const PlannedDrive& drive : plan_.drives) {
    const auto is_here = [&drive](const auto& copy) {
      return copy->counts() && copy->drive->place() == drive.place;
    };
    if (drive.holds_active_copy) status.active_drives.push_back(drive.id);
    if (std::ranges::any_of(others_, is_here)) status.passive_drives.push_back(drive.id);
  }
  for (const auto& copy : others_) {
    if (is_displaced && copy->counts() && can_hold_copy(*copy->drive) &&
        planned(*copy->drive)->is_preferred)
      status.return_place = copy->drive->place();
    status.delay += copy->delay.mean();
    if (copy->delay.is_slow()) status.slow_place = copy->name.place;
  }
  return status;
}

std::string Copies::describe_shortfall() const {
  for (const auto& copy : others_) {
    if (!copy->fault.empty()) return fmt::format("{}: {}", copy->directory, copy->fault);
    if (!copy->verified_at) return copy->directory + " has not been verified yet";
  }
  if (needed_log_) return "a passive metadata copy is being created";
  return quorum_problem_.empty() ? problem_ : quorum_problem_;
}

}  // namespace predastore::raft
