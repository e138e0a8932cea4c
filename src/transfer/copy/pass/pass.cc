#include "copy/pass/pass.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace predastore::copy {
namespace {

constexpr std::size_t kBatchTasks = 32;
constexpr std::uint64_t kBatchTransferBytes = std::uint64_t{32} << 20;
constexpr std::uint64_t kBatchListedVersions = 1000;
constexpr std::size_t kPendingDifferencesMax = 10'000;
constexpr std::size_t kDifferenceFieldMaxBytes = 1100;

meta::VersionQuery local_query(const PassOptions& options) {
  return {.bucket = options.context.bucket, .key_marker = options.after_key};
}

}  // namespace

Difference difference_of(Outcome kind, const SourceVersion& version, std::string_view detail) {
  return {kind, version.key.substr(0, kDifferenceFieldMaxBytes),
          version.version_id.substr(0, kDifferenceFieldMaxBytes),
          std::string{detail.substr(0, kDifferenceFieldMaxBytes)}};
}

Pass::Pass(Environment env, meta::MetaService& meta, Source& source, OrderSender& pool,
           const Marks& previous, PassOptions options)
    : env_(env),
      meta_(meta),
      source_(source),
      pool_(pool),
      options_(std::move(options)),
      listing_(source, options_.context.source_bucket, options_.after_key),
      local_(meta, env.clock, local_query(options_)),
      previous_(previous),
      last_key_(options_.after_key),
      next_unlisted_(options_.unlisted_keys.upper_bound(options_.after_key)),
      may_continue_(env.clock),
      batches_(env.executor, env.clock) {}

// Running orders continue after a failed listing, so that a flaky source still allows progress.
Task<Result<void>> Pass::run() {
  const Result<void> walked = co_await walk();
  (void)co_await batches_.join();
  if (error_) co_return *error_;
  if (caller_.is_cancelled) co_return make_error(ErrorCode::Cancelled, "the pass was cancelled");
  co_return walked;
}

void Pass::cancel() {
  caller_.is_cancelled = true;
  may_continue_.notify_all();
}

std::optional<Tally> Pass::take_complete() {
  may_continue_.notify_all();
  return ledger_.take_complete();
}

Marks Pass::take_marks() {
  marks_.seal(options_.after_key.empty());
  return std::move(marks_);
}

Task<Result<void>> Pass::walk() {
  for (;;) {
    PREDA_CO_TRY(std::optional<SourceKey> found, co_await listing_.next());
    std::optional<std::string> key;
    if (found) key = found->key;
    PREDA_CO_CHECK(co_await visit_unlisted_before(key));
    PREDA_CO_CHECK(co_await visit_local_before(key));
    if (!found) break;
    PREDA_CO_TRY(std::vector<LocalVersion> local, co_await local_versions(found->key));
    PREDA_CO_CHECK(co_await add_key(*std::move(found), std::move(local)));
  }
  batch_.tally.through_key = last_key_;
  co_return co_await dispatch();
}

// Without a key, visits all that remain.
Task<Result<void>> Pass::visit_unlisted_before(std::optional<std::string> key) {
  while (next_unlisted_ != options_.unlisted_keys.end() && (!key || *next_unlisted_ <= *key)) {
    SourceKey found{*next_unlisted_++};
    if (found.key == key) break;
    PREDA_CO_CHECK(co_await visit_local_before(found.key));
    PREDA_CO_TRY(std::vector<LocalVersion> local, co_await local_versions(found.key));
    PREDA_CO_TRY(auto current,
                 co_await source_.find_current(options_.context.source_bucket, found.key));
    if (current) {
      // HEAD has whole seconds. A version that was copied while it was listed has milliseconds.
      for (const LocalVersion& each : local) {
        if (each.version.version_id == current->version_id &&
            each.version.last_modified_ms / 1000 == current->last_modified_ms / 1000)
          current->last_modified_ms = each.version.last_modified_ms;
      }
      found.version_count = 1;
      found.size_bytes = current->size_bytes;
      found.versions.push_back(*std::move(current));
    } else {
      found.skip_reason = "is named in --keys, but has no current version at the source";
    }
    PREDA_CO_CHECK(co_await add_key(std::move(found), std::move(local)));
  }
  co_return Result<void>{};
}

// Visits the keys that the source has not listed. Without a key, all that remain.
Task<Result<void>> Pass::visit_local_before(std::optional<std::string> key) {
  for (;;) {
    PREDA_CO_TRY(const auto next, co_await local_.peek_key());
    if (!next || (key && *next >= *key)) co_return Result<void>{};
    PREDA_CO_TRY(std::vector<LocalVersion> local, co_await local_.take_key());
    SourceKey absent{*next};
    PREDA_CO_CHECK(co_await add_key(std::move(absent), std::move(local)));
  }
}

