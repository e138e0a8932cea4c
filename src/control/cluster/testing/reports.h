#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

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
  report.nodes[0].heal.progress.is_leading = true;
  report.term = 4;
  report.state.emplace().feature_level = kBuildFeatureLevel;
  return report;
}

inline bool is_writable(const Verdict& verdict) {
  return std::ranges::count(verdict.problems, "no_space", &Problem::code) == 0;
}

inline const Problem& problem_with(const Verdict& verdict, std::string_view code) {
  const auto found = std::ranges::find(verdict.problems, code, &Problem::code);
  return verdict.problems.at(static_cast<std::size_t>(found - verdict.problems.begin()));
}

// Gives the first nodes one empty drive each, and puts them into the ring of `pool`.
inline void add_drives(ClusterReport& report, Pool pool, const std::vector<std::uint64_t>& gib) {
  meta::ClusterState& state = report.state.value();
  RingRecord& ring = pool.is_default() ? state.ring : state.pools.rings.emplace_back();
  ring.pool = pool;
  for (std::uint32_t i = 0; i < gib.size(); ++i) {
    NodeReport& node = report.nodes.at(i);
    shard::DriveInfo& drive = node.drives.emplace_back();
    drive.place = "/mnt/" + pool.name();
    drive.pool = pool;
    drive.status.capacity_bytes = gib[i] << 30;
    node.capacity_bytes += drive.status.capacity_bytes;
    if (!node.pools) node.pools.emplace();
    node.pools->insert(pool);
    ring.slots.push_back({SlotId{i}, node.id, 100, {}});
  }
}

}  // namespace predastore::cluster
