#pragma once

#include <vector>

#include "admin/api/status.h"
#include "cluster/health/verdict.h"

namespace predastore::admin {

// One problem for each reason and warning, with advice. The most severe come first.
std::vector<api::Problem> problems_of(const cluster::ClusterReport& report,
                                      const cluster::Verdict& verdict);

}  // namespace predastore::admin
