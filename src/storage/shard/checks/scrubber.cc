#include "shard/checks/scrubber.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "env/disk_rest.h"
#include "shard/checks/scrub_pace.h"
#include "telemetry/log.h"

namespace predastore::shard {
namespace {

constexpr Duration kDirectoryInterval = 1h;
constexpr Duration kFirstBurstDelay = 10min;  // a node has more urgent work after its start
constexpr Duration kCursorSaveInterval = 1min;
constexpr Duration kScrubRetryInterval = 1s;
constexpr Duration kFailedPassBackoff = 10s;  // doubles up to about a day
constexpr int kFailedPassDoublingsMax = 13;
constexpr int kFileAttempts = 3;
constexpr int kPassesPerPeriodMax = 14;  // of a drive with little data
constexpr Duration kBusyAfterTransfer = 100ms;
constexpr Duration kOverdueGrace = 1h;          // also after a start, for a machine that was off
constexpr std::int64_t kLastWritesMs = 60'000;  // a disk's cache may have lost these
constexpr std::int64_t kFileTimeLagMs = 2'000;  // file times come from a coarse clock
constexpr std::size_t kShardsPerReport = 1000;

}  // namespace

Scrubber::Scrubber(Environment env, std::shared_ptr<const ShardStoreOptions> options,
                   std::shared_ptr<kv::KeyValueStore> index, std::shared_ptr<DriveWriter> writer,
                   ScrubRecord record, Hooks hooks)
    : env_(env),
      options_(std::move(options)),
      writer_(std::move(writer)),
      hooks_(std::move(hooks)),
      verifier_(env, options_, std::move(index), writer_,
                {std::bind_front(&Scrubber::note_finding, this), hooks_.rewrite,
                 std::bind_front(&Scrubber::after_read, this)}),
      record_(std::move(record)),
      wake_(env.clock),
      opened_at_(env.clock.now()),
      next_pass_at_(opened_at_),
      compared_at_(opened_at_),
      step_started_at_(opened_at_) {}

Task<void> Scrubber::run() {
  if (!is_periodic() && record_.pass && !record_.pass->has_priority) record_.pass.reset();
  co_await run_rechecks();
  co_await check_files();
  has_passes_started_ = true;
  while (!is_stopping_) {
    const Instant due = is_periodic() || record_.is_suspect ? next_pass_at_ : kNever;
    if (!record_.pass && env_.clock.now() >= due) start_pass(record_.is_suspect);
    has_new_pass_ = false;
    if (record_.pass) {
      co_await run_pass();
    } else {
      co_await rest_until(due);
    }
  }
  co_await save_if_due();
}

void Scrubber::stop() {
  is_stopping_ = true;
  if (record_.is_suspect && save_at_ != kNever) save_soon();
  wake_.notify_all();
}

ScrubStatus Scrubber::status() const {
  const WallTime now = env_.clock.wall_now();
  ScrubStatus status{.state = failed_pass_count_ > 0 ? ScrubState::failed : ScrubState::idle,
                     .is_suspect = record_.is_suspect || !rechecks_.empty(),
                     .is_checking = record_.checking_since_ms.has_value(),
                     .has_completed_pass = record_.last_pass_ms.has_value(),
                     .age_seconds = static_cast<std::uint64_t>(record_.age(now).count()),
                     .last_damage_count = record_.last_damage_count,
                     .fault_count = record_.fault_count(now),
                     .problem = problem_};
  status.is_overdue = is_periodic() && env_.clock.now() > opened_at_ + kOverdueGrace &&
                      record_.age(now) > 2 * options_->scrub_period + kOverdueGrace;
  if (const std::optional<ScrubPass>& pass = record_.pass) {
    status.state = pass->has_priority ? ScrubState::priority : ScrubState::periodic;
    status.total_bytes = pass->total_bytes;
    status.done_bytes = std::min(pass->total_bytes, pass->done_bytes + file_.read_bytes);
    status.damage_count = pass->damage_count + file_.damage.size() + damaged_journal_files_.size();
  }
  return status;
}

// ---- passes

void Scrubber::request_pass() {
  if (!record_.pass || !record_.pass->has_priority) start_pass(true);
}

void Scrubber::start_pass(bool has_priority) {
  record_.pass =
      ScrubPass{.has_priority = has_priority, .total_bytes = writer_->usage().live_bytes()};
  has_new_pass_ = true;
  file_ = {};
  problem_.clear();
  const Duration interval = burst_interval(*options_);
  const Duration spacing = (options_->scrub_period / kPassesPerPeriodMax) - (interval / 2);
  next_pass_at_ = env_.clock.now();
  if (is_periodic()) next_pass_at_ = next_burst(env_.clock, next_pass_at_ + spacing, interval);
  if (!has_priority) return;
  telemetry::log_info("started a scrub", {{"directory", options_->directory},
                                          {"reason", record_.is_suspect ? "damage" : "request"}});
  save_soon();
}

Task<void> Scrubber::run_rechecks() {
  for (const ShardFileId id : rechecks_) {
    has_new_pass_ = false;
    const Result<void> scrubbed = co_await scrub_file(id);
    if (!scrubbed || is_interrupted()) mark_suspect();
    if (is_interrupted()) break;
  }
  rechecks_.clear();
}

void Scrubber::note_opening(Opening opening) {
  recovered_files_ = std::move(opening.recovered_files);
  const FileUsage& usage = writer_->usage();
  for (auto id = usage.next_file({}); id; id = usage.next_file(id)) unchecked_files_.push_back(*id);
  const std::int64_t created_ms = opening.identity_created_ms;
  bool is_copied = false;
  if (created_ms != 0 && record_.identity_created_ms != created_ms) {
    is_copied = std::exchange(record_.identity_created_ms, created_ms).has_value();
    save_soon();
  }
  interrupted_check_ms_ = record_.checking_since_ms;
  if (interrupted_check_ms_ || (!is_copied && recovered_files_.empty())) return;
  record_.checking_since_ms = opening.started_ms - kFileTimeLagMs;
  save_soon();
}

// Finds the files that a file system check or an interrupted copy has truncated or cleared.
Task<void> Scrubber::check_files() {
  co_await save_if_due();
  std::vector<std::pair<std::int64_t, ShardFileId>> modified;
  std::optional<std::int64_t> last_write_ms;  // before the crash
  const std::vector<ShardFileId> ids = std::exchange(unchecked_files_, {});
  for (const ShardFileId id : ids) {
    if (is_stopping_) co_return;
    has_new_pass_ = false;
    if (const auto recovered = recovered_files_.find(id); recovered != recovered_files_.end()) {
      if (!interrupted_check_ms_ && recovered->second != 0)
        last_write_ms = std::max(last_write_ms, std::optional{recovered->second});
      co_await examine_file(id);
      continue;
    }
    const Result<FileTimes> times = co_await verifier_.check_end(id);
    // The check does not yield while redundancy is in doubt, or while an urgent pass waits for it.
    const bool is_urgent =
        record_.checking_since_ms || (record_.pass && record_.pass->has_priority);
    if (!is_urgent) co_await pace(0, true);
    if (!times) co_await examine_file(id);
    if (!times || times->modified_ms == 0 || !record_.checking_since_ms) continue;
    modified.emplace_back(times->modified_ms, id);
    if (!interrupted_check_ms_ || times->modified_ms < *interrupted_check_ms_)
      last_write_ms = std::max(last_write_ms, std::optional{times->modified_ms});
  }
  step_started_at_ = env_.clock.now();
  for (const auto& [time_ms, id] : modified) {
    if (!last_write_ms || time_ms >= *last_write_ms - kLastWritesMs) co_await examine_file(id);
  }
  if (is_stopping_ || !record_.checking_since_ms) co_return;
  record_.checking_since_ms.reset();
  save_soon();
}

// Its first finding starts a priority pass, which interrupts it. The checks come before that pass.
Task<void> Scrubber::examine_file(ShardFileId id) {
  while (!is_stopping_ && writer_->usage().contains(id)) {
    has_new_pass_ = false;
    const Result<void> scrubbed = co_await scrub_file(id);
    if (is_interrupted()) continue;
    if (!scrubbed) mark_suspect();
    break;
  }
  file_ = {};
}

// A file that is created behind the cursor is left to the next pass. Its data is newer than this
// pass, or compaction has just verified it.
Task<void> Scrubber::run_pass() {
  file_ = {};
  co_await save_if_due();
  step_started_at_ = env_.clock.now();
  for (Instant journal_due = step_started_at_; !is_interrupted();) {
    if (is_burst_complete()) {
      save_soon();
      co_await rest_until(next_burst_at_);
      continue;
    }
    if (env_.clock.now() >= journal_due) {
      const Result<void> journal = co_await scrub_journal();
      if (is_interrupted()) co_return;
      if (!journal) record_.pass->failure = journal.error().detail;
      // A pass can outlast many generations of its files.
      journal_due = next_burst(env_.clock, env_.clock.now() + kFirstBurstDelay);
    }
    (void)hand_over_journal_files();
    const auto id = writer_->usage().next_file(std::optional<ShardFileId>{record_.pass->cursor});
    if (!id) break;
    const std::uint64_t live_bytes = writer_->usage().get(*id).live_bytes;
    const Result<void> scrubbed = co_await scrub_file(*id);
    if (is_interrupted()) co_return;
    ScrubPass& pass = *record_.pass;
    if (!scrubbed) pass.failure = scrubbed.error().detail;
    pass.cursor = id->value();
    pass.done_bytes += live_bytes;
    pass.damage_count += std::exchange(file_, {}).damage.size();
    save_at_ = std::min(save_at_, env_.clock.now() + kCursorSaveInterval);
    co_await compare_directory_if_due();
  }
  if (is_interrupted()) co_return;
  record_.pass->cursor = std::numeric_limits<std::uint64_t>::max();
  while (!is_interrupted() && !hand_over_journal_files()) {
    problem_ = "waiting for the metadata leader to replace damaged journal files";
    co_await pause_until(env_.clock.now() + kScrubRetryInterval);
  }
  if (!is_interrupted()) end_pass();
}

void Scrubber::end_pass() {
  const std::uint64_t damage_count = status().damage_count;
  const ScrubPass pass = *std::exchange(record_.pass, std::nullopt);
  problem_ = pass.failure;
  save_soon();
  if (!pass.failure.empty()) {
    telemetry::log_error("failed to scrub a drive",
                         {{"directory", options_->directory}, {"error", pass.failure}});
    const int doublings = std::min(failed_pass_count_++, kFailedPassDoublingsMax);
    next_pass_at_ = env_.clock.now() + kFailedPassBackoff * (1 << doublings);
    return;
  }
  if (pass.has_priority)
    telemetry::log_info("completed a scrub",
                        {{"directory", options_->directory}, {"findings", damage_count}});
  failed_pass_count_ = 0;
  record_.complete_pass(env_.clock.wall_now(), damage_count);
  record_.is_suspect = pass.must_repeat;
  if (pass.must_repeat) start_pass(true);
}

Task<Result<void>> Scrubber::scrub_file(ShardFileId id) {
  for (int attempt = 1;; ++attempt) {
    file_ = {.id = id};
    const Result<void> verified = co_await verifier_.verify(id);
    co_await queue_findings();
    if (verified || attempt == kFileAttempts || is_interrupted()) co_return verified;
    co_await pause_until(env_.clock.now() + kScrubRetryInterval);
  }
}

// Always with priority: the files are replaced within two days. A resumed pass reads them again,
// because only the previous process knew which ones are damaged.
Task<Result<void>> Scrubber::scrub_journal() {
  damaged_journal_files_.clear();
  const JournalFiles& journal = options_->journal;
  if (!journal.verify) co_return Result<void>{};
  const std::string directory = options_->directory + journal.subdirectory;
  const auto names = co_await env_.files.list(directory);
  if (!names && names.error().code == ErrorCode::NotFound) co_return Result<void>{};
  if (!names) co_return names.error();
  for (const std::string& name : *names) {
    if (is_interrupted()) break;
    const std::string path = directory + "/" + name;
    const Result<std::uint64_t> size_bytes = co_await journal.verify(&env_.files, path);
    if (!size_bytes) {
      if (size_bytes.error().code != ErrorCode::Corruption) co_return size_bytes.error();
      damaged_journal_files_.insert(name);
      hooks_.report(
          {options_->drive, std::nullopt, WriteId{}, ShardFileId{}, 0, size_bytes.error().detail});
      if (record_.remember(fingerprint_of_journal_file(name))) mark_suspect();
    }
    const std::uint64_t read_bytes = round_up_to_block(size_bytes ? *size_bytes : 1);
    co_await pace(read_bytes, true);
  }
  co_return Result<void>{};
}

Task<void> Scrubber::compare_directory_if_due() {
  if (is_interrupted() || env_.clock.now() < compared_at_ + kDirectoryInterval) co_return;
  compared_at_ = env_.clock.now();
  if (!is_periodic()) co_return;
  const Result<void> compared = co_await verifier_.find_deleted_files();
  if (!compared)
    telemetry::log_warn("failed to compare a drive with its file table",
                        {{"detail", compared.error().to_string()}});
  co_await queue_findings();
}

// ---- damage

void Scrubber::note_damage(const Damage& damage) {
  if (!is_new(damage)) return;
  mark_suspect();
  if (is_behind_cursor(damage) && !std::exchange(record_.pass->must_repeat, true)) save_soon();
}

void Scrubber::note_finding(const Damage& damage) {
  Damage finding = damage;
  finding.is_queued_by_scrub = true;
  // Each segment of a shard is a record, and a bad region can hold thousands.
  const bool is_repeated =
      damage.key && damage.file_id == file_.id && !file_.reported_shards.insert(*damage.key).second;
  if (!is_repeated) hooks_.report(finding);
  if (damage.key) unqueued_shards_.insert(*damage.key);
  if (damage.file_id == file_.id) file_.damage.insert(fingerprint_of(damage).item);
  note_damage(damage);
}

void Scrubber::note_io_error() {
  if (record_.add_fault(env_.clock.wall_now())) save_soon();
}

// A crash can tear the frame of a file that holds no acknowledged data. That is no drive fault.
bool Scrubber::is_new(const Damage& damage) {
  if (!damage.key && writer_->usage().get(damage.file_id).live_bytes == 0) return false;
  return record_.remember(fingerprint_of(damage));
}

// Reads end at block boundaries, so the next record can start in the last block that was read.
bool Scrubber::is_behind_cursor(const Damage& damage) const {
  if (damage.file_id.value() <= record_.pass->cursor || damage.file_id < file_.id) return true;
  return damage.file_id == file_.id && damage.offset_bytes + kDiskBlockBytes <= file_.offset_bytes;
}

// A periodic pass starts again: what it has verified may be days old.
void Scrubber::mark_suspect() {
  const bool is_new_incident = record_.add_fault(env_.clock.wall_now());
  if (!std::exchange(record_.is_suspect, true) || is_new_incident) save_soon();
  request_pass();
}

// The scrub waits for the repair queue, so no finding is dropped, however many there are.
Task<void> Scrubber::queue_findings() {
  if (!options_->queue_repairs) unqueued_shards_.clear();
  while (!unqueued_shards_.empty() && !is_interrupted()) {
    co_await save_if_due();
    std::vector<ShardKey> batch;
    while (!unqueued_shards_.empty() && batch.size() < kShardsPerReport)
      batch.push_back(unqueued_shards_.extract(unqueued_shards_.begin()).value());
    const Result<void> queued = co_await options_->queue_repairs(batch);
    problem_ = queued ? "" : "waiting to queue damaged shards for repair: " + queued.error().detail;
    step_started_at_ = env_.clock.now();
    if (queued) continue;
    unqueued_shards_.insert(batch.begin(), batch.end());
    co_await pause_until(env_.clock.now() + kScrubRetryInterval);
  }
}

bool Scrubber::hand_over_journal_files() {
  return damaged_journal_files_.empty() ||
         options_->journal.report_damage(options_->drive, damaged_journal_files_);
}

// ---- waiting

Task<bool> Scrubber::after_read(RunPlace verified) {
  if (is_interrupted()) co_return false;
  file_.offset_bytes = verified.begin_bytes + verified.size_bytes;
  file_.read_bytes += verified.size_bytes;
  const bool has_priority = !has_passes_started_ || record_.pass->has_priority;
  burst_read_bytes_ += verified.size_bytes;
  co_await pace(verified.size_bytes, has_priority);
  co_return !is_interrupted();
}

Task<void> Scrubber::pace(std::uint64_t size_bytes, bool has_priority) {
  const Instant now = env_.clock.now();
  const std::uint64_t transferred = hooks_.transferred_bytes();
  if (std::exchange(transferred_bytes_, transferred) != transferred)
    busy_until_ = now + kBusyAfterTransfer;
  const ScrubStep step{.size_bytes = size_bytes,
                       .duration = now - step_started_at_,
                       .drive_used_bytes = writer_->used_bytes(),
                       .has_priority = has_priority,
                       .is_drive_busy = now < busy_until_,
                       .has_clients = options_->has_clients && options_->has_clients(),
                       .is_burst = now >= opened_at_ + kFirstBurstDelay};
  return pause_until(now + pause_after(step, *options_));
}

// Starts the next burst when it is due. A priority pass never rests.
bool Scrubber::is_burst_complete() {
  if (env_.clock.now() >= next_burst_at_) {
    // The margin keeps a wall clock that runs behind from starting the same burst twice.
    const Duration interval = burst_interval(*options_);
    next_burst_at_ = next_burst(env_.clock, env_.clock.now() + (interval / 100), interval);
    burst_read_bytes_ = 0;
  }
  return !record_.pass->has_priority &&
         writer_->usage().next_file(std::optional<ShardFileId>{record_.pass->cursor}) &&
         burst_read_bytes_ > burst_bytes(writer_->used_bytes(), *options_);
}

// Reads the directory only while other requests use the drive.
Task<void> Scrubber::rest_until(Instant until) {
  while (!is_interrupted() && env_.clock.now() < until) {
    const std::uint64_t transferred = hooks_.transferred_bytes();
    const Instant look_at = std::min(until, env_.clock.now() + kMaySleepAfter);
    co_await pause_until(look_at);
    if (hooks_.transferred_bytes() != transferred) co_await compare_directory_if_due();
  }
}

Task<void> Scrubber::pause_until(Instant until) {
  for (;;) {
    co_await save_if_due();
    if (is_interrupted() || env_.clock.now() >= until) break;
    (void)co_await wake_.wait_until(std::min(until, save_at_));
  }
  step_started_at_ = env_.clock.now();
}

void Scrubber::save_soon() {
  save_at_ = env_.clock.now();
  wake_.notify_all();
}

Task<void> Scrubber::save_if_due() {
  if (env_.clock.now() < save_at_) co_return;
  save_at_ = kNever;
  const Result<void> stored = co_await store_scrub_record(env_, options_->directory, record_);
  if (stored) co_return;
  telemetry::log_warn("failed to store the scrub record of a drive",
                      {{"directory", options_->directory}, {"error", stored.error().to_string()}});
  save_at_ = std::min(save_at_, env_.clock.now() + kCursorSaveInterval);
}

}  // namespace predastore::shard
