#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "lifecycle/rules.h"
#include "meta/bucket_service.h"

namespace predastore::lifecycle {

struct StoredRules {
  Incarnation incarnation{};
  std::uint64_t generation = 0;
  std::shared_ptr<const Configuration> configuration{};  // null: the bucket has no rules
  std::size_t size_bytes = 0;                            // of the stored form
};
// A linearizable read.
Task<Result<StoredRules>> fetch_rules(meta::BucketService& buckets, std::string bucket,
                                      Instant deadline);

// Decoded rules, by bucket. Used on one loop.
class RulesCache {
 public:
  // `buckets` outlives this.
  explicit RulesCache(meta::BucketService& buckets) : buckets_(buckets) {}

  // The rules of this generation, or those that have replaced them.
  Task<Result<StoredRules>> rules_of(std::string bucket, Incarnation incarnation,
                                     std::uint64_t generation, Instant deadline);

 private:
  meta::BucketService& buckets_;
  std::map<std::string, StoredRules> entries_;
  std::size_t size_bytes_ = 0;
};

}  // namespace predastore::lifecycle
