#pragma once

#include <string>
#include <vector>

#include "cluster/health/peers.h"
#include "cluster/health/problem.h"
#include "meta/service/upgrade.h"

namespace predastore::cluster {

class Registry;

// What keeps a cluster below kLowestServedLevel from raising its level. Only a node's present
// response counts: one that reported this release earlier may have returned to its old package.
struct UpgradeObstacles {
  std::vector<std::string> outdated;  // names of nodes that respond with an earlier release
  std::vector<std::string> absent;    // of those that do not respond, and are not excused
  bool is_held = false;

  bool is_empty() const { return outdated.empty() && absent.empty() && !is_held; }
};

UpgradeObstacles find_obstacles(const meta::ClusterState& state, const meta::UpgradeRecord& record,
                                const NodeStatuses& statuses, const Registry& registry);

// Names all obstacles, and advises on the one to remove first.
Health describe(const UpgradeObstacles& obstacles, FeatureLevel level);

}  // namespace predastore::cluster
