#pragma once

#include <string>

#include "cluster/health/verdict.h"

namespace predastore::admin {

// The answer of GET /v1/status; see src/admin/openapi.yaml.
std::string status_json(const cluster::ClusterReport& report, const cluster::Verdict& verdict);

}  // namespace predastore::admin
