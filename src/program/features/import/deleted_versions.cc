#include <deque>
#include <map>
#include <utility>

#include "copy/source/source_lease.h"
#include "env/sync.h"
#include "features/import/routes.h"
#include "importer/control/import_control.h"

namespace predastore::features {
namespace {

constexpr std::size_t kDeletedCandidatesMax = 200;  // each costs a request within the lease

struct DeletedCandidate {
  copy::SourceVersion version;
  bool is_deleted = false;
};

Task<Result<void>> confirm_candidate(copy::Source* source, copy::SourceBucket bucket,
                                     DeletedCandidate* candidate) {
  const copy::SourceVersion& version = candidate->version;
  PREDA_CO_TRY(candidate->is_deleted, co_await copy::confirm_deleted(source, bucket, version));
  if (candidate->is_deleted || !bucket.was_versioned || version.is_delete_marker ||
      version.version_id != kNullVersionId)
    co_return Result<void>{};
  // The id may now be that of a delete marker.
  const copy::ListMarker of_key{.prefix = version.key};
  PREDA_CO_TRY(const copy::SourcePage page, co_await source->list(bucket, of_key));
  for (const copy::SourceVersion& each : page.versions) {
    if (each.key == version.key && each.version_id == kNullVersionId)
      candidate->is_deleted = each.is_delete_marker;
  }
  co_return Result<void>{};
}

// The source's listing only saves requests, so it need not cover the local page.
Task<Result<api::ImportDeletesPage>> find_deleted_versions(Environment env, copy::Source* source,
                                                           copy::SourceBucket bucket,
                                                           copy::ListMarker after,
                                                           meta::VersionPage local) {
  PREDA_CO_TRY(const copy::SourcePage listed, co_await source->list(bucket, std::move(after)));
  std::map<std::pair<std::string, std::string>, bool> is_marker;
  for (const copy::SourceVersion& each : listed.versions)
    is_marker.emplace(std::pair{each.key, each.version_id}, each.is_delete_marker);

  api::ImportDeletesPage page;
  if (local.is_truncated)
    page.next = api::ImportDeletesCursor{local.next_key_marker, local.next_version_id_marker};
  std::deque<DeletedCandidate> candidates;
  TaskGroup requests{env.executor, env.clock};
  for (const meta::ListedVersion& each : local.versions) {
    const copy::SourceVersion version{.key = each.key,
                                      .version_id = each.record.version_selector(),
                                      .last_modified_ms = each.record.last_modified_ms,
                                      .size_bytes = each.record.size_bytes,
                                      .is_delete_marker = each.record.is_delete_marker};
    const auto found = is_marker.find({version.key, version.version_id});
    if (found == is_marker.end()) {
      candidates.push_back({version, false});
      requests.spawn(confirm_candidate(source, bucket, &candidates.back()));
    } else if (found->second && !version.is_delete_marker) {
      candidates.push_back({version, true});
    }
    if (candidates.size() < kDeletedCandidatesMax) continue;
    page.next = api::ImportDeletesCursor{version.key, version.version_id};
    break;
  }
  PREDA_CO_CHECK(co_await requests.join());
  for (const auto& [each, is_deleted] : candidates) {
    if (is_deleted)
      page.deleted.push_back({each.key, each.version_id, each.size_bytes, each.is_delete_marker});
  }
  co_return page;
}

}  // namespace

Task<Result<api::ImportDeletesPage>> list_deleted_versions(copy::ControlContext context,
                                                           std::string bucket,
                                                           api::ImportDeletesCursor after) {
  PREDA_CO_TRY(const importer::BucketImport import,
               co_await importer::require_running_import(context, bucket));
  PREDA_CO_TRY(const BucketRecord record,
               co_await context.meta.get_bucket(bucket, context.deadline()));
  meta::VersionQuery query{
      .bucket = bucket, .key_marker = after.key, .version_id_marker = after.version_id};
  PREDA_CO_TRY(meta::VersionPage local,
               co_await context.meta.list_versions(std::move(query), context.deadline()));
  PREDA_CO_TRY(const auto lease, context.sources->acquire(import.spec->source));
  copy::SourceBucket source_bucket{import.spec->source_bucket};
  // The operator may have enabled versioning only here.
  if (record.was_versioned()) {
    const std::string setting = "versioning";
    const auto status = co_await lease->source().fetch_setting(source_bucket.name, setting);
    if (!status) co_return lease->failure(status.error());
    source_bucket.was_versioned = status->value_or("").find("<Status>") != std::string::npos;
  }
  const copy::ListMarker marker{after.key};
  auto page = co_await find_deleted_versions(context.env, &lease->source(), source_bucket, marker,
                                             std::move(local));
  if (!page) co_return lease->failure(std::move(page).error());
  co_return page;
}

}  // namespace predastore::features
