#include <algorithm>
#include <iterator>
#include <utility>

#include "meta/bucket_service.h"
#include "meta/client/requests.h"
#include "meta/client/write_contexts.h"
#include "meta/service/answers.h"

namespace predastore::meta {
namespace {

constexpr std::size_t kBucketsAtOnce = 1000;

enum class Scope : std::uint8_t { live, stored };

template <class Request>
void add_documents(BucketDocuments documents, Request& request) {
  for (auto& [name, value] : documents) {
    pb::Pair* document = request.add_documents();
    document->set_key(std::move(name));
    document->set_value(std::move(value));
  }
}

Task<Result<BucketRecord>> fetch_bucket(Client* meta, std::string bucket, Scope scope,
                                        Instant deadline) {
  pb::GetBucket request;
  request.set_bucket(bucket);
  request.set_includes_deleted(scope == Scope::stored);
  PREDA_CO_TRY(const auto found, co_await meta->fetch(std::move(request), deadline));
  if (found.buckets_size() != 1) co_return broken_answer();
  co_return from_message(found.buckets(0));
}

Task<Result<std::vector<BucketRecord>>> fetch_buckets(BucketService* meta, Scope scope,
                                                      Instant deadline) {
  BucketQuery all;
  all.max_entries = kAllBuckets;
  all.includes_deleted = scope == Scope::stored;
  PREDA_CO_TRY(BucketPage page, co_await meta->bucket_page(std::move(all), deadline));
  co_return std::move(page.buckets);
}

Task<Result<std::vector<BucketUse>>> fetch_uses(Client* meta, std::uint32_t largest, Scope scope,
                                                Instant deadline) {
  pb::GetBucketUses request;
  request.set_largest(largest);
  request.set_includes_deleted(scope == Scope::stored);
  PREDA_CO_TRY(const auto found, co_await meta->fetch(std::move(request), deadline));
  std::vector<BucketUse> uses;
  for (const pb::NamedUse& named : found.uses()) {
    const pb::BucketUse& use = named.use();
    uses.push_back({named.bucket(), use.objects(), use.object_bytes(), use.part_bytes(),
                    use.is_counting(), named.quota_bytes(), use.noncurrent_versions(),
                    use.noncurrent_bytes(), use.delete_markers(), use.trash_versions(),
                    use.trash_bytes()});
  }
  co_return uses;
}

}  // namespace

Task<Result<BucketRecord>> BucketService::create_bucket(BucketRecord bucket,
                                                        WriteDeadline deadline) {
  BucketDocuments none;
  return create_bucket_with(std::move(bucket), std::move(none), std::move(deadline));
}

Task<Result<BucketRecord>> BucketService::create_bucket_with(BucketRecord bucket,
                                                             BucketDocuments documents,
                                                             WriteDeadline deadline) {
  while (bucket.incarnation.value() == 0) bucket.incarnation = Incarnation{env_.random.next_u64()};
  if (bucket.has_object_lock) bucket.versioning = Versioning::enabled;
  if (bucket.was_versioned()) bucket.history = Incarnation{env_.random.next_u64() | 1U};
  contexts_->forget(bucket.name);
  pb::CreateBucket request;
  *request.mutable_bucket() = to_message(bucket);
  add_documents(std::move(documents), request);
  return decoded(submit(std::move(request), std::move(deadline)));
}

Task<Result<void>> BucketService::delete_bucket(std::string bucket, WriteDeadline deadline) {
  contexts_->forget(bucket);
  pb::DeleteBucket request;
  request.set_bucket(bucket);
  return submit(std::move(request), std::move(deadline));
}

Task<Result<BucketRecord>> BucketService::restore_bucket(RestoredBucket restored,
                                                         WriteDeadline deadline) {
  contexts_->forget(restored.deleted);
  contexts_->forget(restored.name);
  pb::RestoreBucket request;
  request.set_bucket(std::move(restored.deleted));
  request.set_name(std::move(restored.name));
  request.set_expected_changes(restored.expected_changes);
  add_documents(std::move(restored.documents), request);
  if (restored.notification_rules)
    *request.mutable_notification_rules() = *restored.notification_rules;
  if (restored.replication_rules)
    *request.mutable_replication_rules() = *restored.replication_rules;
  return decoded(submit(std::move(request), std::move(deadline)));
}

Task<Result<BucketRecord>> BucketService::get_bucket(std::string bucket, Instant deadline) {
  return fetch_bucket(this, std::move(bucket), Scope::live, deadline);
}

Task<Result<BucketRecord>> BucketService::get_stored_bucket(std::string bucket, Instant deadline) {
  return fetch_bucket(this, std::move(bucket), Scope::stored, deadline);
}

Task<Result<std::vector<BucketRecord>>> BucketService::list_buckets(Instant deadline) {
  return fetch_buckets(this, Scope::live, deadline);
}

Task<Result<std::vector<BucketRecord>>> BucketService::list_stored_buckets(Instant deadline) {
  return fetch_buckets(this, Scope::stored, deadline);
}

// In steps that hold up nobody else on the loop, up to one more than is wanted, which tells whether
// there is more.
Task<Result<BucketPage>> BucketService::bucket_page(BucketQuery wanted, Instant deadline) {
  BucketPage page;
  for (bool is_last = false; !is_last && page.buckets.size() <= wanted.max_entries;) {
    const std::size_t step =
        std::min<std::size_t>(kBucketsAtOnce, wanted.max_entries + 1 - page.buckets.size());
    pb::ListBuckets request;
    request.set_prefix(wanted.prefix);
    request.set_region(wanted.region);
    request.set_after(wanted.after);
    request.set_includes_deleted(wanted.includes_deleted);
    request.set_max_entries(static_cast<std::uint32_t>(step));
    PREDA_CO_TRY(const auto found, co_await fetch(std::move(request), deadline));
    PREDA_CO_TRY(std::vector<BucketRecord> buckets, records_of(found.buckets()));
    is_last = buckets.size() != step;
    if (buckets.empty()) break;
    wanted.after = buckets.back().name;
    std::ranges::move(buckets, std::back_inserter(page.buckets));
  }
  page.is_truncated = page.buckets.size() > wanted.max_entries;
  if (page.is_truncated) page.buckets.resize(wanted.max_entries);
  co_return page;
}

Task<Result<BucketRecord>> BucketService::set_bucket_options(BucketOptions options,
                                                             WriteDeadline deadline) {
  if (options.keep_deleted_ms) {
    PREDA_CO_CHECK(co_await require_level(feature::kTrash, "the trash", deadline.at));
  }
  contexts_->forget(options.bucket);
  pb::SetBucketOptions request;
  request.set_bucket(options.bucket);
  request.set_has_compression(options.compression.has_value());
  if (options.compression)
    request.set_compression(static_cast<std::uint32_t>(*options.compression));
  if (options.pool) request.set_pool(options.pool->name());
  request.set_has_rs(options.rs.has_value());
  if (options.rs) {
    request.set_data_shards(options.rs->data_shards);
    request.set_parity_shards(options.rs->parity_shards);
  }
  request.set_has_quota(options.quota_bytes.has_value());
  request.set_quota_bytes(options.quota_bytes.value_or(0));
  request.set_has_keep_deleted(options.keep_deleted_ms.has_value());
  request.set_keep_deleted_ms(options.keep_deleted_ms.value_or(0));
  co_return co_await decoded(submit(std::move(request), deadline));
}

Task<Result<std::vector<BucketUse>>> BucketService::bucket_uses(std::uint32_t largest,
                                                                Instant deadline) {
  return fetch_uses(this, largest, Scope::live, deadline);
}

Task<Result<std::vector<BucketUse>>> BucketService::stored_bucket_uses(std::uint32_t largest,
                                                                       Instant deadline) {
  return fetch_uses(this, largest, Scope::stored, deadline);
}

Task<Result<BucketDocument>> BucketService::get_bucket_document(std::string bucket,
                                                                std::string name,
                                                                Instant deadline) {
  pb::GetBucketDocument request;
  request.set_bucket(std::move(bucket));
  request.set_name(std::move(name));
  PREDA_CO_TRY(auto found, co_await fetch(std::move(request), deadline));
  BucketDocument document;
  document.incarnation = Incarnation{found.incarnation()};
  document.changes = found.changes();
  if (found.is_set()) document.value = std::move(*found.mutable_value());
  co_return document;
}

Task<Result<BucketWithDocuments>> BucketService::get_bucket_documents(
    std::string bucket, std::vector<std::string> names, Instant deadline) {
  pb::GetBucketDocuments request;
  request.set_bucket(std::move(bucket));
  for (std::string& name : names) request.add_names(std::move(name));
  PREDA_CO_TRY(const auto found, co_await fetch(std::move(request), deadline));
  BucketWithDocuments result;
  PREDA_CO_TRY(result.bucket, from_message(found.bucket()));
  result.changes = found.changes();
  for (const pb::Pair& each : found.documents()) result.documents.emplace(each.key(), each.value());
  co_return result;
}

Task<Result<void>> BucketService::set_bucket_document(BucketDocumentChange change,
                                                      WriteDeadline deadline) {
  pb::SetBucketDocument request;
  request.set_bucket(std::move(change.bucket));
  request.set_name(std::move(change.name));
  request.set_has_value(change.value.has_value());
  if (change.value) request.set_value(*std::move(change.value));
  request.set_has_expected(change.expected_changes.has_value());
  request.set_expected(change.expected_changes.value_or(0));
  return submit(std::move(request), std::move(deadline));
}

}  // namespace predastore::meta
