#pragma once

#include <string>

#include "cluster/health/verdict.h"

namespace predastore::cluster {

// Adds a reason for each suspect drive. Warns of drives that are slow or have repeated faults, and
// of scrubs that are overdue or have failed.
void check_drives(const ClusterReport& report, Verdict& verdict);

// Explains why the nodes other than `leaving` cannot be relied on yet. Empty if they have no
// suspect drive.
std::string describe_suspect_drives(const ClusterReport& report, NodeId leaving);

}  // namespace predastore::cluster
