#include <utility>

#include "base/reason.h"
#include "copy/versions/version_tasks.h"

namespace predastore::importer {
namespace {

Task<Result<void>> delete_local_version(OrderScope& scope, const SourceVersion& version) {
  std::vector<meta::VersionToDelete> entries(1);
  entries.front() = {version.key, version.version_id, {}, true};
  PREDA_CO_TRY(const auto results,
               co_await scope.local().meta.delete_versions(
                   scope.context().bucket, std::move(entries), scope.write_deadline()));
  if (results.front().error) co_return *results.front().error;
  co_return Result<void>{};
}

bool is_protected(const Result<void>& deleted) {
  return reason_of(deleted) == Reason::protected_by_lock;
}

}  // namespace

Task<Result<TaskResult>> mark_version(OrderScope& scope, const VersionTask& task) {
  PREDA_CO_TRY(const SemaphoreHold slot, co_await scope.admit(0));
  PREDA_CO_TRY(const bool is_deleted,
               from_source(co_await confirm_deleted(&scope.source(), scope.context().source_bucket,
                                                    task.version)));
  co_return TaskResult{is_deleted ? kDone : kKept};
}

Task<Result<TaskResult>> remove_version(OrderScope& scope, const VersionTask& task) {
  const SourceVersion& version = task.version;
  PREDA_CO_TRY(const SemaphoreHold slot, co_await scope.admit(0));
  PREDA_CO_TRY(const bool is_deleted,
               from_source(co_await confirm_deleted(&scope.source(), scope.context().source_bucket,
                                                    version)));
  if (!is_deleted) co_return TaskResult{kKept};
  Result<void> deleted = co_await delete_local_version(scope, version);
  if (is_protected(deleted)) {
    // The source has deleted the version, so its legal hold was released there.
    meta::ObjectLockChange change{scope.context().bucket, version.key, version.version_id};
    change.legal_hold = LegalHold::off;
    PREDA_CO_CHECK(
        co_await scope.local().meta.set_object_lock(std::move(change), scope.write_deadline()));
    deleted = co_await delete_local_version(scope, version);
  }
  if (is_protected(deleted))
    co_return TaskResult{kFailed,
                         "the source has deleted this version, but its compliance retention has "
                         "not ended"};
  PREDA_CO_CHECK(deleted);
  co_return TaskResult{kDone};
}

}  // namespace predastore::importer
