#include "standby/sync/sync_version.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "base/reason.h"
#include "copy/orders/order_scope.h"
#include "copy/pass/key_plan.h"
#include "copy/pass/listings.h"
#include "copy/versions/version_tasks.h"
#include "meta/client/requests.h"
#include "meta/standby.pb.h"
#include "meta/state/position.h"
#include "meta/state/records.h"
#include "model/storage_class.h"
#include "standby/sync/renamed_data.h"

namespace predastore::standby {
namespace {

using copy::Action;
using copy::OrderScope;
using copy::SourceVersion;
using copy::TaskResult;
using copy::VersionTask;

constexpr int kSyncAttemptsMax = 4;
constexpr std::uint32_t kRetainedLookupPage = 250;

using StoredHeaders = std::map<std::string, std::string>;

std::string tagging_in(const StoredHeaders& headers) {
  const auto found = headers.find(kTaggingHeader);
  return found == headers.end() ? std::string{} : found->second;
}

// A transition at the source is not worth a second copy. A new ACL is, so that a rewind undoes it.
StoredHeaders immutable_headers(StoredHeaders headers) {
  for (const char* name : {kTaggingHeader, kStorageClassHeader}) headers.erase(name);
  // A former source may have stored the default type, which a copy omits.
  headers.try_emplace("content-type", "binary/octet-stream");
  return headers;
}

bool is_listed_as(const ObjectRecord& local, const SourceVersion& version) {
  return local.is_delete_marker == version.is_delete_marker && local.etag == version.etag &&
         local.size_bytes == version.size_bytes &&
         local.last_modified_ms == version.last_modified_ms;
}

bool is_unreadable_here(const Error& error) {
  return !copy::as_source_error(error) &&
         (error.code == ErrorCode::Corruption || error.code == ErrorCode::Io ||
          error.code == ErrorCode::Unavailable || error.code == ErrorCode::NotFound);
}

class DiscardingSink final : public object::BodySink {
 public:
  explicit DiscardingSink(OrderScope& scope) : scope_(scope) {}

  Task<Result<void>> write(Buffer /*bytes*/) override { co_return scope_.check_wanted(); }

 private:
  OrderScope& scope_;
};

Task<Result<std::optional<SourceVersion>>> fetch_listed(OrderScope& scope, SourceVersion name) {
  PREDA_CO_TRY(const SemaphoreHold slot, co_await scope.admit(0));
  std::optional<copy::ListMarker> marker = copy::ListMarker{.prefix = name.key};
  while (marker) {
    PREDA_CO_TRY(copy::SourcePage page, copy::from_source(co_await scope.source().list(
                                            scope.context().source_bucket, *marker)));
    PREDA_CO_CHECK(co_await scope.wait_while_held());
    for (SourceVersion& each : page.versions) {
      if (each.key > name.key) co_return std::optional<SourceVersion>{};
      if (each.key == name.key && each.version_id == name.version_id)
        co_return std::optional{std::move(each)};
    }
    marker = std::move(page.next);
  }
  co_return std::optional<SourceVersion>{};
}

// Stores a delete marker with the id, time and position of a version that a standby skips.
// Otherwise the version before it would be current, and readable without s3:GetObjectVersion.
// It replaces what is stored under that id. `marker_ms` is the time of a marker that has the id.
// False if the bucket is unversioned, or the source no longer lists the version.
Task<Result<bool>> store_placeholder(OrderScope& scope, VersionTask task,
                                     std::optional<std::int64_t> marker_ms) {
  const copy::SourceBucket& source = scope.context().source_bucket;
  SourceVersion& version = task.version;
  if (!source.was_versioned) co_return false;
  // Every bucket of a Predastore source is read as a versioned one.
  const bool is_followed_null = source.is_origin && version.version_id == kNullVersionId;
  if (is_followed_null) {
    PREDA_CO_TRY(const BucketRecord bucket,
                 co_await scope.local().meta.get_bucket(scope.context().bucket, scope.deadline()));
    if (!bucket.was_versioned()) co_return false;
  }
  // A retry has no time, and a pass can name a null version that the feed has since replaced.
  if (is_followed_null || version.last_modified_ms == 0) {
    PREDA_CO_TRY(const auto listed, co_await fetch_listed(scope, version));
    if (!listed) co_return false;
    if (listed->last_modified_ms != version.last_modified_ms) task.position.clear();
    version.last_modified_ms = listed->last_modified_ms;
  }
  if (marker_ms == version.last_modified_ms) co_return true;

  version.etag.clear();
  version.is_delete_marker = true;
  if (task.position.empty())
    task.position = meta::position::to_id(copy::position_in_id(version).value_or(std::string{}));
  copy::SyncRequest& sync = *task.sync;
  const std::int64_t now_ms = scope.local().env.clock.wall_now().time_since_epoch().count();
  if (sync.last_ms == 0)
    sync.last_ms = std::max(sync.after_ms + 1, std::min(version.last_modified_ms, now_ms));
  PREDA_CO_CHECK(co_await copy::copy_version(scope, task));
  co_return true;
}

// One version on both sides.
class VersionPair {
 public:
  VersionPair(OrderScope& scope, const VersionTask& task)
      : scope_(scope),
        task_(task),
        name_{scope.context().bucket, task.version.key, task.version.version_id} {}

