#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "admin/api/status.h"
#include "admin/metrics.h"

namespace predastore::admin {

struct Finding {
  cluster::ProblemCause cause;
  std::string text;
  bool is_warning = true;  // otherwise the cluster is degraded
};

// What a feature adds to the status and the metrics.
struct FeatureHealth {
  // Something that is needed to read objects is stored on only `count` running nodes.
  struct Copies {
    std::uint32_t count = 0;
    Finding shortage;  // reported if this limits the failures that the cluster tolerates
  };
  std::vector<Finding> findings{};
  MetricsPage metrics{};
  std::function<void(api::Status&)> describe{};  // sets the feature's fields; may be empty
  std::optional<Copies> copies{};
  bool blocks_reads = false;
  std::vector<std::string> unknown{};  // why parts of the check could not run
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

// The results of the checks that ran, and a finding for each that did not.
std::vector<FeatureHealth> collect_results(cluster::ClusterReport& report,
                                           std::vector<CheckResult> results);

// Like cluster::judge(), with the findings and limits of the features.
cluster::Verdict judge_with_features(cluster::ClusterReport report,
                                     const std::vector<FeatureHealth>& features);

}  // namespace predastore::admin
