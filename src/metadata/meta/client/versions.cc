#include <algorithm>
#include <utility>

#include "base/reason.h"
#include "meta/bucket_service.h"
#include "meta/client/requests.h"
#include "meta/client/version_ids.h"
#include "meta/client/write_contexts.h"
#include "meta/object_service.h"
#include "meta/service/answers.h"
#include "meta/state/position.h"

namespace predastore::meta {
namespace {

pb::DeleteVersions delete_command(const std::string& bucket,
                                  const std::vector<VersionToDelete>& entries, std::size_t first) {
  pb::DeleteVersions request;
  request.set_bucket(bucket);
  for (std::size_t i = first; i < entries.size() && i - first < kDeleteEntriesMax; ++i) {
    pb::VersionToDelete* added = request.add_entries();
    added->set_key(entries[i].key);
    added->set_version_id(entries[i].version_id);
    if (entries[i].precondition.if_match)
      *added->mutable_precondition() = to_message(entries[i].precondition);
    added->set_bypasses_governance(entries[i].bypasses_governance);
    added->set_removed_ms(entries[i].removed_ms);
  }
  return request;
}

DeleteResult delete_result_from(const pb::DeleteResult& message) {
  DeleteResult result{{}, message.version_id(), message.is_delete_marker()};
  if (auto checked = check_code(message); !checked) result.error = std::move(checked).error();
  return result;
}

// Below feature::kVersioning, every object is a null version.
Task<Result<std::vector<DeleteResult>>> delete_null_versions(ObjectService* objects,
                                                             std::string bucket,
                                                             std::vector<VersionToDelete> entries,
                                                             WriteDeadline deadline) {
  std::vector<DeleteResult> results(entries.size());
  std::vector<std::string> unconditional;
  for (std::size_t i = 0; i < entries.size(); ++i) {
    const VersionToDelete& entry = entries[i];
    results[i].version_id = entry.version_id;
    if (!entry.version_id.empty() && entry.version_id != kNullVersionId) {
      if (!position::from_id(entry.version_id))
        results[i].error = make_error(Reason::malformed_version_id);
    } else if (entry.precondition.if_match) {
      std::vector<std::string> keys{entry.key};
      auto deleted =
          co_await objects->delete_objects(bucket, std::move(keys), entry.precondition, deadline);
      if (!deleted) results[i].error = std::move(deleted).error();
    } else {
      unconditional.push_back(entry.key);
    }
  }
  if (unconditional.empty()) co_return results;
  Precondition none;
  PREDA_CO_CHECK(co_await objects->delete_objects(std::move(bucket), std::move(unconditional),
                                                  std::move(none), std::move(deadline)));
  co_return results;
}

Task<Result<VersionPage>> list_null_versions(ObjectService* objects, VersionQuery wanted,
                                             Instant deadline) {
  ListQuery list{wanted.bucket, wanted.prefix, wanted.delimiter, wanted.key_marker,
                 wanted.is_single_key ? 1 : wanted.max_entries};
  PREDA_CO_TRY(ListPage found, co_await objects->list_objects(std::move(list), deadline));
  VersionPage page;
  for (ListedObject& object : found.objects) {
    if (!wanted.is_single_key || object.key == wanted.prefix)
      page.versions.push_back({std::move(object.key), std::move(object.record), true});
  }
  page.common_prefixes = std::move(found.common_prefixes);
  page.is_truncated = found.is_truncated && !wanted.is_single_key;
  if (!page.is_truncated) co_return page;
  page.next_key_marker = std::move(found.next_start_after);
  if (!page.versions.empty() && page.versions.back().key == page.next_key_marker)
    page.next_version_id_marker = kNullVersionId;
  co_return page;
}

}  // namespace

Task<Result<std::string>> version_id_to_send(Client* client, std::string version_id,
                                             Instant deadline) {
  if (version_id.empty()) co_return version_id;
  PREDA_CO_TRY(const bool is_supported,
               co_await client->has_reached(feature::kVersioning, deadline));
  if (is_supported) co_return version_id;
  if (version_id == kNullVersionId) co_return std::string{};
  if (position::from_id(version_id)) co_return make_error(Reason::no_version);
  co_return make_error(Reason::malformed_version_id);
}

// Apply may execute only the first entries. Each further command gets as much time as the first.
Task<Result<std::vector<DeleteResult>>> ObjectService::delete_versions(
    std::string bucket, std::vector<VersionToDelete> entries, WriteDeadline deadline) {
  PREDA_CO_TRY(const bool is_supported, co_await has_reached(feature::kVersioning, deadline.at));
  if (!is_supported) {
    co_return co_await delete_null_versions(this, std::move(bucket), std::move(entries),
                                            std::move(deadline));
  }
  const Duration timeout = std::min<Duration>(deadline.at - env_.clock.now(), 1h);  // may be kNever
  std::vector<DeleteResult> results;
  while (results.size() < entries.size()) {
    pb::DeleteVersions request = delete_command(bucket, entries, results.size());
    auto response = co_await submit(std::move(request), deadline);
    if (!response && results.empty()) co_return std::move(response).error();
    if (!response) {
      results.resize(entries.size(), DeleteResult{response.error(), {}, false});
      break;
    }
    if (response->results().empty()) co_return broken_answer();
    for (const pb::DeleteResult& result : response->results())
      results.push_back(delete_result_from(result));
    deadline.at = env_.clock.now() + timeout;
  }
  co_return results;
}

Task<Result<VersionPage>> ObjectService::list_versions(VersionQuery wanted, Instant deadline) {
  PREDA_CO_TRY(const bool is_supported, co_await has_reached(feature::kVersioning, deadline));
  if (!is_supported) co_return co_await list_null_versions(this, std::move(wanted), deadline);
  pb::ListVersions request;
  request.set_bucket(std::move(wanted.bucket));
  request.set_prefix(std::move(wanted.prefix));
  request.set_delimiter(std::move(wanted.delimiter));
  request.set_key_marker(std::move(wanted.key_marker));
  request.set_version_id_marker(std::move(wanted.version_id_marker));
  request.set_max_entries(wanted.max_entries);
  request.set_is_single_key(wanted.is_single_key);
  request.set_includes_retained(wanted.includes_retained);
  PREDA_CO_TRY(const auto found, co_await fetch(std::move(request), deadline));
  VersionPage page;
  page.versions.reserve(static_cast<std::size_t>(found.versions_size()));
  for (const pb::ListedVersion& version : found.versions()) {
    PREDA_CO_TRY(ObjectRecord record, from_message(version.object()));
    page.versions.push_back({version.key(), std::move(record), version.is_latest()});
  }
  page.common_prefixes = strings_of(found.common_prefixes());
  page.is_truncated = found.is_truncated();
  page.next_key_marker = found.next_key_marker();
  page.next_version_id_marker = found.next_version_id_marker();
  co_return page;
}

Task<Result<void>> ObjectService::set_object_lock(ObjectLockChange change, WriteDeadline deadline) {
  pb::SetObjectLock request;
  request.set_bucket(std::move(change.bucket));
  request.set_key(std::move(change.key));
  request.set_version_id(std::move(change.version_id));
  *request.mutable_lock() = to_message(ObjectLock{change.retention.value_or(Retention{}),
                                                  change.legal_hold.value_or(LegalHold::unset)});
  request.set_sets_retention(change.retention.has_value());
  request.set_sets_legal_hold(change.legal_hold.has_value());
  request.set_bypasses_governance(change.bypasses_governance);
  return submit(std::move(request), std::move(deadline));
}

Task<Result<BucketRecord>> BucketService::set_versioning(std::string bucket, Versioning versioning,
                                                         WriteDeadline deadline) {
  pb::SetVersioning request;
  request.set_bucket(bucket);
  request.set_versioning(static_cast<std::uint32_t>(versioning));
  request.set_history(env_.random.next_u64() | 1U);
  auto changed = co_await decoded(submit(std::move(request), std::move(deadline)));
  contexts_->forget(bucket);
  co_return changed;
}

Task<Result<BucketRecord>> BucketService::set_bucket_lock(std::string bucket,
                                                          DefaultRetention retention,
                                                          WriteDeadline deadline) {
  pb::SetBucketLock request;
  request.set_bucket(bucket);
  *request.mutable_default_retention() = to_message(retention);
  auto changed = co_await decoded(submit(std::move(request), std::move(deadline)));
  contexts_->forget(bucket);
  co_return changed;
}

}  // namespace predastore::meta
