#pragma once

#include <map>

#include "cluster/health/report.h"

// What follows from the self-reports of the nodes. No I/O.
namespace predastore::cluster {

// Stores the responses in the report, with the links that have failed between running nodes.
void add_self_reports(ClusterReport& report, const std::map<NodeId, Result<SelfReport>>& responses);

// The node runs, but some node cannot reach it.
bool is_behind_broken_link(const ClusterReport& report, const NodeReport& node);

// A node that fails may be the only path between two others, or to the metadata.
bool are_paths_doubtful(const ClusterReport& report);

void check_self_reports(const ClusterReport& report, Health& health);

}  // namespace predastore::cluster
