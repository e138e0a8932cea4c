#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <set>

#include "meta/repair_service.h"
#include "repair/drive_budget.h"
#include "repair/healing/repair_order.h"
#include "ring/ring.h"

namespace predastore::repair {

// Decides what can be done for a chunk of one pool with the nodes that are up. No I/O.
class RepairPlanner {
 public:
  std::set<NodeId> up;        // can serve their shards
  std::set<NodeId> out;       // down, and their shards are rebuilt on other nodes
  NodeCapacities capacities;  // a node without an entry has room

  // Without a ring, no shard is relocated.
  Result<void> set_ring(const RingRecord& ring);
  const ring::Ring& ring() const { return ring_; }

  // How many more shards the chunk may lose. Unreachable and reported shards do not count.
  int redundancy_of(const meta::RepairItem& item) const;
  RepairOrder order_for(const meta::RepairItem& item) const;
  // False if the chunk has to wait for a node, or for the replacement of a drive.
  bool is_workable(const meta::RepairItem& item) const;
  // For a chunk that gets no relocation: whether more free space would allow one.
  bool lacks_only_space(const meta::RepairItem& item) const;
  // What the order reads and writes on each node, on average.
  std::vector<DriveUse> uses_of(const meta::RepairItem& item, const RepairOrder& order) const;

  // `capacities` is seconds old, so what is being written counts against it for a while.
  void charge(const meta::RepairItem& item, const RepairOrder& order);
  void expire_charges(Instant now);
  bool has_absent_holder(const ChunkLayout& layout) const;

 private:
  using DriveBytes = std::map<ShortDriveId, double>;

  double room_on(const meta::RepairItem& item, NodeId node, ShortDriveId drive,
                 std::uint64_t reported_bytes) const;
  bool has_room(const meta::RepairItem& item, NodeId node, const NodeCapacity& capacity) const;
  ring::Space space_of(const meta::RepairItem& item, NodeId node, std::uint32_t drive) const;
  bool is_of_lost_drive(const meta::RepairItem& item, std::uint8_t role) const;
  std::optional<NodeId> best_node(const meta::RepairItem& item, const RepairOrder& order,
                                  std::uint8_t role) const;
  bool must_leave(const meta::RepairItem& item, std::uint8_t role) const;
  void improve_zones(const meta::RepairItem& item, RepairOrder& order) const;

  ring::Ring ring_;
  std::array<DriveBytes, 2> charges_{};  // of this period and the last
  Instant charges_expire_at_{};
};

struct PoolPlanners {
  std::map<Pool, RepairPlanner> by_pool;

  // In a pool that is not known yet, no node is up.
  const RepairPlanner& of(const meta::RepairItem& item) const;
};

}  // namespace predastore::repair
