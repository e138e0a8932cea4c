#pragma once

#include <vector>

#include "cluster/health/verdict.h"

namespace predastore::cluster {

// Warns about data of one pool that has no parity, or less than the pool allows. `parts` are the
// reports of all pools.
void judge_schemes(const ClusterReport& part, const std::vector<ClusterReport>& parts,
                   Verdict& verdict);

}  // namespace predastore::cluster
