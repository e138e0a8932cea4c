#include "lifecycle/rules_cache.h"

#include <utility>
#include <vector>

namespace predastore::lifecycle {
namespace {

constexpr std::size_t kCacheMaxBytes = std::size_t{16} << 20;

}  // namespace

Task<Result<StoredRules>> fetch_rules(meta::BucketService& buckets, std::string bucket,
                                      Instant deadline) {
  std::vector<std::string> names{meta::kLifecycleDocument};
  PREDA_CO_TRY(
      const meta::BucketWithDocuments found,
      co_await buckets.get_bucket_documents(std::move(bucket), std::move(names), deadline));
  StoredRules rules{found.bucket.incarnation, found.bucket.lifecycle.generation};
  if (found.documents.empty()) co_return rules;
  const std::string& document = found.documents.begin()->second;
  PREDA_CO_TRY(Configuration configuration, decode(document));
  rules.configuration = std::make_shared<const Configuration>(std::move(configuration));
  rules.size_bytes = document.size();
  co_return rules;
}

Task<Result<StoredRules>> RulesCache::rules_of(std::string bucket, Incarnation incarnation,
                                               std::uint64_t generation, Instant deadline) {
  if (const auto found = entries_.find(bucket); found != entries_.end()) {
    const StoredRules& cached = found->second;
    if (cached.incarnation == incarnation && cached.generation >= generation) co_return cached;
  }
  PREDA_CO_TRY(StoredRules rules, co_await fetch_rules(buckets_, bucket, deadline));
  if (size_bytes_ + rules.size_bytes > kCacheMaxBytes) {
    entries_.clear();
    size_bytes_ = 0;
  }
  StoredRules& entry = entries_[bucket];
  size_bytes_ = size_bytes_ + rules.size_bytes - entry.size_bytes;
  entry = rules;
  if (!rules.configuration) entries_.erase(bucket);
  co_return rules;
}

}  // namespace predastore::lifecycle
