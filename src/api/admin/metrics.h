#pragma once

#include <prometheus/metric_family.h>

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "cluster/health/node_status.h"
#include "cluster/health/verdict.h"
#include "http/server.h"

namespace predastore::admin {

// Families in the order in which they are first named, each with its samples.
class MetricsPage {
 public:
  using Labels = std::vector<prometheus::ClientMetric::Label>;

  void gauge(const std::string& name, const std::string& help, auto value, Labels labels = {}) {
    prometheus::ClientMetric metric;
    metric.label = std::move(labels);
    metric.gauge.value = static_cast<double>(value);
    family(name, help, prometheus::MetricType::Gauge).metric.push_back(std::move(metric));
  }
  void counter(const std::string& name, const std::string& help, auto value, Labels labels = {}) {
    prometheus::ClientMetric metric;
    metric.label = std::move(labels);
    metric.counter.value = static_cast<double>(value);
    family(name, help, prometheus::MetricType::Counter).metric.push_back(std::move(metric));
  }
  void add(const std::vector<prometheus::MetricFamily>& families) {
    families_.insert(families_.end(), families.begin(), families.end());
  }
  const std::vector<prometheus::MetricFamily>& families() const { return families_; }

 private:
  prometheus::MetricFamily& family(const std::string& name, const std::string& help,
                                   prometheus::MetricType type) {
    const auto [found, is_new] = at_.try_emplace(name, families_.size());
    if (is_new) families_.push_back({name, help, type, {}});
    return families_[found->second];
  }
  std::vector<prometheus::MetricFamily> families_;
  std::map<std::string, std::size_t> at_;
};

// What only this process knows of itself.
struct LocalNumbers {
  cluster::NodeStatus node;
  http::ServerStats s3;
  std::uint64_t resident_memory_bytes = 0;
  double cpu_seconds = 0;
  std::uint64_t open_files = 0;
  std::uint64_t metadata_bytes = 0;
  std::uint64_t inline_bytes = 0;
  std::uint64_t metadata_rows = 0;  // see kv::RowsRead
  std::uint64_t metadata_bulk_rows = 0;
  std::uint64_t drive_index_rows = 0;
  std::uint64_t dropped_log_lines = 0;
  std::uint64_t access_log_lines_lost = 0;
  std::uint64_t audit_lines_lost = 0;
  std::uint64_t rate_limited_requests = 0;
  cluster::CertificateState certificates;
  std::vector<prometheus::MetricFamily> more;  // of the S3 face and the features, as they are
};

// The answer of GET /metrics, in Prometheus' text format. The names are those of
// docs/reference/command_line.md; what needs a look at other nodes is as they answered just now.
std::string metrics_text(const cluster::ClusterReport& report, const cluster::Verdict& verdict,
                         const LocalNumbers& local);

}  // namespace predastore::admin
