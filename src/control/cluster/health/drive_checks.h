#pragma once

#include <string>

#include "cluster/health/report.h"

namespace predastore::cluster {

// Reports the drives of a running node that have failed, are full, are damaged or are slow.
// `is_readable`: all data can be read without the failed ones.
void check_drives(const ClusterReport& report, const NodeReport& node, bool is_readable,
                  Health& health);

// A lost drive is only a warning, because its shards are in the repair queue. Those of a node's
// last drive in a pool are not.
void check_last_drives(const ClusterReport& part, Health& health);

// Explains why the nodes other than `leaving` cannot be relied on yet. Empty if they have no
// suspect drive.
std::string describe_suspect_drives(const ClusterReport& report, NodeId leaving);

}  // namespace predastore::cluster
