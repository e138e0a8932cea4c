#include "cluster/health/repair_outlook.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/count_text.h"
#include "cluster/health/node_status.h"
#include "cluster/health/pool_report.h"
#include "cluster/members/large_cluster.h"
#include "model/limits.h"
#include "model/rs_scheme.h"
#include "repair/healing/heal_options.h"
#include "repair/healing/outages.h"
#include "shard/drives/move_room.h"

namespace predastore::cluster {
namespace {

// A seek of 8 ms, as bytes that a drive of 200 MB/s transfers meanwhile. So it shrinks as the
// configured drive speed grows.
constexpr double kSeekAsBytes = 1.6e6;
// Fitted to RebuildTime in the simulator: read, write and sync, and some queueing.
constexpr double kSeeksPerShard = 3.5;
constexpr double kTransfersPerShard = 3.5;      // a read, at 2.5 times the cost of the write
constexpr std::size_t kRefilledDrivesMax = 32;  // see DriveBudget::transfers_max()

constexpr Advice kMaintenanceAdvice{"node_maintenance",
                                    "End maintenance mode when the work is complete.",
                                    "node maintenance {0} off"};
constexpr Advice kOutageAdvice{
    "node_rebuild",
    "Bring the node and its drives back. Redundancy is reduced until then, or until its shards are "
    "rebuilt."};
constexpr Advice kPausedOutageAdvice{"node_rebuild", "Repair is paused. Resume it.", "heal resume"};

std::string outage_text(const ClusterReport& report, const NodeReport& node,
                        const repair::Outage& outage) {
  using repair::OutageState;
  const std::string shards = "the shards of node " + node.name + in_pool(report);
  const std::string blocked = shards + " are not rebuilt on other nodes: ";
  const std::string chunks = count_text(outage.chunks_left, "chunk", "chunks");
  switch (rebuild_state_of(report, outage)) {
    case OutageState::waiting:
      return fmt::format(
          "{} will be rebuilt on other nodes in {}, unless it returns or is in maintenance mode",
          shards,
          duration_text(std::chrono::seconds(seconds_until_rebuild(report, node).value_or(0))));
    case OutageState::disabled: return blocked + "`cluster set --rebuild-after` is `never`";
    case OutageState::maintenance: return blocked + "it is in maintenance mode";
    case OutageState::too_many_down: return blocked + "more nodes are down than the parity covers";
    case OutageState::too_few_nodes:
      return blocked + "too few nodes are up for the erasure coding scheme";
    case OutageState::no_space:
      return shards + " are not all rebuilt: the other nodes lack the space for " + chunks;
    case OutageState::rebuilding:
      return report.state && report.state->is_heal_paused
                 ? blocked + "repair is paused"
                 : shards + " are being rebuilt on other nodes; see `predastore heal status`";
    case OutageState::incomplete:
      return fmt::format(
          "failed to rebuild {} with a shard on node {}: too few shards are reachable, or no other "
          "node could store one",
          chunks, node.name);
    case OutageState::rebuilt: break;
  }
  return shards + " were rebuilt on other nodes";
}

double average_shard_bytes(const ClusterReport& report, RsConfig rs) {
  const double full = static_cast<double>(kChunkSizeBytes) / rs.data_shards;
  const auto shards = static_cast<double>(report.chunk_count * rs.width());
  if (shards < 1) return full;
  double live_bytes = 0;
  for (const NodeReport& node : report.nodes) {
    for (const shard::DriveInfo& drive : node.drives)
      live_bytes += static_cast<double>(drive.status.live_bytes);
  }
  return std::clamp(live_bytes / shards, 1.0, full);
}

// While clients are active, a node receives one shard per drive at a time. With small shards, their
// latency limits the rebuild before the budget does.
double refill_seconds(double bytes, double shard_bytes, std::size_t drives, double drive_speed) {
  const double shard_seconds =
      (kTransfersPerShard * shard_bytes + kSeeksPerShard * kSeekAsBytes) / drive_speed;
  const auto streams = static_cast<double>(std::clamp<std::size_t>(drives, 1, kRefilledDrivesMax));
  return bytes / shard_bytes * shard_seconds / streams;
}

// A drive, or on a ring by node a whole node, which holds at most one shard of a chunk.
struct Place {
  double live_bytes = 0;
  double room_bytes = 0;
};

// Each place can take only the shards of the chunks that it lacks, so a large one may have room
// that is of no use. The chunks are assumed to be spread evenly.
double usable_room(const std::vector<Place>& places, double all_bytes, double lost_bytes,
                   std::size_t width) {
  const auto share_lacking = [&](const Place& place) {
    return std::max(0.0, 1 - place.live_bytes * static_cast<double>(width) / (all_bytes + 1));
  };
  double sum = 0;
  for (const Place& place : places) sum += share_lacking(place);
  const auto choices = static_cast<double>(places.size() + 1 - width);
  double room = 0;
  for (const Place& place : places) {
    const double eligible = sum > 0 ? share_lacking(place) * choices / sum : 1;
    room += std::min(place.room_bytes, eligible * lost_bytes + 1);
  }
  return room;
}

// Whether repair can put `bytes` of a drive on other drives; none if no drive could take a shard.
// Every chunk is assumed to have the widest scheme.
std::optional<bool> fits_beside(const ClusterReport& part, const NodeReport& owner,
                                const shard::DriveInfo& lost, double bytes) {
  std::size_t width = 0;
  for (const RsConfig rs : part.stored_schemes) width = std::max<std::size_t>(width, rs.width());
  const bool is_by_drive = part.shards_on_one_node > 1;
  std::vector<Place> places;
  std::optional<double> on_siblings;
  double all_bytes = bytes;
  for (const NodeReport& node : part.nodes) {
    if (!node.is_up || !node.may_hold_data) continue;
    bool is_first = true;
    for (const shard::DriveInfo& drive : node.drives) {
      if (&drive == &lost || is_offline(drive) || drive.is_leaving) continue;
      const auto room =
          static_cast<double>(shard::room_for_moves(drive, part.near_full_share, part.full_share));
      all_bytes += static_cast<double>(drive.status.live_bytes);
      if (&node == &owner && !is_by_drive) {
        on_siblings = on_siblings.value_or(0) + room;
        continue;
      }
      if (std::exchange(is_first, false) || is_by_drive) places.emplace_back();
      places.back().live_bytes += static_cast<double>(drive.status.live_bytes);
      places.back().room_bytes += room;
    }
  }
  if (places.size() < width)
    return on_siblings ? std::optional{bytes <= *on_siblings} : std::nullopt;
  return bytes <= on_siblings.value_or(0) + usable_room(places, all_bytes, bytes, width);
}

bool has_too_few_nodes(const ClusterReport& part) {
  repair::RingNodes nodes;
  for (const NodeReport& node : part.nodes) {
    if (!node.may_hold_data) continue;
    ++nodes.total;
    if (node.is_up && outage_of(part, node) == nullptr) ++nodes.up;
  }
  if (part.pool && (!part.is_used || nodes.up == nodes.total)) return false;
  return part.shards_on_one_node == 1 && !can_rebuild_any(part.rs, nodes);
}

}  // namespace

// Narrowed chunks fit on the remaining nodes, so the leader waits although the others do not.
// With pools, only the report of a pool shows that.
repair::OutageState rebuild_state_of(const ClusterReport& report, const repair::Outage& outage) {
  const bool is_short = outage.state == repair::OutageState::waiting && !has_pools(report) &&
                        has_too_few_nodes(report);
  return is_short ? repair::OutageState::too_few_nodes : outage.state;
}

std::size_t working_drives(const NodeReport& node) {
  return static_cast<std::size_t>(std::ranges::count_if(
      node.drives, [](const auto& drive) { return drive.state != shard::DriveState::failed; }));
}

const repair::Outage* outage_of(const ClusterReport& report, const NodeReport& node) {
  if ((node.is_up && !has_only_failed_drives(node.drives)) || !report.repair_settings)
    return nullptr;
  const auto& outages = report.repair_settings->outages.nodes;
  const auto found = outages.find(node.id);
  return found == outages.end() ? nullptr : &found->second;
}

std::optional<std::uint64_t> seconds_until_rebuild(const ClusterReport& report,
                                                   const NodeReport& node) {
  const repair::Outage* outage = outage_of(report, node);
  if (outage == nullptr || rebuild_state_of(report, *outage) != repair::OutageState::waiting)
    return std::nullopt;
  const std::uint64_t delay = report.repair_settings->rebuild_after_seconds;
  return delay - std::min(delay, outage->down_seconds);
}

bool is_in_maintenance(const ClusterReport& report, NodeId node) {
  return report.repair_settings && report.repair_settings->maintenance.contains(node);
}

std::optional<double> drive_rebuild_seconds(const ClusterReport& report) {
  if (!report.state || !report.repair_settings) return std::nullopt;
  std::optional<RsConfig> widest;
  for (const RsConfig rs : report.stored_schemes) {
    if (rs.parity_shards > 0 && (!widest || rs.data_shards > widest->data_shards)) widest = rs;
  }
  if (!widest) return std::nullopt;
  const double shard_bytes = average_shard_bytes(report, *widest);
  std::size_t all_drives = 0;
  for (const NodeReport& node : report.nodes) all_drives += working_drives(node);
  const repair::RepairSettings& settings = *report.repair_settings;
  const std::uint64_t limit = settings.heal_bytes_per_second.value_or(0);
  const auto budget_seconds = [&](const repair::DriveUse& use, std::size_t drives) {
    return repair::DriveBudget::seconds_for(use, drives, settings.drive_bytes_per_second);
  };
  const auto drive_speed =
      static_cast<double>(std::max<std::uint64_t>(1, settings.drive_bytes_per_second));
  double seconds = 0;
  for (const NodeReport& node : report.nodes) {
    const std::size_t own = std::max<std::size_t>(1, working_drives(node));
    const std::size_t sources = all_drives - std::min(all_drives, all_drives > own ? own : 1);
    for (const shard::DriveInfo& drive : node.drives) {
      const auto written = static_cast<double>(drive.status.live_bytes);
      const double read = written * widest->data_shards;
      if (limit > 0) seconds = std::max(seconds, read / static_cast<double>(limit));
      seconds = std::max({seconds, budget_seconds({node.id, 0, written}, own - 1),
                          budget_seconds({node.id, read, 0}, sources),
                          refill_seconds(written, shard_bytes, own - 1, drive_speed)});
    }
  }
  if (seconds <= 0) return std::nullopt;
  return seconds;
}

bool does_drive_rebuild_fit(const ClusterReport& part) {
  return std::ranges::all_of(part.nodes, [&part](const NodeReport& node) {
    return std::ranges::all_of(node.drives, [&](const shard::DriveInfo& drive) {
      const auto bytes = static_cast<double>(drive.status.live_bytes);
      return is_offline(drive) || fits_beside(part, node, drive, bytes).value_or(bytes == 0);
    });
  });
}

// A drive that never opened is assumed to have held as much as the fullest one. Once its shards are
// queued, less may be left. A new or paused leader has not measured all queued chunks.
std::optional<bool> has_space_for(const ClusterReport& part, const NodeReport& node,
                                  const shard::DriveInfo& failed) {
  std::uint64_t held = failed.status.live_bytes;
  if (failed.status.capacity_bytes == 0) {
    for (const shard::DriveInfo& drive : node.drives)
      held = std::max(held, drive.status.live_bytes);
  }
  auto left = static_cast<double>(held);
  const auto leader = std::ranges::find(part.nodes, part.leader, &NodeReport::id);
  if (shard::is_accounted_for(failed) && part.state && leader != part.nodes.end()) {
    const repair::HealProgress& progress = leader->heal.progress;
    const std::uint64_t pending = part.state->repair_pending;
    const auto unmeasured = static_cast<double>(pending - std::min(pending, progress.chunks_left));
    left = std::min(left, static_cast<double>(progress.bytes_left) / part.rs.data_shards +
                              unmeasured * average_shard_bytes(part, part.rs));
  }
  // The shards of a node's last drive may wait for a replacement without being queued.
  if (left <= 0 && !has_only_failed_drives(node.drives)) return true;
  return fits_beside(part, node, failed, left);
}

std::optional<std::string> migration_advice(const ClusterReport& report) {
  if (!report.state || report.rs.parity_shards < 2 || report.state->conversion_pending > 0)
    return std::nullopt;
  const auto nodes = static_cast<std::size_t>(std::ranges::count_if(
      report.state->ring.slots, [](const RingSlot& slot) { return slot.weight > 0; }));
  const auto weak =
      std::ranges::find(report.stored_schemes, std::uint8_t{1}, &RsConfig::parity_shards);
  if (nodes < kLargeClusterNodes || weak == report.stored_schemes.end()) return std::nullopt;
  return fmt::format(
      "some objects use {} and do not survive two concurrent drive failures, which become more "
      "likely as a cluster grows. For each such bucket, run `predastore bucket set NAME --rs {}` "
      "and `predastore rs migrate NAME`",
      to_text(*weak), to_text(report.rs));
}

void check_outages(const ClusterReport& report, const std::vector<ClusterReport>& parts,
                   Health& health) {
  for (std::size_t i = 0; i < report.nodes.size(); ++i) {
    const NodeReport& node = report.nodes[i];
    if (is_in_maintenance(report, node.id)) {
      health.add_warning(kMaintenanceAdvice,
                         fmt::format("node {} is in maintenance mode: its shards are not rebuilt "
                                     "on other nodes while it is down",
                                     node.name),
                         {node.name});
      continue;
    }
    for (const ClusterReport& part : parts) {
      const repair::Outage* const outage = outage_of(part, part.nodes[i]);
      if (outage == nullptr || !part.is_used) continue;
      const bool is_paused = outage->state == repair::OutageState::rebuilding && report.state &&
                             report.state->is_heal_paused;
      health.add_warning(is_paused ? kPausedOutageAdvice : kOutageAdvice,
                         outage_text(part, part.nodes[i], *outage), {node.name});
    }
  }
}

}  // namespace predastore::cluster
