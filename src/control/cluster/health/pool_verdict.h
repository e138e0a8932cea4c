#pragma once

#include <vector>

#include "cluster/health/verdict.h"

namespace predastore::cluster {

// Judges the data and the free space of each of pool_reports(), and stores the results in
// `verdict.pools`. The cluster gets the problems and the lowest figures of those that are in use.
void judge_pools(const std::vector<ClusterReport>& parts, Verdict& verdict);

// Reports drives and rings that disagree, as they do for seconds after a drive was added.
void check_pool_rings(const ClusterReport& report, Verdict& verdict);

}  // namespace predastore::cluster
