#pragma once

#include "cluster/health/report.h"

namespace predastore::cluster {

// Whether the ring of one of pool_reports() names a zone.
bool has_zones(const ClusterReport& part);
std::string zone_of(const ClusterReport& report, const NodeReport& node);  // empty: none

// Reports if the topology or the placement does not allow a zone to fail.
void check_zones(const ClusterReport& report, Health& health);

// Whether writes are rejected because only nodes beyond the zone limit have space.
bool has_full_zone(const ClusterReport& report);

}  // namespace predastore::cluster