  Task<Result<TaskResult>> sync(bool is_contended) {
    const bool is_removal = task_.sync->expected == Action::remove;
    PREDA_CO_CHECK(check_task());
    if (!is_first_copy()) {
      PREDA_CO_CHECK(co_await find_local());
      if (is_removal && !local_) co_return TaskResult{copy::Outcome::done};
    }
    // Only a GET tells why it has failed, but a HEAD also succeeds if the source's data is damaged.
    const bool is_here =
        local_ && (is_retry() ? !is_contended : is_listed_as(*local_, task_.version));
    if (!is_here && !is_contended) renamed_ = co_await open_renamed(scope_, task_);
    const bool needs_body =
        is_removal || (!is_here && !renamed_ && !copy::is_copied_in_parts(task_.version));
    PREDA_CO_CHECK(co_await fetch_present(needs_body));
    const bool is_suspect = task_.sync->expected == Action::verify;
    if (is_suspect && present_ && content_difference().empty() && local_->size_bytes > 0) {
      PREDA_CO_CHECK(co_await check_local_data());
    }

    const bool is_gone = at_source() != AtSource::present;
    const bool ends_late = is_gone ? local_ && task_.sync->removed_ms == 0 : is_replaced_late();
    if (is_gone) {
      PREDA_CO_CHECK(co_await remove_local());
    }
    const SyncStep step = decide_sync(at_source(), local_copy());
    const bool copies = step == SyncStep::copy || step == SyncStep::repair;
    if (copies) {
      PREDA_CO_CHECK(co_await copy_present(is_contended));
    }
    if (step == SyncStep::update || step == SyncStep::repair) {
      present_->opened.body.reset();
      PREDA_CO_CHECK(co_await follow_attributes());
    }
    const copy::Outcome outcome = copies ? copy::Outcome::copied : copy::Outcome::done;
    co_return TaskResult{.outcome = is_gone ? copy::Outcome::gone : outcome,
                         .is_removal_late = ends_late,
                         .is_ahead = is_ahead()};
  }

  Task<Result<TaskResult>> verify() {
    const bool reads_bytes = scope_.context().verifies_bytes;
    PREDA_CO_CHECK(check_task());
    PREDA_CO_CHECK(co_await fetch_present(reads_bytes));
    PREDA_CO_CHECK(co_await find_local());
    if (!present_ && !local_) co_return TaskResult{copy::Outcome::done};
    if (!present_) co_return finding(copy::Outcome::changed, "is here, but not at the source");
    if (!local_ || (local_->is_delete_marker && !present_->version.is_delete_marker))
      co_return finding(copy::Outcome::changed, "is at the source, but not here");
    accept_later_copy();
    std::string detail = content_difference();
    if (detail.empty()) detail = attribute_difference();
    if (detail.empty() && reads_bytes && local_->size_bytes > 0) {
      PREDA_CO_TRY(const auto offset,
                   co_await copy::compare_bytes(scope_, name_, *present_->opened.body));
      if (offset) detail = fmt::format("the data differs from byte {} on", *offset);
    }
    if (detail.empty()) detail = fmt::format("{}", fmt::join(details().losses, "; "));
    if (detail.empty()) co_return TaskResult{copy::Outcome::done};
    co_return finding(copy::Outcome::content, std::move(detail));
  }

