#include "node/gateway/bucket_traffic.h"

namespace predastore::node {

void BucketTraffic::count(const s3::RequestReport& report) {
  if (report.code == "NoSuchBucket") return;
  auto found = buckets_.find(report.bucket);
  if (found == buckets_.end()) {
    if (!report.has_bucket_permit) return;
    if (buckets_.size() < kBucketsMax) found = buckets_.emplace(report.bucket, Counts{}).first;
  }
  Counts& counts = found == buckets_.end() ? others_ : found->second;
  // An error can follow a status of 200, in a copy or a completion that takes long.
  const bool has_failed = report.status >= 500 || (report.status < 300 && !report.code.empty());
  ++counts.requests[has_failed ? 2 : std::size_t{report.status >= 400}];
  counts.received_bytes += report.bytes_in;
  counts.sent_bytes += report.bytes_out;
  counts.is_used |= report.has_bucket_permit;
}

void BucketTraffic::expire(Instant now) {
  for (auto& [name, counts] : buckets_) {
    if (std::exchange(counts.is_used, false)) counts.used_at = now;
  }
  if (buckets_.size() < kBucketsMax) return;
  std::erase_if(buckets_,
                [now](const auto& entry) { return now - entry.second.used_at >= kIdleAfter; });
}

void BucketTraffic::describe(admin::MetricsPage& page) const {
  const auto add = [&page](const std::string& bucket, const Counts& counts) {
    std::size_t index = 0;
    for (const char* result : {"ok", "client_error", "server_error"})
      page.counter("predastore_bucket_requests_total",
                   "S3 requests to each of up to 500 buckets. Further buckets count as _other.",
                   counts.requests[index++], {{"bucket", bucket}, {"result", result}});
    page.counter("predastore_bucket_received_bytes_total",
                 "Bytes received in S3 request bodies, by bucket.", counts.received_bytes,
                 {{"bucket", bucket}});
    page.counter("predastore_bucket_sent_bytes_total",
                 "Bytes sent in S3 response bodies, by bucket.", counts.sent_bytes,
                 {{"bucket", bucket}});
  };
  for (const auto& [name, counts] : buckets_) add(name, counts);
  add("_other", others_);
}

}  // namespace predastore::node
