// The part of Copies that creates, refreshes and scrubs standby copies while the writer runs.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "digest/crc.h"
#include "raft/copies/copies.h"
#include "telemetry/log.h"

namespace predastore::raft {
namespace {

constexpr std::size_t kSmallFileMaxBytes = 1u << 20;
constexpr std::size_t kStatePieceBytes = 1u << 20;
// A scan can race with an append or a trim, so only a repeated failure is damage.
constexpr int kLogScanAttempts = 3;

// A full drive has only 5 % or 64 MiB free, for both the log and the state that replaces it.
std::uint64_t copy_log_bytes(std::uint64_t configured_bytes, const SpaceInfo& space) {
  constexpr std::uint64_t kTwoLogFilesBytes = 16u << 20;
  return std::min(configured_bytes, std::max(kTwoLogFilesBytes, space.capacity_bytes / 128));
}

// A file that is being written stays open while its drive owes an answer.
Task<Result<void>> write_piece(std::shared_ptr<File> file, std::uint64_t offset, Buffer bytes) {
  co_return co_await file->write(offset, std::move(bytes));
}
Task<Result<void>> sync_file(std::shared_ptr<File> file) { co_return co_await file->sync(); }

}  // namespace

Task<void> Copies::run(Source source) {
  source_.emplace(std::move(source));
  watch_wanted_.notify_all();
  while (!is_halted_) {
    const bool was_wanted = std::exchange(is_wanted_, source_->is_wanted());
    if (is_wanted_ != was_wanted && is_active()) is_agreed_ = false;
    const Result<void> updated = co_await update_has_copies_file();
    if (!updated) problem_ = updated.error().to_string();
    if (is_wanted_ && is_active() && !has_left_ && !is_halted_) co_await look();
    if (is_halted_) break;
    (void)co_await changed_.wait_until(env_.clock.now() + 1s);
  }
  co_await store_mark();
  (void)co_await log_reads_.acquire(1, kNever);
  const SemaphoreHold no_reader{log_reads_, 1};
  source_.reset();
}

// Order of writes: the file is created before a passive copy, and removed after the records have
// stopped naming any.
Task<Result<void>> Copies::update_has_copies_file() {
  const bool may_add_copy = is_wanted_ && is_active() && is_agreed_ && plan_.wanted > 1;
  const bool is_needed = !others_.empty() || may_add_copy;
  const bool is_obsolete = !is_needed && is_agreed_ && !has_left_;
  if (has_copies_file_ == is_needed || (!is_needed && !is_obsolete)) co_return Result<void>{};
  has_copies_file_.reset();
  PREDA_CO_CHECK(co_await store_has_copies(&env_.files, options_.data_dir, is_needed));
  has_copies_file_ = is_needed;
  co_return Result<void>{};
}

bool Copies::is_scrub_pending() const {
  return (is_scrub_requested_ || is_scrubbing_) && has_standby_ && is_wanted_ && !is_halted_ &&
         !has_left_;
}

Task<void> Copies::look() {
  const std::vector<std::shared_ptr<LogCopy>> others = others_;
  is_scrubbing_ = std::exchange(is_scrub_requested_, false);
  has_verified_in_round_ = false;
  for (const auto& copy : others) co_await maintain(copy);
  is_scrubbing_ = false;
  const auto staying = static_cast<std::size_t>(std::ranges::count_if(
      others_, [this](const auto& copy) { return is_eligible(*copy->drive); }));
  // A dropped copy is overwritten only after the records have stopped naming it.
  if (is_halted_ || !is_agreed_ || has_copies_file_ != true || staying + 1 >= plan_.wanted ||
      source_->state.applied_index() == 0)
    co_return;
  const auto drive = free_drive();
  if (drive == nullptr) {
    if (problem_.empty()) problem_ = "no other drive can store a copy";
    co_return;
  }
  const auto made = co_await make(drive);
  needed_log_.reset();
  (void)co_await env_.files.remove_tree(checkpoint_here());
  if (made || is_halted_) co_return;
  const bool is_early = made.error().code == ErrorCode::Unavailable && !drive->is_given_up();
  not_before_[drive->place()] = env_.clock.now() + (is_early ? Duration{1s} : options_.retry_after);
  if (is_early) co_return;
  problem_ = fmt::format("{}: {}", drive->place(), made.error().to_string());
  telemetry::log_warn("failed to create a metadata copy",
                      {{"drive", drive->place()}, {"error", made.error().to_string()}});
}

// A state without checksums cannot be verified, so it is replaced.
Task<void> Copies::maintain(std::shared_ptr<LogCopy> copy) {
  if (is_halted_ || copy->is_to_drop() || (!is_scrubbing_ && !may_retry(*copy->drive))) co_return;
  const Duration period = options_.scrub_period;
  if (is_scrubbing_ || !copy->verified_at ||
      (period > Duration::zero() && env_.clock.now() >= *copy->verified_at + period)) {
    const Result<bool> verified = co_await scrub(copy);
    if (!std::exchange(has_verified_in_round_, true)) scrub_findings_ = 0;
    if (!verified) {
      if (is_halted_) co_return;
      ++scrub_findings_;
      mark_faulty(*copy, verified.error().to_string());
      co_return;
    }
    copy->verified_at.reset();
    if (*verified) copy->verified_at = env_.clock.now();
  }
  std::uint64_t state_bytes = 0;
  for (const SnapshotFile& file : copy->checkpoint.files) state_bytes += file.size_bytes;
  const std::uint64_t log_bytes = copy->log->size_bytes();
  if (copy->verified_at && log_bytes < options_.log_bytes + state_bytes / 2) {
    // The limit of the smallest drive needs no query.
    if (log_bytes < copy_log_bytes(options_.log_bytes, {}) + state_bytes / 2) co_return;
    const auto space =
        co_await copy->drive->in_time(copy->drive->files().space(copy->directory), kDriveTimeout);
    if (!space || is_halted_ || copy->is_to_drop() ||
        log_bytes < copy_log_bytes(options_.log_bytes, *space) + state_bytes / 2)
      co_return;
  }
  const auto copied = co_await copy_state(copy);
  (void)co_await env_.files.remove_tree(checkpoint_here());
  if (copied && !copy->verified_at) copy->verified_at = env_.clock.now();
  if (copied || is_halted_) co_return;
  const bool is_early = copied.error().code == ErrorCode::Unavailable;
  not_before_[copy->drive->place()] =
      env_.clock.now() + (is_early ? Duration{1s} : options_.retry_after);
  if (is_early) co_return;
  telemetry::log_warn("failed to refresh the checkpoint of a metadata copy",
                      {{"drive", copy->name.place}, {"error", copied.error().to_string()}});
}

// Reads the copy as a failover would. The result is that of verify_state().
Task<Result<bool>> Copies::scrub(std::shared_ptr<LogCopy> copy) {
  Result<void> scanned = co_await scrub_log(copy);
  for (int attempt = 1; !scanned && attempt < kLogScanAttempts && !is_halted_; ++attempt)
    scanned = co_await scrub_log(copy);
  PREDA_CO_CHECK(scanned);
  PREDA_CO_CHECK(co_await copy_small_files(copy));
  const Throttle limit = [this](std::size_t bytes) { return throttle(bytes); };
  co_return co_await verify_state(copy->drive, copy->directory, copy->checkpoint, limit);
}

Task<Result<void>> Copies::scrub_log(std::shared_ptr<LogCopy> copy) {
  const std::uint64_t written_index = copy->last_index();
  const auto stored = std::make_shared<InspectedCopy>();
  stored->drive = copy->drive;
  stored->directory = copy->directory;
  PREDA_CO_CHECK(co_await inspect_copy(stored, options_.locate_log));
  if (stored->replica == replica_ && stored->checkpoint &&
      stored->checkpoint->id == copy->checkpoint.id &&
      stored->log->terms().last_index() >= written_index)
    co_return Result<void>{};
  co_return make_error(ErrorCode::Corruption,
                       copy->directory + " lacks data that was written to it");
}

Task<Result<void>> Copies::throttle(std::size_t bytes) {
  const Duration cost{static_cast<Duration::rep>(static_cast<double>(bytes) * 1e9 /
                                                 static_cast<double>(options_.bytes_per_second))};
  throttled_until_ = std::max(env_.clock.now(), throttled_until_ + cost);
  while (!is_halted_ && env_.clock.now() < throttled_until_)
    (void)co_await changed_.wait_until(throttled_until_);
  if (is_halted_) co_return make_error(ErrorCode::Cancelled);
  co_return Result<void>{};
}

bool Copies::can_hold_copy(const CopyDrive& drive) const {
  const PlannedDrive* const plan = planned(drive);
  return plan != nullptr && plan->is_working && !plan->is_leaving && !plan->holds_active_copy &&
         drive.copy_directory() != options_.data_dir;
}

bool Copies::is_eligible(const CopyDrive& drive) const {
  if (!can_hold_copy(drive)) return false;
  if (planned(drive)->is_preferred) return true;
  const auto preferred = std::ranges::count_if(records_->slots(), [this](const auto& slot) {
    return can_hold_copy(*slot.drive) && planned(*slot.drive)->is_preferred &&
           (has_copy(*slot.drive) || is_free(slot));
  });
  return static_cast<std::size_t>(preferred) + 1 < plan_.wanted;
}

bool Copies::has_copy(const CopyDrive& drive) const {
  return std::ranges::any_of(
      others_, [&drive](const auto& copy) { return copy->drive->place() == drive.place(); });
}

bool Copies::may_retry(const CopyDrive& drive) const {
  const auto again = not_before_.find(drive.place());
  return again == not_before_.end() || env_.clock.now() >= again->second;
}

// Only an admitted drive is known to hold nothing newer than the active copy.
bool Copies::is_free(const CopyRecords::Slot& slot) const {
  const CopyDrive& drive = *slot.drive;
  return slot.has_stored && !has_copy(drive) && !drive.is_given_up() && may_retry(drive);
}

std::shared_ptr<CopyDrive> Copies::free_drive() const {
  std::shared_ptr<CopyDrive> last;
  for (const CopyRecords::Slot& slot : records_->slots()) {
    if (!is_free(slot) || !is_eligible(*slot.drive)) continue;
    if (!last || planned(*slot.drive)->is_preferred || !planned(*last)->is_preferred)
      last = slot.drive;
  }
  return last;
}

std::string Copies::checkpoint_here() const {
  return options_.data_dir + log_directory_ + ".copying";
}

// The log is kept from before the state is taken until the copy has it all.
Task<Result<void>> Copies::make(std::shared_ptr<CopyDrive> drive) {
  const auto copy = std::make_shared<LogCopy>();
  while (copy->name.id == 0) copy->name.id = env_.random.next_u64();
  copy->name.place = drive->copy_directory();
  copy->drive = drive;
  copy->directory = drive->copy_directory();
  needed_log_ = log_->terms().base_index();
  PREDA_CO_CHECK(
      co_await drive->in_time(drive->files().remove_tree(copy->directory), kDriveTimeout));
  PREDA_CO_CHECK(co_await drive->in_time(
      drive->files().create_directories(copy->directory + "/meta"), kDriveTimeout));
  PREDA_CO_CHECK(co_await copy_state(copy));
  PREDA_CO_CHECK(co_await copy_small_files(copy));
  PREDA_CO_CHECK(co_await drive->in_time(begin_log(copy), kDriveTimeout));
  while (!is_halted_) {
    PREDA_CO_CHECK(co_await catch_up(copy, log_, kDriveTimeout));
    candidate_error_.reset();
    candidate_ = copy;
    source_->wake_writer();
    while (candidate_ == copy && !is_halted_) co_await changed_.wait();
    if (is_in_order(copy)) {
      copy->verified_at = env_.clock.now();
      telemetry::log_info("synchronized a metadata copy", {{"drive", drive->place()}});
      co_return Result<void>{};
    }
    if (candidate_error_) co_return *candidate_error_;
  }
  co_return make_error(ErrorCode::Cancelled);
}

Task<Result<void>> Copies::begin_log(std::shared_ptr<LogCopy> copy) {
  PREDA_CO_CHECK(co_await open_log(copy, log_directory_, options_.log_file_bytes));
  const Snapshot& snapshot = copy->checkpoint.snapshot;
  co_return co_await copy->log->reset_to(snapshot.index, snapshot.term, snapshot.configuration);
}

// Order of writes: the files of the new state, all durable; the file that names it; then the old
// one goes.
Task<Result<void>> Copies::copy_state(std::shared_ptr<LogCopy> copy) {
  const std::string from = checkpoint_here();
  CopyDrive& drive = *copy->drive;
  PREDA_CO_CHECK(co_await drive.in_time(remove_leftovers(copy), kDriveTimeout));
  PREDA_CO_CHECK(co_await env_.files.remove_tree(from));
  PREDA_CO_CHECK(co_await source_->state.prepare_checkpoint());
  PREDA_CO_TRY(const StatePoint point, co_await source_->state.checkpoint(from));
  const auto described = source_->describe(point);
  if (!described) co_return make_error(ErrorCode::Unavailable, "no log entry has been applied yet");
  // After a restart the active state may be older than the start of the copy's log.
  if (described->index < copy->checkpoint.snapshot.index)
    co_return make_error(ErrorCode::Unavailable, "the log is still being applied");
  SnapshotManifest manifest;
  manifest.snapshot = *described;
  while (manifest.id == 0) manifest.id = env_.random.next_u64();
  PREDA_CO_TRY(const std::vector<std::string> names, co_await env_.files.list(from));
  std::uint64_t state_bytes = 0;
  for (const std::string& name : names) {
    PREDA_CO_TRY(const auto file, co_await env_.files.open(from + "/" + name, FileMode{}));
    PREDA_CO_TRY(const std::uint64_t size_bytes, co_await file->size_bytes());
    manifest.files.push_back({name, size_bytes});
    state_bytes += size_bytes;
  }
  PREDA_CO_TRY(const SpaceInfo space,
               co_await drive.in_time(drive.files().space(copy->directory), kDriveTimeout));
  if (space.free_bytes < 2 * state_bytes + 2 * copy_log_bytes(options_.log_bytes, space))
    co_return make_error(ErrorCode::NoSpace, "not enough free space for a metadata copy");
  const std::string to = checkpoint_directory_in(copy->directory, manifest);
  PREDA_CO_CHECK(co_await drive.in_time(drive.files().create_directories(to), kDriveTimeout));
  std::vector<std::uint64_t> checksums;
  for (const std::string& name : names) {
    PREDA_CO_TRY(const std::uint64_t checksum,
                 co_await copy_file(copy->drive, from + "/" + name, to + "/" + name));
    PREDA_CO_CHECK(co_await verify_source(from + "/" + name));
    checksums.push_back(checksum);
  }
  PREDA_CO_CHECK(co_await drive.in_time(drive.files().sync_directory(to), kDriveTimeout));
  Buffer bytes = Buffer::take(encode_state_checksums(checksums));
  PREDA_CO_CHECK(co_await drive.in_time(
      write_file_durably(drive.files(), to + kChecksumsSuffix, std::move(bytes)), kDriveTimeout));
  co_return co_await switch_state(copy, std::move(manifest));
}

// Damage that no read has found yet must not replace the intact state of a passive copy. The file
// has just been copied, so this normally reads the same bytes from the page cache.
Task<Result<void>> Copies::verify_source(std::string path) {
  if (!options_.verify_file) co_return Result<void>{};
  auto work = [verify = options_.verify_file, file = std::move(path)] { return verify(file); };
  Result<void> verified = co_await run_blocking(env_.blocking, std::move(work));
  if (verified || verified.error().code != ErrorCode::Corruption) co_return verified;
  const std::string reason = "the active metadata copy is damaged: " + verified.error().detail;
  if (!is_halted_ && std::ranges::any_of(others_, &LogCopy::counts)) (void)co_await leave(reason);
  co_return make_error(ErrorCode::Corruption, reason);
}

Task<Result<void>> Copies::switch_state(std::shared_ptr<LogCopy> copy, SnapshotManifest manifest) {
  CopyDrive& drive = *copy->drive;
  const Throttle limit = [this](std::size_t size_bytes) { return throttle(size_bytes); };
  const auto verified = co_await verify_state(copy->drive, copy->directory, manifest, limit);
  if (!verified) co_return verified.error();
  Buffer bytes = Buffer::take(encode_manifest(manifest));
  const Result<void> named = co_await drive.in_time(
      write_file_durably(drive.files(), copy->directory + kCheckpointFile, std::move(bytes)),
      kDriveTimeout);
  // After an error either manifest may be on the drive, so neither state can be deleted safely.
  if (!named) mark_faulty(*copy, named.error().to_string());
  PREDA_CO_CHECK(named);
  copy->checkpoint = std::move(manifest);
  co_return co_await drive.in_time(remove_leftovers(copy), kDriveTimeout);
}

// In pieces, no faster than it may. Returns the checksum of the file.
Task<Result<std::uint64_t>> Copies::copy_file(std::shared_ptr<CopyDrive> drive, std::string from,
                                              std::string to) {
  constexpr std::uint64_t kSyncEvery = 16u << 20;
  const FileMode mode{.write = true, .create = true};
  PREDA_CO_TRY(const auto source, co_await env_.files.open(std::move(from), FileMode{}));
  PREDA_CO_TRY(const auto target,
               co_await drive->in_time(drive->files().open(std::move(to), mode), kDriveTimeout));
  std::uint64_t offset = 0;
  std::uint64_t unsynced_bytes = 0;
  std::uint64_t checksum = 0;
  for (;;) {
    if (is_halted_) co_return make_error(ErrorCode::Cancelled);
    PREDA_CO_TRY(Buffer bytes, co_await source->read(offset, kStatePieceBytes));
    const std::size_t size_bytes = bytes.size();
    checksum = digest::crc64nvme(bytes, checksum);
    if (size_bytes > 0) {
      PREDA_CO_CHECK(
          co_await drive->in_time(write_piece(target, offset, std::move(bytes)), kDriveTimeout));
    }
    offset += size_bytes;
    unsynced_bytes += size_bytes;
    const bool is_end = size_bytes < kStatePieceBytes;
    if (is_end || unsynced_bytes >= kSyncEvery) {
      PREDA_CO_CHECK(co_await drive->in_time(sync_file(target), kDriveTimeout));
      unsynced_bytes = 0;
    }
    if (is_end) co_return checksum;
    PREDA_CO_CHECK(co_await throttle(size_bytes));
  }
}

Task<Result<void>> Copies::copy_small_files(std::shared_ptr<LogCopy> copy) {
  std::vector<std::string> names = options_.files;
  names.emplace_back(kReplicaFile);
  CopyDrive& drive = *copy->drive;
  for (const std::string& name : names) {
    auto bytes = co_await read_file(env_.files, options_.data_dir + name, kSmallFileMaxBytes);
    if (!bytes && bytes.error().code == ErrorCode::NotFound) continue;
    if (!bytes) co_return bytes.error();
    PREDA_CO_CHECK(co_await drive.in_time(
        write_file_durably(drive.files(), copy->directory + name, *std::move(bytes)),
        kDriveTimeout));
  }
  co_return Result<void>{};
}

}  // namespace predastore::raft