  // Whether `error` of sync() shows that neither site has the data. A null version may have been
  // renamed, so an intact copy may exist here under its old name.
  Task<Result<bool>> is_lost_on_both_sides(Error error) {
    const std::optional<Error> cause = copy::as_source_error(error);
    if (!cause || cause->code != ErrorCode::Corruption || name_.version_id == kNullVersionId)
      co_return false;
    if (has_local_object() && local_data_ != LocalData::damaged) co_return false;
    PREDA_CO_TRY(const bool has_copy, co_await has_retained_copy());
    co_return !has_copy;
  }

  // After sync() has found a version that cannot be copied. The version before it must not stay
  // current, because it would get the new version's readers.
  Task<Result<TaskResult>> skip(std::string reason) {
    TaskResult result{copy::Outcome::skipped, std::move(reason)};
    const SourceVersion& version = task_.version;
    const SourceVersion only_name{
        .key = version.key, .version_id = version.version_id, .is_delete_marker = true};
    if (!copy::check_importable(only_name)) co_return result;
    VersionTask skipped = task_;
    if (present_ && scope_.context().source_bucket.is_origin) {
      skipped.version = present_->version;
      skipped.position = present_->position;
    }
    present_.reset();
    slot_.release();
    PREDA_CO_CHECK(co_await find_local());
    copy::SyncRequest& sync = *skipped.sync;
    std::optional<std::int64_t> marker_ms;
    if (has_local_object()) {
      if (!is_replaced_by_skipped()) co_return result;
      sync.last_ms = removal_ms().value_or(std::max(sync.after_ms + 1, sync.last_ms));
      result.is_removal_late = sync.last_ms != sync.first_ms;
    } else if (local_) {
      marker_ms = local_->last_modified_ms;
    }
    PREDA_CO_TRY(const bool is_stored, co_await store_placeholder(scope_, skipped, marker_ms));
    if (!is_stored && has_local_object()) {
      PREDA_CO_CHECK(co_await retain_local(sync.last_ms));
    }
    co_return result;
  }

  // A HEAD returns the exact position, also of a damaged version.
  Task<Result<TaskResult>> skip_damaged() {
    present_.reset();
    slot_.release();
    PREDA_CO_CHECK(co_await fetch_present(false));
    const std::string reason =
        "the version is damaged at the source. If it is repaired there, run "
        "`predastore standby resume --compare`";
    co_return co_await skip(reason);
  }

 private:
  // Of `local_`, once it is known to be the present version.
  enum class LocalData : std::uint8_t { trusted, unreachable, damaged };

  bool needs_repair() const { return local_data_ != LocalData::trusted; }

  bool has_local_object() const { return local_ && !local_->is_delete_marker; }

  AtSource at_source() const {
    if (!present_) return AtSource::absent;
    const bool is_hidden = present_->version.is_delete_marker && !task_.version.is_delete_marker;
    return is_hidden ? AtSource::replaced_by_marker : AtSource::present;
  }

  bool is_expected() const {
    return present_ && present_->version.etag == task_.version.etag &&
           present_->version.last_modified_ms == task_.version.last_modified_ms;
  }

  bool is_ahead() const {
    return task_.sync->expected == Action::remove ? present_.has_value() : !is_expected();
  }

  LocalCopy local_copy() const {
    if (!present_ || !content_difference().empty()) return LocalCopy::other_or_none;
    if (needs_repair()) return LocalCopy::unreadable;
    if (local_->is_diverged) return LocalCopy::other_attributes;  // an equal lock ends that
    if (is_transitioned()) return LocalCopy::other_attributes;
    return attribute_difference().empty() ? LocalCopy::equal : LocalCopy::other_attributes;
  }

  bool is_replaced_by_skipped() const {
    if (name_.version_id != kNullVersionId) return false;
    // Only other services archive a version that could be copied earlier.
    if (is_retry()) return scope_.context().source_bucket.is_origin;
    const SourceVersion& version = task_.version;
    return (!version.etag.empty() && local_->etag != version.etag) ||
           local_->size_bytes != version.size_bytes;
  }

  // A metadata restore at the source brings back deleted versions, but not their data.
  Task<Result<bool>> has_retained_copy() {
    meta::pb::ListRetained query;
    query.set_bucket(name_.bucket);
    query.set_prefix(name_.key);
    query.set_is_single_key(true);
    query.set_max_entries(kRetainedLookupPage);
    do {
      PREDA_CO_TRY(const meta::pb::RetainedPage page,
                   co_await scope_.local().meta.fetch(query, scope_.deadline()));
      for (const meta::pb::RetainedVersion& version : page.versions()) {
        PREDA_CO_TRY(const ObjectRecord record, meta::from_message(version.object()));
        if (record.version_id == name_.version_id && !record.is_delete_marker) co_return true;
      }
      query.set_cursor(page.cursor());
    } while (!query.cursor().empty());
    co_return false;
  }