// The local listing has already passed a key that the source lists out of order.
Task<Result<std::vector<LocalVersion>>> Pass::local_versions(std::string key) {
  std::optional<LocalListing> single;
  if (key <= last_key_) {
    single.emplace(meta_, env_.clock,
                   meta::VersionQuery{
                       .bucket = options_.context.bucket, .prefix = key, .is_single_key = true});
  }
  LocalListing& listing = single ? *single : local_;
  PREDA_CO_TRY(const auto next, co_await listing.peek_key());
  if (next != key) co_return std::vector<LocalVersion>{};
  co_return co_await listing.take_key();
}

Task<Result<void>> Pass::add_key(SourceKey found, std::vector<LocalVersion> local) {
  if (caller_.is_cancelled) co_return make_error(ErrorCode::Cancelled);
  std::vector<VersionTask> tasks;
  Tally of_key{.counts = {.versions = found.version_count, .bytes = found.size_bytes}};
  if (found.version_count > kKeyVersionsMax) {
    of_key.counts.skipped = found.version_count - 1;
    found.skip_reason = fmt::format(
        "the key has {} versions, and the limit is {}; delete some of them at the source",
        found.version_count, kKeyVersionsMax);
  } else {
    tasks = plan_key(found.versions, local, options_.mode == PassMode::compare);
  }
  if (is_hidden_since(found.versions, options_.import_started_ms)) of_key.counts.hidden = 1;
  report_shadowed(found, local, of_key);
  if (!found.skip_reason.empty() && copies())
    count({Action::copy, {found.key}}, {Outcome::skipped, found.skip_reason}, of_key);
  for (VersionTask& task : tasks) {
    // A key that is listed out of order has already been visited as one that is only here.
    if (task.action == Action::remove && found.key <= last_key_) continue;
    const SourceVersion* deleted =
        options_.delegate == nullptr ? version_deleted_by(task, local) : nullptr;
    const bool reads_bytes = task.action == Action::copy || options_.context.verifies_bytes;
    if (!(deleted != nullptr ? prepare_delete(task, *deleted, of_key) : prepare_copy(task, of_key)))
      continue;
    if (is_batch_full()) {
      PREDA_CO_CHECK(co_await dispatch());
    }
    if (deleted != nullptr)
      batch_.deleted.emplace(batch_.order.tasks.size(), *deleted);
    else if (reads_bytes)
      batch_.transfer_bytes += task.version.size_bytes;
    PREDA_ASSERT(task.action != Action::remove || options_.mode == PassMode::remove);
    batch_.order.tasks.push_back(std::move(task));
    batch_.tally.through_key.reset();
  }
  last_key_ = std::max(last_key_, found.key);
  of_key.through_key = last_key_;
  batch_.tally.append(std::move(of_key));
  if (is_batch_full()) co_return co_await dispatch();
  co_return Result<void>{};
}

// This and the next return whether a worker must run the task.
bool Pass::prepare_copy(VersionTask& task, Tally& tally) const {
  if (options_.delegate != nullptr) return options_.delegate->begin(task);
  if (options_.expects_no_changes)
    tally.differences.push_back(difference_of(Outcome::changed, task.version,
                                              "was written at the source after the comparison"));
  if (!copies()) return false;
  const Result<void> importable = check_importable(task.version);
  if (importable || task.action != Action::copy) return true;
  count(task, {Outcome::skipped, importable.error().detail}, tally);
  return false;
}

bool Pass::prepare_delete(VersionTask& task, const SourceVersion& deleted, Tally& tally) {
  Evidence evidence =
      task.action == Action::copy ? Evidence::replaced_by_marker : Evidence::unlisted;
  if (previous_.contains(deleted)) evidence = Evidence::marked_earlier;
  const DeletionStep step = decide_deletion(options_.mode, evidence);
  if (step == DeletionStep::confirm) task.action = Action::mark;
  if (step == DeletionStep::mark) mark(deleted, tally);
  return step != DeletionStep::mark;
}

void Pass::mark(const SourceVersion& version, Tally& tally) {
  marks_.add(version);
  tally.counts.marked += {1, version.size_bytes};
  if ((compares() || options_.expects_no_changes) && previous_.contains_all() &&
      !previous_.contains(version))
    tally.differences.push_back(
        difference_of(Outcome::changed, version, "was deleted at the source after the last pass"));
}

