#pragma once

#include <cstdint>
#include <string>

#include "cluster/health/verdict.h"

namespace predastore::cluster {

// Three nodes that are up, RS(2,1), node 1 leads, nothing waits.
inline ClusterReport three_nodes() {
  ClusterReport report;
  for (std::uint64_t i = 1; i <= 3; ++i) {
    NodeReport node;
    node.id = NodeId{i};
    node.name = "n" + std::to_string(i);
    node.is_up = node.is_drive_good = true;
    report.nodes.push_back(node);
  }
  report.self = report.leader.emplace(NodeId{1});
  report.term = 4;
  report.state.emplace();
  return report;
}

}  // namespace predastore::cluster
