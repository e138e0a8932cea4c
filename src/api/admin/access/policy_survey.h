#pragma once

#include <map>
#include <string>
#include <vector>

#include "access/identity/access_cache.h"
#include "meta/bucket_service.h"

namespace predastore::admin {

// Finds the stored policies with a Deny that can never match, for `status`. They come from earlier
// releases or imports, or are bucket policies that name a deleted account. Used on one loop.
class PolicySurvey {
 public:
  PolicySurvey(const Environment& env, meta::BucketService& buckets,
               access::AccessCache& identities)
      : executor_(env.executor), clock_(env.clock), buckets_(buckets), identities_(identities) {}

  // One sentence for each policy. A scan of many buckets continues over several calls, and is
  // repeated after a minute. The reported buckets are read again each time.
  Task<Result<std::vector<std::string>>> fetch_warnings(Instant deadline);
  // The buckets that the first scan has not read yet.
  std::size_t unchecked_count() const { return has_scanned_all_ ? 0 : unscanned_.size(); }

 private:
  Task<Result<void>> scan_buckets(access::AccessStatePtr state, Instant deadline);
  Task<Result<void>> check_bucket(std::string name, access::AccessStatePtr state, Instant deadline);

  Executor executor_;
  Clock& clock_;
  meta::BucketService& buckets_;
  access::AccessCache& identities_;
  std::map<std::string, std::string> problems_;  // by bucket
  std::vector<std::string> unscanned_;
  Instant next_scan_at_{};
  bool has_scanned_all_ = false;
};

}  // namespace predastore::admin
