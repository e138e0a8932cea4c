#pragma once

#include <cstdint>
#include <limits>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "env/clock.h"
#include "jobs/throttle.h"
#include "model/ids.h"
#include "model/pool.h"

namespace predastore::repair {

// Of the working drives of a node in one pool.
struct NodeCapacity {
  std::uint32_t drives = 1;  // 0: the node cannot serve its shards of the pool
  // The bytes that rebuilds may still put on each drive; see shard::room_for_moves().
  std::map<ShortDriveId, std::uint64_t> rooms{};
  std::uint32_t open_drives = std::numeric_limits<std::uint32_t>::max();  // that accept new shards
  bool is_near_full = false;
  std::uint64_t swept_bytes = 0;  // that its sweep has freed since it started
  std::uint32_t offline_drives = 0;
};
using NodeCapacities = std::map<NodeId, NodeCapacity>;
using PoolCapacities = std::map<Pool, NodeCapacities>;

// Those of `up` that have a working drive in the pool of `capacities`.
std::set<NodeId> serving_nodes(std::set<NodeId> up, const NodeCapacities& capacities);

// The sequential speed of a hard disk, unless `cluster set --drive-speed` specifies another.
inline constexpr std::uint64_t kDefaultDriveBytesPerSecond = 200'000'000;
inline constexpr std::uint64_t kDriveBytesPerSecondMin = 1U << 20;

struct DriveUse {
  NodeId node;
  double read_bytes = 0;
  double written_bytes = 0;
  Pool pool{};
};

// Schedules background transfers by the drives that they use, so that throughput grows with the
// number of drives. While clients are active, transfers get a fifth of the time of each node's
// drives, however slow the clients' requests are. Otherwise only their concurrency is limited. A
// node spreads shards evenly over its drives, so its drives of one pool share one account. On one
// loop.
class DriveBudget {
 public:
  // `load` may be empty.
  DriveBudget(Clock& clock, jobs::Throttle::Load load) : clock_(clock), load_(std::move(load)) {}

  // `pool_speeds` replace `drive_bytes_per_second` in their pools.
  void configure(PoolCapacities capacities, std::uint64_t drive_bytes_per_second,
                 std::map<Pool, std::uint64_t> pool_speeds = {});
  // Charges the nodes and returns zero if all have budget. Otherwise returns how long to wait
  // before the next attempt. Urgent transfers get twice the share while no client request is late.
  Duration try_charge(const std::vector<DriveUse>& uses, bool is_urgent);

  // How many chunks a node rebuilds concurrently, and how many shards go to or from it.
  std::size_t rebuilds_max(NodeId node, std::size_t at_least) const;
  std::size_t transfers_max(NodeId node, Pool pool, std::size_t at_least) const;

  // How long the budget of so many drives takes for `use` while clients are active.
  static double seconds_for(const DriveUse& use, std::size_t drives,
                            std::uint64_t drive_bytes_per_second);

 private:
  jobs::ClientLoad load() const { return load_ ? load_() : jobs::ClientLoad{}; }
  std::size_t drives_of(NodeId node, Pool pool) const;

  Clock& clock_;
  jobs::Throttle::Load load_;
  PoolCapacities capacities_;
  std::uint64_t drive_bytes_per_second_ = kDefaultDriveBytesPerSecond;
  std::map<Pool, std::uint64_t> pool_speeds_;
  std::map<std::pair<NodeId, Pool>, Instant> paid_at_;  // when the charges are paid off
};

}  // namespace predastore::repair
