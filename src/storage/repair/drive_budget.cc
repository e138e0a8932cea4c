#include "repair/drive_budget.h"

#include <algorithm>
#include <utility>

namespace predastore::repair {
namespace {

constexpr double kDriveShare = 0.2;
// Shards are read in pieces of 1 MiB, and on a hard disk the seek takes longer than the transfer.
// Writes are appended.
constexpr double kReadCost = 2.5;
// A node may be this far ahead, so that consecutive chunks on one node do not stall the others.
constexpr Duration kBudgetBurst = 250ms;
constexpr Duration kLoadPollInterval = 100ms;
constexpr std::size_t kStreamsMax = 32;

}  // namespace

std::set<NodeId> serving_nodes(std::set<NodeId> up, const NodeCapacities& capacities) {
  for (const auto& [node, capacity] : capacities) {
    if (capacity.drives == 0) up.erase(node);
  }
  return up;
}

void DriveBudget::configure(PoolCapacities capacities, std::uint64_t drive_bytes_per_second,
                            std::map<Pool, std::uint64_t> pool_speeds) {
  capacities_ = std::move(capacities);
  drive_bytes_per_second_ = drive_bytes_per_second;
  pool_speeds_ = std::move(pool_speeds);
}

std::size_t DriveBudget::drives_of(NodeId node, Pool pool) const {
  const auto nodes = capacities_.find(pool);
  if (nodes == capacities_.end()) return 1;
  const auto found = nodes->second.find(node);
  return found == nodes->second.end() ? 1 : found->second.drives;
}

double DriveBudget::seconds_for(const DriveUse& use, std::size_t drives,
                                std::uint64_t drive_bytes_per_second) {
  const auto speed = static_cast<double>(std::max<std::uint64_t>(1, drive_bytes_per_second));
  const auto count = static_cast<double>(std::max<std::size_t>(1, drives));
  return (use.read_bytes * kReadCost + use.written_bytes) / (speed * count * kDriveShare);
}

Duration DriveBudget::try_charge(const std::vector<DriveUse>& uses, bool is_urgent) {
  const jobs::ClientLoad clients = load();
  if (clients.in_flight == 0) return {};
  const Instant now = clock_.now();
  for (const DriveUse& use : uses) {
    const Duration debt = paid_at_.try_emplace({use.node, use.pool}, now).first->second - now;
    if (debt > kBudgetBurst) return std::min(debt - kBudgetBurst, kLoadPollInterval);
  }
  const double factor = is_urgent && clients.late == 0 ? 0.5 : 1;
  for (const DriveUse& use : uses) {
    const auto own = pool_speeds_.find(use.pool);
    const std::uint64_t speed = own == pool_speeds_.end() ? drive_bytes_per_second_ : own->second;
    const std::chrono::duration<double> cost{
        factor * seconds_for(use, drives_of(use.node, use.pool), speed)};
    Instant& paid = paid_at_[{use.node, use.pool}];
    paid = std::max(paid, now) + std::chrono::duration_cast<Duration>(cost);
  }
  return {};
}

// The budget counts bytes. These limits bound the seeks of small shards.
std::size_t DriveBudget::rebuilds_max(NodeId node, std::size_t at_least) const {
  std::size_t drives = 0;
  for (const auto& [pool, nodes] : capacities_) drives += drives_of(node, pool);
  const std::size_t count = load().in_flight > 0 ? drives / 4 : drives;
  return std::max(at_least, std::min(count, kStreamsMax));
}

std::size_t DriveBudget::transfers_max(NodeId node, Pool pool, std::size_t at_least) const {
  const std::size_t count = drives_of(node, pool) * (load().in_flight > 0 ? 1 : 2);
  return std::max(at_least, std::min(count, kStreamsMax));
}

}  // namespace predastore::repair
