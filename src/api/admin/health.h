#pragma once

#include <functional>
#include <string>
#include <vector>

#include "admin/api/status.h"
#include "admin/metrics.h"

namespace predastore::admin {

// What a feature adds to the status and the metrics.
struct FeatureHealth : cluster::Health {
  MetricsPage metrics{};
  std::function<void(api::Status&)> describe{};  // sets the feature's fields; may be empty
  std::vector<std::string> unknown{};            // why parts of the check could not run
};

struct HealthCheck {
  std::string subject;  // completes "failed to check ..."
  // Returns an error if the state is unknown.
  std::function<Task<Result<FeatureHealth>>(Instant deadline)> run;
  bool guards_data = false;  // while its state is unknown, no failure tolerance is promised
};

struct CheckResult {
  HealthCheck check;
  Result<FeatureHealth> health = make_error(ErrorCode::Unavailable, "the check has not run");
};

// The problems and needs of the checks that ran, and a problem for each that did not.
cluster::Health combine_results(const cluster::ClusterReport& report,
                                const std::vector<CheckResult>& results);

}  // namespace predastore::admin
