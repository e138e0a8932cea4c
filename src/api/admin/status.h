#pragma once

#include "admin/api/status.h"
#include "cluster/health/verdict.h"

namespace predastore::admin {

// The part of GET /v1/status that describes the cluster.
api::Status status_body(const cluster::ClusterReport& report, const cluster::Verdict& verdict);

}  // namespace predastore::admin
