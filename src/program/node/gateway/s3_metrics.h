#pragma once

#include <prometheus/metric_family.h>

#include <memory>
#include <vector>

#include "s3/gateway.h"

namespace predastore::node {

// Counts and durations of S3 requests by operation and status, and by bucket. Any thread.
class S3Metrics {
 public:
  S3Metrics();
  ~S3Metrics();

  void count(const s3::RequestReport& report);
  std::vector<prometheus::MetricFamily> collect(Instant now) const;

 private:
  struct Families;
  std::unique_ptr<Families> families_;
};

}  // namespace predastore::node