  // It saves the local lookup.
  bool is_first_copy() const {
    return task_.sync->expected == Action::copy && task_.sync->after_ms == 0;
  }

  // A retry knows only the name of its version.
  bool is_retry() const {
    const Action expected = task_.sync->expected;
    return (expected == Action::check || expected == Action::verify) && task_.version.etag.empty();
  }

  Result<void> check_task() const {
    SourceVersion version = task_.version;
    if (scope_.context().source_bucket.is_origin) version.is_delete_marker = true;
    return copy::from_source(copy::check_importable(version));
  }

  Task<Result<void>> find_local() {
    local_.reset();
    auto found = co_await scope_.local().objects.find(name_, object::PartList::omitted);
    const Reason reason = reason_of(found);
    if (found) {
      local_ = *std::move(found);
    } else if (const auto marker = meta::delete_marker_in(found.error())) {
      local_.emplace().is_delete_marker = true;
      local_->last_modified_ms = marker->last_modified_ms;
    } else if (reason != Reason::no_version && reason != Reason::no_key &&
               reason != Reason::malformed_version_id) {
      co_return found.error();
    }
    co_return Result<void>{};
  }

  Task<Result<void>> fetch_present(bool needs_body) {
    const copy::SourceBucket& bucket = scope_.context().source_bucket;
    const SourceVersion& version = task_.version;
    const std::uint64_t read_bytes = needs_body || renamed_ ? version.size_bytes : 0;
    PREDA_CO_TRY(slot_, co_await scope_.admit(read_bytes));
    if (bucket.is_origin || !version.is_delete_marker) {
      PREDA_CO_TRY(present_, copy::from_source(co_await scope_.source().fetch_present(
                                 bucket, version, needs_body)));
    } else {
      present_.emplace().version = version;
      // A copy trusts the listing, as an import does.
      if (!task_.sync || task_.sync->expected != Action::copy) {
        PREDA_CO_TRY(const bool is_deleted, copy::from_source(co_await copy::confirm_deleted(
                                                &scope_.source(), bucket, version)));
        if (is_deleted) present_.reset();
      }
    }
    if (present_ && present_->position.empty()) present_->position = task_.position;
    co_return co_await scope_.wait_while_held();
  }

  const copy::VersionDetails& details() const { return present_->opened.details; }

  // Other sources give the time of a null version in whole seconds, or in a listing that can
  // precede an overwrite with the same data.
  void accept_later_copy() {
    if (scope_.context().source_bucket.is_origin || name_.version_id != kNullVersionId) return;
    std::int64_t& time_ms = present_->version.last_modified_ms;
    if (local_->last_modified_ms / 1000 < time_ms / 1000) return;
    time_ms = local_->last_modified_ms;
    if (time_ms != task_.version.last_modified_ms) present_->position.clear();
  }

  Task<Result<void>> check_local_data() {
    DiscardingSink sink{scope_};
    const Result<std::uint64_t> read = co_await copy::read_local_data(scope_, name_, sink);
    if (!read && !is_unreadable_here(read.error())) co_return read.error();
    if (!read) {
      const bool is_damaged = read.error().code == ErrorCode::Corruption;
      local_data_ = is_damaged ? LocalData::damaged : LocalData::unreachable;
    }
    // A copy that has matched its ETag and passes its checksums is correct.
    if (needs_repair() || is_retry() ||
        copy::md5_to_verify(scope_.context(), present_->version, details()))
      co_return Result<void>{};
    co_return co_await retain_if_different();
  }

  // Makes room for a new copy. Until that arrives, the complete time stays before the removal, so
  // the old one does not expire, and a promotion revives it.
  Task<Result<void>> retain_if_different() {
    const auto offset = co_await copy::compare_bytes(scope_, name_, *present_->opened.body);
    if (!offset && !copy::as_source_error(offset.error())) co_return offset.error();
    if (!offset || !offset->has_value()) co_return Result<void>{};
    present_.reset();
    slot_.release();
    PREDA_CO_CHECK(co_await remove_local());
    co_return co_await fetch_present(false);
  }

