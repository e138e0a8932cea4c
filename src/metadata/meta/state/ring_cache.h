#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <mutex>

#include "meta/repair_feed.h"
#include "meta/state/bucket_cache.h"
#include "ring/ring.h"

namespace predastore::meta {

// Rings of the epochs that layouts name, made once each: an epoch never changes. Any thread.
class RingCache {
 public:
  // None when there is no such epoch; a ring that this build cannot make fails the view.
  std::shared_ptr<const ring::Ring> find(StateView& view, RingEpoch epoch);
  void clear() {
    const std::lock_guard lock(mutex_);
    rings_.clear();
  }

 private:
  std::mutex mutex_;
  std::map<RingEpoch, std::shared_ptr<const ring::Ring>> rings_;
};

// What is kept in memory of one state, beside its store.
struct StateCache {
  RingCache rings;
  BucketCache buckets;
  RepairFeed repair_feed;
  std::atomic<bool> is_inline_budget_used = false;  // differs between replicas: not for apply
};

}  // namespace predastore::meta
