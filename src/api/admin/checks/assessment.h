#pragma once

#include <vector>

#include "admin/access/policy_survey.h"
#include "admin/services.h"

namespace predastore::admin {

// The health of the cluster. `status`, the console, the metrics, the probes, the maintenance guard
// and `mc admin info` only present it.
struct Assessment {
  cluster::ClusterReport report;
  cluster::Verdict verdict;  // its state agrees with `status`
  api::Status status;
  std::vector<prometheus::MetricFamily> metrics;  // of the checks
};

// Runs all checks concurrently, and applies the mutes. The pointers outlive the task.
Task<Assessment> assess_health(const Services* services, PolicySurvey* policies,
                               cluster::SelfReportRequest request);

}  // namespace predastore::admin
