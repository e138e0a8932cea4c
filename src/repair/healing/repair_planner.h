#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "meta/repair_service.h"
#include "repair/drive_budget.h"
#include "repair/healing/repair_order.h"
#include "ring/ring.h"

namespace predastore::repair {

// Decides what can be done for a chunk with the nodes that are up. No I/O.
class RepairPlanner {
 public:
  std::set<NodeId> up;
  std::set<NodeId> out;       // down, and their shards are rebuilt on other nodes
  NodeCapacities capacities;  // a node without an entry has room

  // Required before `out` is used.
  Result<void> set_ring(const RingRecord& ring);

  // How many more shards the chunk may lose. Unreachable and reported shards do not count.
  int redundancy_of(const meta::RepairItem& item) const;
  RepairOrder order_for(const meta::RepairItem& item) const;
  // False if the chunk has to wait for a node.
  bool is_workable(const meta::RepairItem& item) const;
  // What the order reads and writes on each node, on average.
  std::vector<DriveUse> uses_of(const meta::RepairItem& item, const RepairOrder& order) const;

 private:
  std::optional<NodeId> substitute(const ChunkLayout& layout, const RepairOrder& order) const;
  std::string zone_of(NodeId node) const;

  ring::Ring ring_;
  std::map<NodeId, std::string> zones_;
};

}  // namespace predastore::repair
