#pragma once

#include "cluster/health/report.h"

namespace predastore::cluster {

// Reports a missing quorum, and replicas and copies that have failed, are damaged or are slow.
void check_replicas(const ClusterReport& report, Health& health);

std::optional<std::string> shortage_of(const MetadataCopies& copies);

}  // namespace predastore::cluster