  // What only a new copy can change. Empty if there is no difference.
  std::string content_difference() const {
    if (!local_ || !is_listed_as(*local_, present_->version))
      return "the size, the ETag or the time differs";
    // A lookup does not return the position of a delete marker, so the pass decides.
    if (local_->is_delete_marker && task_.sync && task_.sync->expected == Action::copy)
      return "the order of the versions differs";
    if (!local_->position.empty() && !present_->position.empty() &&
        meta::position::to_id(local_->position) != present_->position)
      return "the order of the versions differs";
    if (!has_metadata_of(*local_)) return "the metadata or the ACL differs";
    return {};
  }
  bool has_metadata_of(const ObjectRecord& record) const {
    return record.user_metadata == details().user_metadata &&
           immutable_headers(record.headers) == immutable_headers(details().headers);
  }
  bool is_transitioned() const {
    return scope_.context().source_bucket.is_origin && has_local_object() &&
           storage_class_of(local_->headers) != storage_class_of(details().headers);
  }
  std::string attribute_difference() const {
    if (tagging_in(local_->headers) != tagging_in(details().headers)) return "the tags differ";
    if (local_->lock != details().lock) return "the retention or the legal hold differs";
    return {};
  }

  Task<Result<void>> copy_present(bool is_contended) {
    PREDA_ASSERT(task_.action == Action::sync && present_ && present_->version.key == name_.key);
    PREDA_CO_CHECK(copy::from_source(copy::check_importable(present_->version)));
    VersionTask copy = task_;
    copy.version = present_->version;
    copy.position = present_->position;
    copy.sync->last_ms = appearance_ms();
    copy.sync->expected =
        needs_repair() ? Action::verify : Action::copy;  // see repair_precondition()
    copy::OpenedVersion* opened = &present_->opened;
    if (copy.version.is_delete_marker || copy::is_copied_in_parts(copy.version)) {
      std::exchange(opened, nullptr)->body.reset();
      slot_.release();
    }
    if (renamed_) {
      const Result<void> reused = co_await copy_renamed(scope_, copy, details(), *renamed_);
      if (reused) co_return reused;
    }
    if (is_contended && copy::is_copied_in_parts(copy.version))
      co_return co_await copy::stream_in_parts(scope_, copy);
    PREDA_CO_CHECK(co_await copy::copy_version(scope_, copy, opened));
    co_return Result<void>{};
  }

  Task<Result<void>> follow_attributes() {
    meta::MetaService& metadata = scope_.local().meta;
    meta::pb::FollowAttributes command;
    command.set_bucket(name_.bucket);
    command.set_key(name_.key);
    command.set_version_id(name_.version_id);
    const copy::SyncRequest& sync = *task_.sync;
    meta::pb::AttributeState& state = *command.mutable_state();
    state.set_from_ms(sync.last_row_ms != 0 ? sync.last_row_ms
                                            : std::max(sync.after_ms + 1, now_ms()));
    state.set_tagging(tagging_in(details().headers));
    *state.mutable_lock() = meta::to_message(details().lock);
    if (is_transitioned()) command.set_storage_class(storage_class_of(details().headers));
    co_return co_await metadata.submit(std::move(command), scope_.write_deadline());
  }

  // A version that has replaced the expected one gets its own time, so a rewind can exclude it.
  std::int64_t appearance_ms() const {
    const copy::SyncRequest& sync = *task_.sync;
    if (local_data_ == LocalData::damaged) return local_->appeared_ms;
    // The old copy may be intact, so other data must not take its place in a rewind.
    if (local_data_ == LocalData::unreachable) return std::max(sync.after_ms + 1, now_ms());
    const SourceVersion& version = present_->version;
    if (is_expected() && sync.last_ms != 0) return sync.last_ms;
    // A new ACL, a rename or a restore of the source does not advance LastModified.
    if (sync.last_ms == 0 && local_ && local_->last_modified_ms >= version.last_modified_ms)
      return std::max(sync.after_ms + 1, now_ms());
    return std::max({sync.after_ms + 1, sync.last_ms, sync.last_row_ms,
                     std::min(version.last_modified_ms, now_ms())});
  }

  // The local version ends when the present one appears, but another may have replaced it earlier.
  bool is_replaced_late() const {
    return local_ && !content_difference().empty() && appearance_ms() > task_.sync->first_ms;
  }

