#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "access/bucket/bucket_access.h"
#include "s3wire/settings/website.h"

namespace predastore::s3 {

// One loop's parsed website configurations. An entry is valid until the bucket's documents change,
// so it is as fresh as the bucket's policy.
class WebsiteCache {
 public:
  using WebsitePtr = std::shared_ptr<const Website>;

  explicit WebsiteCache(meta::BucketService& buckets) : buckets_(buckets) {}

  // Null if the bucket has no website configuration.
  Task<S3Result<WebsitePtr>> find(access::BucketAccessPtr bucket, Instant deadline);

 private:
  struct Entry {
    Incarnation incarnation{};
    std::uint64_t changes = 0;
    WebsitePtr site{};
  };

  meta::BucketService& buckets_;
  std::map<std::string, Entry> entries_;
  std::size_t loaded_bytes_ = 0;  // since the cache was last empty
};

}  // namespace predastore::s3
