#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <unordered_map>

#include "admin/metrics.h"
#include "s3/gateway.h"

namespace predastore::node {

// Requests and bytes by bucket. Only an authorized request to an existing bucket creates series, so
// invented names cannot use them up. Not thread-safe.
class BucketTraffic {
 public:
  static constexpr std::size_t kBucketsMax = 500;  // further buckets are counted as `_other`
  static constexpr Duration kIdleAfter = std::chrono::hours{1};

  void count(const s3::RequestReport& report);
  // At the limit, forgets idle and deleted buckets. Call it periodically.
  void expire(Instant now);
  void describe(admin::MetricsPage& page) const;

 private:
  struct Counts {
    std::array<std::uint64_t, 3> requests{};  // successes, client errors, server errors
    std::uint64_t received_bytes = 0;
    std::uint64_t sent_bytes = 0;
    bool is_used = false;  // since the last expire(), so that a request reads no clock
    Instant used_at{};
  };
  struct NameHash : std::hash<std::string_view> {
    using is_transparent = void;
  };

  std::unordered_map<std::string, Counts, NameHash, std::equal_to<>> buckets_;
  Counts others_;
};

}  // namespace predastore::node
