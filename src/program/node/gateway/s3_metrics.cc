#include "node/gateway/s3_metrics.h"

#include <prometheus/counter.h>
#include <prometheus/histogram.h>
#include <prometheus/registry.h>

#include <chrono>
#include <map>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>

#include "node/gateway/bucket_traffic.h"

namespace predastore::node {

namespace {

// From a metadata answer out of memory to a part of gibibytes.
const prometheus::Histogram::BucketBoundaries kSeconds = {
    0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60, 300};

}  // namespace

struct S3Metrics::Families {
  prometheus::Registry registry;
  prometheus::Family<prometheus::Counter>& requests =
      prometheus::BuildCounter()
          .Name("predastore_s3_requests_total")
          .Help("S3 requests by operation and HTTP status.")
          .Register(registry);
  prometheus::Family<prometheus::Histogram>& durations =
      prometheus::BuildHistogram()
          .Name("predastore_s3_request_duration_seconds")
          .Help("Time from the request headers to the end of the response.")
          .Register(registry);
  prometheus::Counter& received = prometheus::BuildCounter()
                                      .Name("predastore_s3_received_bytes_total")
                                      .Help("Bytes received in S3 request bodies.")
                                      .Register(registry)
                                      .Add({});
  prometheus::Counter& sent = prometheus::BuildCounter()
                                  .Name("predastore_s3_sent_bytes_total")
                                  .Help("Bytes sent in S3 response bodies.")
                                  .Register(registry)
                                  .Add({});
  prometheus::Counter& aborted = prometheus::BuildCounter()
                                     .Name("predastore_s3_aborted_answers_total")
                                     .Help("S3 responses aborted after their first byte.")
                                     .Register(registry)
                                     .Add({});

  // Where to count, by operation and status: looking it up by labels makes a map of them each time.
  struct Place {
    prometheus::Counter& requests;
    prometheus::Histogram& durations;
  };
  std::mutex mutex;  // for `places` and `buckets`; the library's own counts need none
  std::map<std::pair<std::string, unsigned>, Place> places;
  BucketTraffic buckets;

  Place& place_of(std::string_view operation, unsigned status) {
    std::pair<std::string, unsigned> key{operation, status};
    const auto found = places.find(key);
    if (found != places.end()) return found->second;
    const std::string& api = key.first;
    Place place{requests.Add({{"api", api}, {"code", std::to_string(status)}}),
                durations.Add({{"api", api}}, kSeconds)};
    return places.emplace(std::move(key), place).first->second;
  }
};

S3Metrics::S3Metrics() : families_(std::make_unique<Families>()) {}
S3Metrics::~S3Metrics() = default;

void S3Metrics::count(const s3::RequestReport& report) {
  std::unique_lock lock{families_->mutex};
  Families::Place& place = families_->place_of(report.operation, report.status);
  families_->buckets.count(report);
  lock.unlock();
  place.requests.Increment();
  if (!report.reads_feed)
    place.durations.Observe(std::chrono::duration<double>(report.duration).count());
  families_->received.Increment(static_cast<double>(report.bytes_in));
  families_->sent.Increment(static_cast<double>(report.bytes_out));
  if (report.is_aborted) families_->aborted.Increment();
}

std::vector<prometheus::MetricFamily> S3Metrics::collect(Instant now) const {
  std::unique_lock lock{families_->mutex};
  families_->buckets.expire(now);
  const BucketTraffic buckets = families_->buckets;  // requests must not wait for the formatting
  lock.unlock();
  admin::MetricsPage page;
  page.add(families_->registry.Collect());
  buckets.describe(page);
  return page.families();
}

}  // namespace predastore::node
