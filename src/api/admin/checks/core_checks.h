#pragma once

#include "admin/access/policy_survey.h"
#include "admin/health.h"

// The health checks that belong to no feature and do not concern redundancy.
namespace predastore::admin {

Task<Result<FeatureHealth>> check_policies(PolicySurvey* survey, Instant deadline);
Task<Result<FeatureHealth>> check_jobs(meta::MetaService* meta, Instant deadline);
// The certificates and the members file of each node.
FeatureHealth check_nodes(const cluster::ClusterReport& report, WallTime now);

}  // namespace predastore::admin
