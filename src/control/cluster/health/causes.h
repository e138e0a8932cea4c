#pragma once

#include <vector>

#include "cluster/health/report.h"

namespace predastore::cluster {

// Puts each cause directly before its consequences, and the groups with the most severe problems
// first.
std::vector<Problem> order_by_cause(const ClusterReport& report, std::vector<Problem> problems);

}  // namespace predastore::cluster
