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

// A check returns an empty value if the state is unknown. It returns an error only if objects could
// then be at risk: the status shows the error, and promises no failure tolerance.
using HealthCheck = std::function<Task<Result<FeatureHealth>>(Instant deadline)>;

// Like cluster::judge(), with the findings and limits of the features.
cluster::Verdict judge_with_features(cluster::ClusterReport report,
                                     const std::vector<FeatureHealth>& features);

}  // namespace predastore::admin
