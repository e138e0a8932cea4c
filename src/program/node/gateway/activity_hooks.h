#pragma once

#include <string_view>

#include "activity/collector.h"
#include "s3/gateway.h"

namespace predastore::node {

// Passes the reports of the S3 gateways to the activity counters and to traces. Any thread.
class ActivityHooks {
 public:
  ActivityHooks(const Clock& clock, const s3::LiveSettings& settings,
                activity::Collector& collector)
      : clock_(clock),
        settings_(settings),
        recorder_(collector.recorder()),
        tracer_(collector.tracer()) {}

  void on_transfer(std::string_view operation, std::uint64_t bytes) const;
  void on_request(const s3::RequestReport& report) const;

 private:
  activity::TraceRecord trace_record(const s3::RequestReport& report) const;

  const Clock& clock_;
  const s3::LiveSettings& settings_;
  activity::Recorder& recorder_;
  activity::Tracer& tracer_;
};

}  // namespace predastore::node
