#pragma once

#include <set>

#include "meta/repair_service.h"
#include "repair/healing/repair_order.h"

namespace predastore::repair {

// Decides what can be done for a chunk with the nodes that are up. No I/O.
struct RepairPlanner {
  std::set<NodeId> up;

  // How many more shards the chunk may lose. Unreachable and reported shards do not count.
  int redundancy_of(const meta::RepairItem& item) const;
  RepairOrder order_for(const meta::RepairItem& item) const;
  // False if the chunk has to wait for a node.
  bool is_workable(const meta::RepairItem& item) const;
};

}  // namespace predastore::repair
