#include "access/bucket/bucket_cache.h"

#include <utility>

namespace predastore::access {
namespace {

// Between these ages one request renews an entry while the others still use it.
constexpr Duration kBucketRenewalAge = 500ms;
constexpr Duration kBucketAgeMax = 900ms;
constexpr std::size_t kBucketCacheBytes = std::size_t{8} << 20;

}  // namespace

BucketCache::BucketCache(Clock& clock, meta::BucketService& buckets,
                         std::shared_ptr<Changes> changes)
    : clock_(clock), buckets_(buckets), changes_(std::move(changes)) {}

std::optional<BucketAccessPtr> BucketCache::get(const std::string& name) {
  const auto found = by_name_.find(name);
  if (found == by_name_.end()) return std::nullopt;
  Entry& entry = *found->second;
  const Duration age = clock_.now() - entry.read_at;
  if (age >= kBucketAgeMax || entry.local_changes != counter_of(name)) return std::nullopt;
  if (entry.bucket && entry.bucket->is_standby && entry.read_at <= standby_invalid_until_)
    return std::nullopt;
  if (age >= kBucketRenewalAge && !std::exchange(entry.is_renewing, true)) return std::nullopt;
  return entry.bucket;
}

Task<Result<BucketAccessPtr>> BucketCache::load(std::string name, Instant deadline) {
  // Time and counter are taken first, so that a change during the read invalidates its result.
  Entry entry{name, last_known(name), clock_.now(), counter_of(name)};
  const auto loaded = co_await load_bucket_access(buckets_, name, deadline, entry.bucket);
  if (!loaded && loaded.error().code != ErrorCode::NotFound) co_return loaded.error();
  entry.bucket = loaded ? *loaded : nullptr;
  insert(entry);
  co_return entry.bucket;
}

BucketAccessPtr BucketCache::last_known(const std::string& name) const {
  const auto found = by_name_.find(name);
  return found == by_name_.end() ? nullptr : found->second->bucket;
}

// An estimate.
std::size_t BucketCache::Entry::size_bytes() const {
  constexpr std::size_t kFixedBytes = 512;
  constexpr std::size_t kCompiledBytesPerByte = 8;
  if (bucket == nullptr) return kFixedBytes;
  return kFixedBytes + kCompiledBytesPerByte * bucket->policy_text.size() +
         (bucket->acl ? bucket->acl->grants.size() * sizeof(Acl::Grant) : 0);
}

std::atomic<std::uint64_t>& BucketCache::counter_of(const std::string& name) {
  return (*changes_)[std::hash<std::string>{}(name) % changes_->size()];
}

void BucketCache::insert(Entry entry) {
  if (const auto found = by_name_.find(entry.name); found != by_name_.end()) {
    if (found->second->read_at > entry.read_at) return;
    erase(found->second);
  }
  size_bytes_ += entry.size_bytes();
  const auto inserted = entries_.insert(entries_.end(), std::move(entry));
  by_name_.emplace(inserted->name, inserted);
  while (size_bytes_ > kBucketCacheBytes) erase(entries_.begin());
}

void BucketCache::erase(Entries::iterator entry) {
  size_bytes_ -= entry->size_bytes();
  by_name_.erase(entry->name);
  entries_.erase(entry);
}

}  // namespace predastore::access