// The source has restored an object by deleting a newer version or a delete marker.
void Pass::report_shadowed(const SourceKey& found, const std::vector<LocalVersion>& local,
                           Tally& tally) const {
  if (!options_.keeps_marked || !compares() || options_.mode == PassMode::report_changes) return;
  if (local.empty() || found.versions.empty() || found.versions.front().is_delete_marker) return;
  const SourceVersion& current = local.front().version;
  if (std::ranges::count(found.versions, current.version_id, &SourceVersion::version_id) > 0)
    return;
  tally.differences.push_back(difference_of(
      Outcome::content, current,
      "was deleted at the source, and hides the source's current version here. If you keep it with "
      "--force, delete it before a lifecycle rule expires that version"));
}

bool Pass::copies() const {
  return options_.mode != PassMode::mark && options_.mode != PassMode::remove;
}

bool Pass::compares() const { return copies() && options_.mode != PassMode::copy; }

bool Pass::is_batch_full() const {
  return batch_.order.tasks.size() >= kBatchTasks || batch_.transfer_bytes >= kBatchTransferBytes ||
         batch_.tally.counts.versions >= kBatchListedVersions;
}

Task<Result<void>> Pass::dispatch() {
  if (options_.delegate != nullptr) {
    PREDA_CO_CHECK(co_await options_.delegate->pace());
  }
  Batch batch = std::exchange(batch_, {});
  const bool ends_key = batch.tally.through_key.has_value();
  if (batch.order.tasks.empty()) {
    ledger_.end(ledger_.begin(), std::move(batch.tally));
  } else {
    batch.order.context = options_.context;
    PREDA_CO_TRY(const NodeId node, co_await pool_.reserve(&caller_, &batch.order));
    batches_.spawn(run_batch(node, ledger_.begin(), std::move(batch)));
  }
  while (ends_key && ledger_.difference_count() > kPendingDifferencesMax && !caller_.is_cancelled)
    co_await may_continue_.wait();
  co_return Result<void>{};
}

// A batch that fails never ends in the ledger, so the cursor stays before it.
Task<void> Pass::run_batch(NodeId node, PassLedger::Ticket ticket, Batch batch) {
  const Result<OrderStatus> status = co_await pool_.run(&caller_, node, &batch.order);
  if (!status) co_return;
  if (!status->abort_reason.empty()) {
    fail(status->abort_error());
    co_return;
  }
  PREDA_ASSERT(status->results.size() == batch.order.tasks.size());  // OrderSender has checked it
  for (std::size_t i = 0; i < status->results.size(); ++i) {
    if (const auto deleted = batch.deleted.find(i); deleted != batch.deleted.end())
      count_delete(batch.order.tasks[i], deleted->second, status->results[i], batch.tally);
    else
      count(batch.order.tasks[i], status->results[i], batch.tally);
  }
  ledger_.end(ticket, std::move(batch.tally));
}

void Pass::count(const VersionTask& task, const TaskResult& result, Tally& tally) const {
  if (options_.delegate != nullptr) return options_.delegate->end(task, result);
  const auto report = [&](Outcome kind, std::string_view detail) {
    if (options_.mode != PassMode::report_changes || kind == Outcome::changed)
      tally.differences.push_back(difference_of(kind, task.version, detail));
  };
  const bool is_change = result.outcome == Outcome::done && task.action != Action::check;
  if (is_change) tally.counts.changes += 1;
  if (result.outcome == Outcome::gone && task.action == Action::copy) tally.counts.gone += 1;
  if (result.outcome == Outcome::skipped) {
    tally.counts.skipped += 1;
    report(Outcome::skipped, result.detail);
  } else if (result.outcome == Outcome::failed) {
    tally.counts.failed += 1;
    report(Outcome::failed, result.detail);
  } else if (!compares()) {
    return;
  } else if (result.outcome == Outcome::content) {
    report(Outcome::content, result.detail);
  } else if (result.outcome == Outcome::gone) {
    report(Outcome::changed, "was replaced or deleted at the source during the comparison");
  } else if (is_change) {
    report(Outcome::changed,
           "was written at the source after the last pass, and has been copied now");
  } else if (result.outcome == Outcome::kept && !source_.is_seaweedfs() &&
             !options_.unlisted_keys.contains(task.version.key)) {
    report(Outcome::failed,
           "exists at the source, but is missing from its listing; if the source never lists it, "
           "name it in `import start --keys`");
  }
}

void Pass::count_delete(const VersionTask& task, const SourceVersion& deleted,
                        const TaskResult& result, Tally& tally) {
  const bool is_removal = task.action != Action::mark;
  PREDA_ASSERT(!is_removal || previous_.contains(deleted));
  if (result.outcome != Outcome::done) {
    count(task, result, tally);
    if (is_removal && result.outcome != Outcome::kept) mark(deleted, tally);
  } else if (is_removal) {
    tally.removed += {1, deleted.size_bytes};
  } else {
    mark(deleted, tally);
  }
}

void Pass::fail(Error error) {
  if (!error_) error_ = std::move(error);
  cancel();
}

}  // namespace predastore::copy
