#include "standby/sync/placeholder.h"

#include <algorithm>
#include <utility>

#include "copy/pass/key_plan.h"
#include "copy/versions/version_tasks.h"
#include "meta/state/position.h"

namespace predastore::importer {
namespace {

Task<Result<std::optional<SourceVersion>>> fetch_listed(OrderScope& scope, SourceVersion name) {
  PREDA_CO_TRY(const SemaphoreHold slot, co_await scope.admit(0));
  std::optional<ListMarker> marker = ListMarker{.prefix = name.key};
  while (marker) {
    PREDA_CO_TRY(SourcePage page,
                 from_source(co_await scope.source().list(scope.context().source_bucket, *marker)));
    for (SourceVersion& each : page.versions) {
      if (each.key > name.key) co_return std::optional<SourceVersion>{};
      if (each.key == name.key && each.version_id == name.version_id)
        co_return std::optional{std::move(each)};
    }
    marker = std::move(page.next);
  }
  co_return std::optional<SourceVersion>{};
}

}  // namespace

Task<Result<bool>> store_placeholder(OrderScope& scope, VersionTask task,
                                     std::optional<std::int64_t> marker_ms) {
  const SourceBucket& source = scope.context().source_bucket;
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
    task.position = meta::position::to_id(position_in_id(version).value_or(std::string{}));
  SyncRequest& sync = *task.sync;
  const std::int64_t now_ms = scope.local().env.clock.wall_now().time_since_epoch().count();
  if (sync.last_ms == 0)
    sync.last_ms = std::max(sync.after_ms + 1, std::min(version.last_modified_ms, now_ms));
  PREDA_CO_CHECK(co_await copy_version(scope, task));
  co_return true;
}

}  // namespace predastore::importer
