#pragma once

#include "cluster/health/verdict.h"

namespace predastore::cluster {

// If the ring names zones: sets how many of them may fail, and reports if the topology or the
// placement allows none. Requires `verdict.failures_left`.
void judge_zones(const ClusterReport& report, Verdict& verdict);

// Whether writes are rejected because only nodes beyond the zone limit have space.
bool has_full_zone(const ClusterReport& report);

}  // namespace predastore::cluster
