#pragma once

#include <vector>

#include "cluster/health/report.h"

namespace predastore::cluster {

// Warns about data of one pool that has no parity, or less than the pool allows. `parts` are the
// reports of all pools.
void check_schemes(const ClusterReport& part, const std::vector<ClusterReport>& parts,
                   Health& health);

}  // namespace predastore::cluster
