#pragma once

#include "cluster/health/verdict.h"

namespace predastore::cluster {

// If the ring names zones: sets how many of them may fail, and warns if the topology or the
// placement allows none. Requires `verdict.failures_left`.
void judge_zones(const ClusterReport& report, Verdict& verdict);

}  // namespace predastore::cluster
