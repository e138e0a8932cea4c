#pragma once

#include "cluster/health/report.h"

namespace predastore::cluster {

// Reports the nodes, their drives and their clocks. `is_readable`: all data can be read without
// those that are down.
void check_nodes(const ClusterReport& report, bool is_readable, Health& health);

}  // namespace predastore::cluster