  // None if a later row of the feed will tell the time, or a delete marker replaces the version.
  std::optional<std::int64_t> removal_ms() const {
    const copy::SyncRequest& sync = *task_.sync;
    const bool was_overwritten = name_.version_id == kNullVersionId && !local_->is_delete_marker &&
                                 local_->appeared_ms < sync.first_ms &&
                                 !is_listed_as(*local_, task_.version);
    EndReport report = sync.removed_ms == 0 ? EndReport::unlisted : EndReport::removed;
    if (!sync.removed_ms) report = EndReport::none;
    switch (decide_removal(at_source(), was_overwritten ? EndReport::overwritten : report)) {
      case Removal::at_overwrite: return sync.first_ms;
      case Removal::at_reported_time: return sync.removed_ms;
      case Removal::now: return std::max(sync.after_ms + 1, now_ms());
      case Removal::none: break;
    }
    return std::nullopt;
  }

  Task<Result<void>> remove_local() {
    if (is_first_copy()) {
      PREDA_CO_CHECK(co_await find_local());
    }
    const std::optional<std::int64_t> time_ms = local_ ? removal_ms() : std::nullopt;
    if (!time_ms) co_return Result<void>{};
    co_return co_await retain_local(*time_ms);
  }

  Task<Result<void>> retain_local(std::int64_t removed_ms) {
    PREDA_ASSERT(task_.action == Action::sync && local_ && at_source() != AtSource::present);
    std::vector<meta::VersionToDelete> entries(1);
    entries.front() = {.key = name_.key, .version_id = name_.version_id, .removed_ms = removed_ms};
    PREDA_CO_TRY(const auto results,
                 co_await scope_.local().meta.delete_versions(name_.bucket, std::move(entries),
                                                              scope_.write_deadline()));
    if (results.front().error) co_return *results.front().error;
    local_.reset();
    co_return Result<void>{};
  }

  TaskResult finding(copy::Outcome kind, std::string detail) const {
    std::string state = detail;
    if (local_) state += fmt::format("/{}/{}", local_->last_modified_ms, local_->headers);
    if (present_)
      state +=
          fmt::format("/{}/{}/{}/{}", present_->version.last_modified_ms, present_->version.etag,
                      details().headers, details().lock.retention.until_ms);
    return {kind, std::move(detail), copy::fingerprint_of(state)};
  }

  std::int64_t now_ms() const {
    return scope_.local().env.clock.wall_now().time_since_epoch().count();
  }

  OrderScope& scope_;
  const VersionTask& task_;
  const object::ObjectName name_;
  SemaphoreHold slot_;
  std::optional<ObjectRecord> local_;
  LocalData local_data_ = LocalData::trusted;
  std::optional<copy::PresentVersion> present_;
  std::unique_ptr<object::ObjectReader> renamed_;
};

Task<Result<TaskResult>> sync_version(OrderScope& scope, const VersionTask& task) {
  for (int attempt = 0; attempt < kSyncAttemptsMax; ++attempt) {
    VersionPair pair{scope, task};
    Result<TaskResult> result = co_await pair.sync(attempt > 0);
    if (result) co_return result;
    PREDA_CO_CHECK(co_await scope.wait_while_held());
    const std::optional<Error> cause = copy::as_source_error(result.error());
    if (cause && cause->code == ErrorCode::Unsupported) co_return co_await pair.skip(cause->detail);
    PREDA_CO_TRY(const bool is_lost, co_await pair.is_lost_on_both_sides(result.error()));
    if (is_lost) co_return co_await pair.skip_damaged();
    if (!copy::is_replaced_at_source(result.error())) co_return result;
  }
  co_return TaskResult{copy::Outcome::failed,
                       "the source replaces the object faster than it can be copied. Enable "
                       "versioning there, or raise the standby's limits"};
}

Task<Result<TaskResult>> verify_version(OrderScope& scope, const VersionTask& task) {
  VersionPair pair{scope, task};
  co_return co_await pair.verify();
}

}  // namespace

copy::TaskFunction select_task(const VersionTask& task) {
  if (task.action == Action::verify) return verify_version;
  const bool is_sync =
      task.action == Action::sync && task.sync && task.sync->expected != Action::unknown;
  return is_sync ? sync_version : nullptr;
}

}  // namespace predastore::standby
