#include "importer/job/bucket_run.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/reason.h"
#include "base/text.h"
#include "copy/control.h"
#include "meta/imports.h"
#include "telemetry/log.h"

namespace predastore::importer {
namespace {

constexpr Duration kRunCallTimeout = 30s;
constexpr Duration kSaveInterval = 1s;
constexpr int kCountAfterSaves = 5;       // a shorter first pass is not worth a second listing
constexpr int kRecoveredAfterSaves = 10;  // a large version may not advance the cursor for hours
constexpr std::size_t kProblemsMax = 10;
constexpr std::size_t kProblemsMaxBytes = 24'000;  // the progress must fit into 64 KiB
constexpr std::size_t kRunErrorMaxBytes = 1000;
constexpr std::size_t kSweepFailuresMax = 1000;

// The next turn continues; nothing is wrong with the source or the import.
bool is_interruption(const Error& error) {
  return error.code == ErrorCode::Cancelled || error.code == ErrorCode::NotLeader ||
         reason_of(error) == Reason::import_fenced;
}

bool is_lack_of_space(const Error& error) {
  const Reason reason = reason_of(error);
  return reason == Reason::import_over_quota || reason == Reason::import_cluster_full;
}

copy::Difference further_deletes() {
  return {copy::Outcome::changed,
          {},
          {},
          "the source has deleted more versions since they were counted"};
}

void keep_first_problems(std::vector<copy::Difference>& problems,
                         const std::vector<copy::Difference>& found) {
  std::size_t bytes = 0;
  for (const copy::Difference& problem : problems) bytes += encode_json(problem).size();
  for (const copy::Difference& problem : found) {
    if (problems.size() >= kProblemsMax) return;
    if (problem.kind != copy::Outcome::skipped && problem.kind != copy::Outcome::failed) continue;
    bytes += encode_json(problem).size();
    if (bytes > kProblemsMaxBytes) return;
    problems.push_back(problem);
  }
}

}  // namespace

BucketRun::BucketRun(copy::SettingsTarget target, copy::OrderSender& pool, copy::Marks& marks,
                     std::string bucket, ImportSpec spec)
    : target_(target),
      env_(target.env),
      pool_(pool),
      marks_(marks),
      store_(target.meta),
      spec_(std::move(spec)),
      pass_ended_(env_.clock),
      tasks_(env_.executor, env_.clock) {
  bucket_.name = std::move(bucket);
}

Task<Result<void>> BucketRun::run() {
  const Result<void> worked = co_await work();
  if (!worked && is_lack_of_space(worked.error())) {
    // No pass can complete, but the operator needs to know what accepting the deletes would free.
    const Instant begin = env_.clock.now();
    (void)co_await sweep(copy::PassMode::mark);
    survey_time_ = env_.clock.now() - begin;
  }
  if (source_ != nullptr) source_->stop();
  (void)co_await tasks_.join();
  if (!worked) co_await record_failure(worked.error());
  co_return worked;
}

void BucketRun::cancel() {
  is_cancelled_ = true;
  if (source_ != nullptr) source_->stop();
  if (pass_ != nullptr) pass_->cancel();
}

// The new epoch comes first: after it, no earlier leader or worker can change what is read here.
Task<Result<void>> BucketRun::open() {
  PREDA_CO_TRY(const BucketRecord current,
               co_await target_.meta.get_bucket(bucket_.name, deadline()));
  PREDA_CO_TRY(bucket_, co_await copy::advance_epoch(target_.meta, current, deadline()));
  PREDA_CO_TRY(auto stored, co_await store_.find(bucket_.name, deadline()));
  if (is_cancelled_ || !stored || stored->spec != spec_) co_return make_error(ErrorCode::Cancelled);
  progress_ = std::move(stored->progress);
  may_save_ = true;
  if (is_finishing() && progress_.running_finish_id != spec_.finish.id) {
    progress_.running_finish_id = spec_.finish.id;
    progress_.finish_error.clear();
    // Consent that answers a rejection covers only the deletes that the rejection reported.
    if (!progress_.lacks_consent || !spec_.finish.accepts_deletes) progress_.cutover_limit.reset();
    progress_.lacks_consent = false;
    advance(PhaseEvent::finish_requested);
  }
  if (progress_.cursor.empty()) restart_pass();
  has_repeated_pass_ = progress_.phase == Phase::catching_up;
  co_return Result<void>{};
}

Task<Result<void>> BucketRun::work() {
  PREDA_CO_CHECK(co_await open());
  PREDA_CO_TRY(source_, copy::make_source(env_, spec_.source, {.relay = pool_.relay()}));
  if (is_removing()) {
    PREDA_CO_CHECK(co_await serve_removal_request());
  }
  PREDA_CO_CHECK(co_await make_pass());
  if (progress_.phase == Phase::last_pass) {
    const std::optional<copy::Amount>& limit = progress_.cutover_limit;
    const bool has_grown = limit && (progress_.removed() + progress_.marked).exceeds(*limit);
    if (has_grown || (!spec_.finish.is_dry_run && marked_action() == MarkedAction::undecided))
      co_return co_await reject_finish();
    progress_.accepted_settings = 0;
    progress_.difference_count = 0;
    progress_.difference_pages = 0;
    progress_.is_relisting = !spec_.finish.checks_versions;
    PREDA_CO_CHECK(co_await make_comparing_pass());
  }
  if (progress_.phase != Phase::comparing) {
    advance(PhaseEvent::pass_completed);
    co_return co_await save();
  }
  // A comparison can take hours, in which a forgotten client may write behind its cursor.
  if (!progress_.is_relisting) {
    progress_.is_relisting = true;
    PREDA_CO_CHECK(co_await make_comparing_pass());
  }
  co_return co_await conclude_comparison();
}

// The new epoch stops the workers that the leader has lost, which could change what was compared.
Task<Result<void>> BucketRun::make_comparing_pass() {
  advance(PhaseEvent::pass_completed);
  PREDA_CO_CHECK(co_await save());
  PREDA_CO_TRY(bucket_, co_await copy::advance_epoch(target_.meta, bucket_, deadline()));
  co_return co_await make_pass();
}

copy::PassOptions BucketRun::pass_options() const {
  copy::PassOptions options;
  if (progress_.phase == Phase::comparing) options.mode = copy::PassMode::compare;
  const bool has_findings = spec_.finish.checks_versions && progress_.difference_count > 0;
  if (progress_.is_relisting)
    options.mode = has_findings ? copy::PassMode::report_changes : copy::PassMode::report_all;
  options.context = {
      .bucket = bucket_.name,
      .incarnation = bucket_.incarnation.value(),
      .import_epoch = bucket_.import_epoch.value(),
      .source = spec_.source,
      .source_bucket = settings_.bucket,
      .checks_etags = spec_.checks_etags,
      .verifies_bytes = options.mode == copy::PassMode::compare && spec_.finish.verifies_bytes};
  options.import_started_ms = progress_.started_ms;
  options.keeps_marked = marked_action() == MarkedAction::keep;
  options.after_key = from_hex(progress_.cursor).value_or(std::string{});
  options.unlisted_keys.insert(spec_.unlisted_keys.begin(), spec_.unlisted_keys.end());
  return options;
}

Task<Result<void>> BucketRun::copy_settings(copy::SettingsStage stage) {
  if (stage == copy::SettingsStage::during_import) {
    PREDA_CO_TRY(settings_, co_await copy::fetch_settings(source_.get(), spec_.source_bucket,
                                                          target_, bucket_.name));
  }
  PREDA_CO_TRY(BucketRecord current, co_await target_.meta.get_bucket(bucket_.name, deadline()));
  if (current.import_epoch != bucket_.import_epoch) co_return make_error(Reason::import_fenced);
  PREDA_CO_TRY(setting_differences_,
               co_await copy::apply_settings(target_, std::move(current), &settings_, stage,
                                             &progress_.applied_settings));
  co_return Result<void>{};
}

Task<Result<void>> BucketRun::make_pass() {
  PREDA_CO_CHECK(co_await copy_settings(copy::SettingsStage::during_import));
  if (is_cancelled_) co_return make_error(ErrorCode::Cancelled);
  // SeaweedFS does not list in key order, so a cursor would skip keys.
  if (source_->is_seaweedfs() && !progress_.cursor.empty()) restart_pass();
  pass_ = std::make_unique<copy::Pass>(env_, target_.meta, *source_, pool_, marks_, pass_options());
  std::optional<Result<void>> passed;
  tasks_.spawn(run_pass(&passed));

  Result<void> saved;
  for (int saves = 1; !passed; ++saves) {
    const Instant begin = env_.clock.now();
    (void)co_await pass_ended_.wait_until(begin + kSaveInterval);
    const auto [bytes, versions] = pass_->take_transfer();
    progress_.versions_copied += versions;
    if (progress_.phase != Phase::comparing) progress_.bytes_copied += bytes;
    progress_.bytes_per_second = saves == 1 ? bytes : (3 * progress_.bytes_per_second + bytes) / 4;
    if (bytes > 0 && saves >= kRecoveredAfterSaves) progress_.error.clear();
    if (saves == kCountAfterSaves && !progress_.source_versions) tasks_.spawn(count_source());
    if (auto tally = pass_->take_complete()) collect(*std::move(tally));
    if (passed || !saved) continue;
    saved = co_await save();
    if (!saved) cancel();
  }
  if (auto tally = pass_->take_complete()) collect(*std::move(tally));
  progress_.bytes_per_second = 0;
  if (*passed) marks_ = pass_->take_marks();
  pass_.reset();
  PREDA_CO_CHECK(saved);
  PREDA_CO_CHECK(*passed);
  // Without failures, the uploads that remain belong to versions that the source has deleted.
  if (progress_.pass.failed == 0) {
    PREDA_CO_CHECK(co_await copy::abort_staged(target_.meta, bucket_, deadline()));
  }
  complete_pass();
  co_return Result<void>{};
}

Task<void> BucketRun::run_pass(std::optional<Result<void>>* result) {
  Result<void> passed = co_await pass_->run();
  *result = std::move(passed);
  pass_ended_.notify_all();
}

// For the progress bar of the first pass, whose own listing advances only as fast as it copies.
Task<void> BucketRun::count_source() {
  copy::PassCounts counts;
  for (std::optional<copy::ListMarker> marker = copy::ListMarker{}; marker;) {
    auto page = co_await source_->list(settings_.bucket, *marker);
    if (!page || progress_.source_versions) co_return;
    counts.versions += page->versions.size();
    for (const copy::SourceVersion& version : page->versions) counts.bytes += version.size_bytes;
    marker = std::move(page->next);
  }
  progress_.source_versions = counts.versions;
  progress_.source_bytes = counts.bytes;
}

// Before the comparison, which can keep the writers down for hours.
Task<Result<void>> BucketRun::reject_finish() {
  progress_.finish_id = spec_.finish.id;
  progress_.lacks_consent = true;
  progress_.cutover_limit = progress_.removed() + progress_.marked;
  progress_.finish_error = fmt::format(
      "the source has deleted {} of the imported versions, with {} bytes. Choose --accept-deletes "
      "or --ignore-deletes",
      progress_.marked.versions, progress_.marked.bytes);
  advance(PhaseEvent::finish_failed);
  co_return co_await save();
}

Task<Result<void>> BucketRun::serve_removal_request() {
  PREDA_CO_CHECK(co_await copy_settings(copy::SettingsStage::during_import));
  restart_pass();  // the interrupted pass has counted versions that are now removed
  PREDA_CO_TRY(const auto failures, co_await remove_marked(spec_.removal.limit));
  progress_.removal_id = spec_.removal.id;
  progress_.removal_error.clear();
  if (!failures.empty()) {
    const copy::Difference& first = failures.front();
    progress_.removal_error = first.key.empty() ? first.detail : first.key + ": " + first.detail;
  }
  co_return co_await save();
}

// The only way in which an import deletes versions. Returns what has kept it from removing all.
Task<Result<std::vector<copy::Difference>>> BucketRun::remove_marked(copy::Amount limit) {
  if (!marks_.covers_bucket()) {
    PREDA_CO_CHECK(co_await sweep(copy::PassMode::mark));
  }
  for (;;) {
    const copy::Amount total = progress_.removed() + marks_.amount();
    if (total.exceeds(limit)) co_return std::vector<copy::Difference>(1, further_deletes());
    const bool is_last = marks_.contains_all();
    PREDA_CO_TRY(auto failures, co_await sweep(copy::PassMode::remove));
    if (is_last || !failures.empty()) co_return failures;
  }
}

// A walk over the whole bucket that leaves the cursor of the current pass alone. Returns the first
// versions that failed.
Task<Result<std::vector<copy::Difference>>> BucketRun::sweep(copy::PassMode mode) {
  if (is_cancelled_) co_return make_error(ErrorCode::Cancelled);
  PREDA_ASSERT(mode == copy::PassMode::mark ||
               (marks_.covers_bucket() && (is_removing() || may_open())));
  copy::PassOptions options = pass_options();
  options.mode = mode;
  options.after_key.clear();
  // A forgotten client can also write during the removal.
  options.expects_no_changes =
      progress_.phase == Phase::comparing && progress_.difference_count == 0;
  pass_ =
      std::make_unique<copy::Pass>(env_, target_.meta, *source_, pool_, marks_, std::move(options));
  std::optional<Result<void>> passed;
  tasks_.spawn(run_pass(&passed));

  std::vector<copy::Difference> failures;
  Result<void> saved;
  for (bool has_ended = false; !has_ended;) {
    if (!passed) (void)co_await pass_ended_.wait_until(env_.clock.now() + kSaveInterval);
    has_ended = passed.has_value();
    copy::Tally tally = pass_->take_complete().value_or(copy::Tally{});
    progress_.versions_removed += tally.removed.versions;
    progress_.bytes_removed += tally.removed.bytes;
    if (failures.size() < kSweepFailuresMax)
      std::ranges::move(tally.differences, std::back_inserter(failures));
    if (has_ended || !saved) continue;
    saved = co_await save();
    if (!saved) cancel();
  }
  if (*passed) marks_ = pass_->take_marks();
  pass_.reset();
  PREDA_CO_CHECK(saved);
  PREDA_CO_CHECK(*passed);
  progress_.marked = marks_.amount();
  co_return failures;
}

bool BucketRun::may_open() const {
  const FinishRequest& request = spec_.finish;
  if (request.is_dry_run || progress_.lacks_consent) return false;
  return request.accepts_differences ||
         (progress_.difference_count == 0 &&
          (request.accepts_lost_settings || setting_differences_.empty()));
}

// Removals are final, and the deferred settings can expire objects, so both apply only to a bucket
// that is about to open.
Task<Result<void>> BucketRun::conclude_comparison() {
  progress_.lacks_consent = marked_action() == MarkedAction::undecided;
  if (progress_.lacks_consent) progress_.cutover_limit = progress_.removed() + progress_.marked;
  if (may_open() && marked_action() == MarkedAction::remove && progress_.marked.versions > 0) {
    if (!progress_.cutover_limit) progress_.cutover_limit = progress_.removed() + progress_.marked;
    PREDA_CO_CHECK(co_await save());
    PREDA_CO_TRY(auto failures, co_await remove_marked(*progress_.cutover_limit));
    add_differences(std::move(failures));
  }
  if (may_open()) {
    PREDA_CO_CHECK(co_await copy_settings(copy::SettingsStage::at_end));
  }
  const bool opens = may_open();
  for (const copy::SettingNote& note : setting_differences_)
    unsaved_differences_.push_back(
        {copy::Outcome::setting, note.setting, {}, note.detail.substr(0, 4096)});
  progress_.difference_count += setting_differences_.size();
  if (spec_.finish.accepts_lost_settings) progress_.accepted_settings = setting_differences_.size();
  progress_.finish_id = spec_.finish.id;
  advance(opens ? PhaseEvent::comparison_accepted : PhaseEvent::finish_failed);
  progress_.updated_ms = now_ms();
  may_save_ = false;  // after a failure, the next turn resumes the stored comparison
  if (!opens) co_return co_await save();
  PREDA_CO_CHECK(
      co_await store_.end(bucket_, progress_, deadline(), std::move(unsaved_differences_)));
  telemetry::log_info("finished the import of a bucket",
                      {{"bucket", bucket_.name},
                       {"versions", progress_.source_versions.value_or(0)},
                       {"removed", progress_.versions_removed},
                       {"differences", progress_.difference_count}});
  co_return Result<void>{};
}

// A finish request survives a failure for as long as each turn gets further.
Task<void> BucketRun::record_failure(Error error) {
  if (!is_cancelled_ && !is_interruption(error)) {
    error.detail.resize(std::min(error.detail.size(), kRunErrorMaxBytes));
    if (error.code == ErrorCode::Unauthorized)
      error.detail += ". To use another key, repeat `predastore import start`";
    if (is_lack_of_space(error) && progress_.marked.bytes > 0)
      error.detail += fmt::format(
          ", or remove the versions that the source has deleted with `predastore import "
          "accept-deletes {}`",
          bucket_.name);
    if (is_removing()) {
      progress_.removal_id = spec_.removal.id;
      progress_.removal_error = error.detail;
    }
    if (progress_.error != error.detail)
      telemetry::log_warn("failed to continue the import of a bucket; retrying",
                          {{"bucket", bucket_.name}, {"error", error.to_string()}});
    progress_.error = error.detail;
    if (is_finishing() && !has_advanced_) {
      progress_.finish_id = spec_.finish.id;
      progress_.finish_error = error.detail;
      advance(progress_.last_pass ? PhaseEvent::finish_failed
                                  : PhaseEvent::finish_failed_in_first_pass);
    }
  }
  if (may_save_) (void)co_await save();
}

void BucketRun::advance(PhaseEvent event) {
  progress_.phase = next_phase(progress_.phase, event);
  restart_pass();
}

void BucketRun::restart_pass() {
  progress_.cursor.clear();
  progress_.pass = {};
  progress_.pass_started_ms = now_ms();
  if (progress_.phase != Phase::comparing) progress_.is_relisting = false;
}

void BucketRun::complete_pass() {
  const copy::PassCounts& counts = progress_.pass;
  progress_.last_pass = counts;
  progress_.last_pass_started_ms = progress_.pass_started_ms;
  progress_.source_versions = counts.versions;
  progress_.source_bytes = counts.bytes;
  // A cancelled or lost order does not report its last copies.
  const std::uint64_t absent =
      std::min(counts.versions, counts.skipped + counts.failed + counts.gone);
  progress_.versions_copied = std::max(progress_.versions_copied, counts.versions - absent);
  // After a failover, the pass cannot tell which of its marks are new.
  if (progress_.phase == Phase::comparing && progress_.difference_count == 0 &&
      counts.marked.exceeds(progress_.marked))
    add_differences({further_deletes()});
  has_found_changes_ =
      has_found_changes_ || counts.changes + counts.gone > 0 || counts.marked != progress_.marked;
  progress_.marked = counts.marked;
  if (counts.failed == 0) progress_.caught_up_ms = progress_.pass_started_ms;
  if (counts.failed + counts.skipped == 0) progress_.problems.clear();
  progress_.error.clear();
}

// The problems of the previous pass stay visible until this one has its own.
void BucketRun::collect(copy::Tally tally) {
  const std::string cursor = to_hex(as_bytes(tally.through_key.value_or(std::string{})));
  if (cursor != std::exchange(progress_.cursor, cursor)) {
    has_advanced_ = !source_->is_seaweedfs();  // whose passes start again
    progress_.error.clear();
  }
  const auto has_problems = [](const copy::PassCounts& counts) {
    return counts.skipped + counts.failed > 0;
  };
  if (!progress_.is_relisting) {
    if (has_problems(tally.counts) && !has_problems(progress_.pass)) progress_.problems.clear();
    keep_first_problems(progress_.problems, tally.differences);
  }
  progress_.pass += tally.counts;
  if (progress_.phase == Phase::comparing) add_differences(std::move(tally.differences));
}

void BucketRun::add_differences(std::vector<copy::Difference> differences) {
  progress_.difference_count += differences.size();
  std::ranges::move(differences, std::back_inserter(unsaved_differences_));
}

Task<Result<void>> BucketRun::save() {
  progress_.updated_ms = now_ms();
  std::vector<copy::Difference> added = std::exchange(unsaved_differences_, {});
  const auto pages = co_await store_.save(bucket_, progress_, std::move(added), deadline());
  if (!pages) {
    may_save_ = false;
    co_return pages.error();
  }
  progress_.difference_pages = *pages;
  co_return Result<void>{};
}

Instant BucketRun::deadline() const { return env_.clock.now() + kRunCallTimeout; }

std::int64_t BucketRun::now_ms() const { return env_.clock.wall_now().time_since_epoch().count(); }

}  // namespace predastore::importer
