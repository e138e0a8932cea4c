#include "cluster/health/zones.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "cluster/health/pool_report.h"
#include "cluster/health/repair_outlook.h"
#include "model/rs_scheme.h"
#include "ring/ring.h"

namespace predastore::cluster {
namespace {

constexpr Advice kLenientZonesAdvice{
    "zone_placement",
    "Repair moves the shards when each zone has a running node with free space. Wait for this "
    "before you stop a zone. To reject uploads while a zone is full, enable strict zones.",
    "cluster set --strict-zones on"};

constexpr Advice kZonePlacementAdvice{
    "zone_placement",
    "Repair moves the shards when each zone has a running node with free space. Wait for this "
    "before you stop a zone.",
    "heal status"};
constexpr Advice kZoneLayoutAdvice{
    "zone_layout",
    "Spread the nodes and the voters over at least three zones, or choose a scheme with more "
    "parity.",
    "ring show"};

// The first zone without which the other voters have no majority.
std::optional<std::string> voter_obstacle(const ClusterReport& report) {
  std::map<std::string, std::size_t> zones;
  std::size_t all = 0;
  for (const NodeReport& node : report.nodes) {
    if (!node.is_voter) continue;
    const std::string zone = zone_of(report, node);
    ++zones[zone.empty() ? "node " + node.name : "zone " + zone];
    ++all;
  }
  for (const auto& [name, voters] : zones) {
    if (all - voters <= all / 2)
      return fmt::format("{} has {} of {} metadata voters", name, voters, all);
  }
  return std::nullopt;
}

std::optional<std::string> scheme_obstacle(const ClusterReport& report, const ring::Ring& ring) {
  std::set<RsConfig> schemes = report.stored_schemes;
  schemes.insert(report.rs);
  for (const RsConfig rs : schemes) {
    const std::size_t shards = ring::zone_limit(ring.drives(), rs);
    if (shards > rs.parity_shards)
      return fmt::format("with {}{}, one zone holds {} shard{} of a chunk", to_text(rs),
                         in_pool(report), shards, shards == 1 ? "" : "s");
  }
  return std::nullopt;
}

std::optional<std::string> placement_obstacle(const ClusterReport& report) {
  const meta::ClusterState& state = *report.state;
  if (state.misplaced_count > 0)
    return fmt::format("{} {} too many shards in one zone{}", state.misplaced_count,
                       state.misplaced_count == 1 ? "chunk has" : "chunks have", in_pool(report));
  if (!state.is_placement_checked) return "the placement of existing chunks is being verified";
  return std::nullopt;
}

int least_parity(const ClusterReport& report) {
  int parity = report.rs.parity_shards;
  for (const RsConfig rs : report.stored_schemes) parity = std::min<int>(parity, rs.parity_shards);
  return parity;
}

void check_failed_zones(const ClusterReport& report, Health& health) {
  const std::optional<std::string> reason = placement_obstacle(report);
  if (!reason) return;
  std::map<std::string, std::set<NodeId>> failed;
  for (const RingSlot& slot : report.state->ring.slots) {
    const auto node = std::ranges::find(report.nodes, slot.node, &NodeReport::id);
    if (slot.zone.empty() || node == report.nodes.end() || (node->is_up && node->is_drive_good))
      continue;
    const repair::Outage* outage = outage_of(report, *node);
    if (outage == nullptr || outage->state != repair::OutageState::rebuilt)
      failed[slot.zone].insert(slot.node);
  }
  for (const auto& [zone, nodes] : failed) {
    if (nodes.size() < 2) continue;
    if (std::ssize(nodes) > least_parity(report))
      health.needs.push_back({NeedKind::intact_data, -1});
    health.add_error(kZonePlacementAdvice,
                     fmt::format("{} nodes of zone {} have failed, and some data may be "
                                 "unreadable: {}",
                                 nodes.size(), zone, *reason));
  }
}

}  // namespace

bool has_full_zone(const ClusterReport& report) {
  if (!report.state || !report.state->has_strict_zones) return false;
  const auto ring = ring::Ring::make(report.state->ring);
  if (!ring || !ring->has_shared_zones()) return false;
  std::vector<ring::Candidate> working;
  std::size_t with_room = 0;
  for (ring::Candidate candidate : ring->drives()) {
    const auto node = std::ranges::find(report.nodes, candidate.node, &NodeReport::id);
    if (node == report.nodes.end() || !node->is_up || working_drives(*node) == 0) continue;
    if (std::ranges::any_of(node->drives, has_room))
      ++with_room;
    else
      candidate.space = ring::Space::none;
    working.push_back(candidate);
  }
  const auto is_blocked = [&](RsConfig rs) {
    return with_room >= rs.width() && ring::places_within_zones(working, rs) < rs.width();
  };
  return is_blocked(report.rs) || std::ranges::any_of(report.stored_schemes, is_blocked);
}

bool has_zones(const ClusterReport& part) {
  return part.state && std::ranges::any_of(part.state->ring.slots,
                                           [](const RingSlot& slot) { return !slot.zone.empty(); });
}

std::string zone_of(const ClusterReport& report, const NodeReport& node) {
  if (!report.state) return {};
  const std::vector<RingSlot>& slots = report.state->ring.slots;
  const auto slot = std::ranges::find(slots, node.id, &RingSlot::node);
  return slot != slots.end() ? slot->zone : node.zone;
}

void check_zones(const ClusterReport& report, Health& health) {
  if (!report.state || !has_zones(report)) return;
  const meta::ClusterState& state = *report.state;
  const auto ring = ring::Ring::make(state.ring);
  if (!ring) return;
  if (ring->has_shared_zones()) check_failed_zones(report, health);
  const auto object = [&health](const Advice& advice, bool is_warning, const std::string& reason) {
    health.add(advice, is_warning, "the cluster may not survive the loss of a zone: " + reason);
    health.needs.push_back({.kind = NeedKind::placement, .smallest = Domain::zone});
  };
  std::optional<std::string> obstacle = scheme_obstacle(report, *ring);
  if (!obstacle) obstacle = voter_obstacle(report);
  if (obstacle) return object(kZoneLayoutAdvice, true, *obstacle);
  std::set<std::string> names;
  const auto is_shared = [&names](const RingSlot& slot) {
    return !slot.zone.empty() && !names.insert(slot.zone).second;
  };
  if (std::ranges::none_of(state.ring.slots, is_shared)) return;
  // Apply does not check the zones of a ring by drive.
  if (ring->is_by_drive())
    return object(kZoneLayoutAdvice, true, "the ring places shards by drive");
  const bool is_lenient = state.misplaced_count > 0 && !state.has_strict_zones;
  if (const auto reason = placement_obstacle(report))
    object(is_lenient ? kLenientZonesAdvice : kZonePlacementAdvice, state.misplaced_count == 0,
           *reason);
}

}  // namespace predastore::cluster
