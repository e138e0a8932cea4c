#include "meta/state/bucket_cache.h"

#include "meta/state/view.h"

namespace predastore::meta {
namespace {

constexpr std::size_t kBucketsMax = 1024;

}  // namespace

std::optional<BucketRecord> BucketCache::find(StateView& view, const std::string& name) {
  std::uint64_t change = 0;
  {
    const std::lock_guard lock(mutex_);
    const auto found = buckets_.find(name);
    if (found != buckets_.end()) return found->second;
    change = change_;
  }
  const auto message = view.get_record<pb::Bucket>(kBuckets, name);
  if (!message) return std::nullopt;
  auto record = view.kept(from_message(*message));
  if (!record) return std::nullopt;
  const std::lock_guard lock(mutex_);
  // What was read while one was being written may be what was there before.
  if (change != change_ || change % 2 != 0) return record;
  if (buckets_.size() >= kBucketsMax) buckets_.clear();
  buckets_.emplace(name, *record);
  return record;
}

void BucketCache::begin_change() {
  const std::lock_guard lock(mutex_);
  buckets_.clear();
  change_ += change_ % 2 == 0 ? 1 : 0;
}

void BucketCache::end_change() {
  const std::lock_guard lock(mutex_);
  change_ += change_ % 2;
}

}  // namespace predastore::meta
