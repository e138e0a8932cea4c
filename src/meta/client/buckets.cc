#include <algorithm>
#include <iterator>
#include <limits>
#include <utility>

#include "meta/service/answers.h"
#include "meta/service/replicated_buckets.h"

namespace predastore::meta {
namespace {

constexpr std::size_t kBucketsAtOnce = 1000;

Error no_documents() {
  return make_error(ErrorCode::Unsupported, "settings of buckets need feature level 2");
}

}  // namespace

Task<Result<BucketRecord>> ReplicatedBuckets::create_bucket(BucketRecord bucket,
                                                            WriteDeadline deadline) {
  BucketDocuments none;
  co_return co_await create_bucket_with(std::move(bucket), std::move(none), std::move(deadline));
}

Task<Result<BucketRecord>> ReplicatedBuckets::create_bucket_with(BucketRecord bucket,
                                                                 BucketDocuments documents,
                                                                 WriteDeadline deadline) {
  if (!documents.empty()) {
    PREDA_CO_TRY(const bool is_known, co_await has_reached(feature::kBucketDocuments, deadline.at));
    if (!is_known) co_return no_documents();
  }
  while (bucket.incarnation.value() == 0) bucket.incarnation = Incarnation{env_.random.next_u64()};
  contexts_.forget(bucket.name);
  pb::Command command;
  *command.mutable_create_bucket()->mutable_bucket() = to_message(bucket);
  for (auto& [name, value] : documents) {
    pb::Pair* document = command.mutable_create_bucket()->add_documents();
    document->set_key(std::move(name));
    document->set_value(std::move(value));
  }
  PREDA_CO_TRY(const pb::Answer answer, co_await proposer_.propose(std::move(command), deadline));
  co_return from_message(answer.bucket());
}

Task<Result<void>> ReplicatedBuckets::delete_bucket(std::string bucket, WriteDeadline deadline) {
  contexts_.forget(bucket);
  pb::Command command;
  command.mutable_delete_bucket()->set_bucket(bucket);
  co_return co_await proposer_.execute(std::move(command), deadline);
}

Task<Result<BucketRecord>> ReplicatedBuckets::get_bucket(std::string bucket, Instant deadline) {
  pb::Query query;
  query.mutable_get_bucket()->set_bucket(bucket);
  PREDA_CO_TRY(const pb::QueryAnswer answer, co_await queries_.query(std::move(query), deadline));
  if (answer.buckets().buckets_size() != 1) co_return broken_answer();
  co_return from_message(answer.buckets().buckets(0));
}

Task<Result<std::vector<BucketRecord>>> ReplicatedBuckets::list_buckets(Instant deadline) {
  BucketQuery all;
  all.max_entries = std::numeric_limits<std::uint32_t>::max() - 1;
  PREDA_CO_TRY(BucketPage page, co_await bucket_page(std::move(all), deadline));
  co_return std::move(page.buckets);
}

// In steps that hold up nobody else on the loop, up to one more than is wanted, which tells whether
// there is more.
Task<Result<BucketPage>> ReplicatedBuckets::bucket_page(BucketQuery wanted, Instant deadline) {
  BucketPage page;
  for (bool is_last = false; !is_last && page.buckets.size() <= wanted.max_entries;) {
    const std::size_t step =
        std::min<std::size_t>(kBucketsAtOnce, wanted.max_entries + 1 - page.buckets.size());
    pb::Query query;
    pb::ListBuckets* message = query.mutable_list_buckets();
    message->set_prefix(wanted.prefix);
    message->set_region(wanted.region);
    message->set_after(wanted.after);
    message->set_max_entries(static_cast<std::uint32_t>(step));
    PREDA_CO_TRY(const pb::QueryAnswer answer, co_await queries_.query(std::move(query), deadline));
    PREDA_CO_TRY(std::vector<BucketRecord> found, records_of(answer.buckets().buckets()));
    is_last = found.size() != step;
    // A node of an earlier build answers with all there are.
    std::erase_if(found, [&wanted](const BucketRecord& bucket) {
      return bucket.name <= wanted.after || !bucket.name.starts_with(wanted.prefix) ||
             (!wanted.region.empty() && bucket.region != wanted.region);
    });
    if (found.empty()) break;
    wanted.after = found.back().name;
    std::ranges::move(found, std::back_inserter(page.buckets));
  }
  page.is_truncated = page.buckets.size() > wanted.max_entries;
  if (page.is_truncated) page.buckets.resize(wanted.max_entries);
  co_return page;
}

Task<Result<BucketRecord>> ReplicatedBuckets::set_bucket_options(BucketOptions options,
                                                                 Instant deadline) {
  if (options.quota_bytes) {
    PREDA_CO_TRY(const bool is_known, co_await has_reached(feature::kBucketUsage, deadline));
    if (!is_known)
      co_return make_error(ErrorCode::Unsupported, "quotas of buckets need feature level 3");
  }
  contexts_.forget(options.bucket);
  pb::Command command;
  pb::SetBucketOptions* message = command.mutable_set_bucket_options();
  message->set_bucket(options.bucket);
  message->set_has_compression(options.compression.has_value());
  if (options.compression)
    message->set_compression(static_cast<std::uint32_t>(*options.compression));
  message->set_has_rs(options.rs.has_value());
  if (options.rs) {
    message->set_data_shards(options.rs->data_shards);
    message->set_parity_shards(options.rs->parity_shards);
  }
  message->set_has_quota(options.quota_bytes.has_value());
  message->set_quota_bytes(options.quota_bytes.value_or(0));
  PREDA_CO_TRY(const pb::Answer answer, co_await proposer_.propose(std::move(command), deadline));
  co_return from_message(answer.bucket());
}

// Replicas of earlier feature levels stop at a command that they do not know.
Task<Result<bool>> ReplicatedBuckets::has_reached(FeatureLevel level, Instant deadline) {
  if (level_ >= level) co_return true;
  pb::Query query;
  query.mutable_cluster_state();
  PREDA_CO_TRY(const pb::QueryAnswer answer, co_await queries_.query(std::move(query), deadline));
  level_ = feature_level_from(answer.cluster_state().feature_level());
  co_return level_ >= level;
}

Task<Result<std::vector<BucketUse>>> ReplicatedBuckets::bucket_uses(std::uint32_t largest,
                                                                    Instant deadline) {
  std::vector<BucketUse> uses;
  PREDA_CO_TRY(const bool is_known, co_await has_reached(feature::kBucketUsage, deadline));
  if (!is_known) co_return uses;
  pb::Query query;
  query.mutable_bucket_uses()->set_largest(largest);
  PREDA_CO_TRY(const pb::QueryAnswer answer, co_await queries_.query(std::move(query), deadline));
  for (const pb::NamedUse& named : answer.bucket_uses().uses()) {
    const pb::BucketUse& use = named.use();
    uses.push_back({named.bucket(), use.objects(), use.object_bytes(), use.part_bytes(),
                    use.is_counting(), named.quota_bytes()});
  }
  co_return uses;
}

Task<Result<BucketDocument>> ReplicatedBuckets::get_bucket_document(std::string bucket,
                                                                    std::string name,
                                                                    Instant deadline) {
  PREDA_CO_TRY(const bool is_known, co_await has_reached(feature::kBucketDocuments, deadline));
  BucketDocument document;
  if (!is_known) {
    PREDA_CO_TRY(const BucketRecord record, co_await get_bucket(std::move(bucket), deadline));
    document.incarnation = record.incarnation;
    co_return document;
  }
  pb::Query query;
  query.mutable_bucket_document()->set_bucket(std::move(bucket));
  query.mutable_bucket_document()->set_name(std::move(name));
  PREDA_CO_TRY(pb::QueryAnswer answer, co_await queries_.query(std::move(query), deadline));
  pb::BucketDocument& found = *answer.mutable_bucket_document();
  document.incarnation = Incarnation{found.incarnation()};
  document.changes = found.changes();
  if (found.is_set()) document.value = std::move(*found.mutable_value());
  co_return document;
}

Task<Result<void>> ReplicatedBuckets::set_bucket_document(BucketDocumentChange change,
                                                          WriteDeadline deadline) {
  PREDA_CO_TRY(const bool is_known, co_await has_reached(feature::kBucketDocuments, deadline.at));
  if (!is_known) co_return no_documents();
  pb::Command command;
  pb::SetBucketDocument* message = command.mutable_set_bucket_document();
  message->set_bucket(std::move(change.bucket));
  message->set_name(std::move(change.name));
  message->set_has_value(change.value.has_value());
  if (change.value) message->set_value(*std::move(change.value));
  message->set_has_expected(change.expected_changes.has_value());
  message->set_expected(change.expected_changes.value_or(0));
  co_return co_await proposer_.execute(std::move(command), std::move(deadline));
}

}  // namespace predastore::meta
