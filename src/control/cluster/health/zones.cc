#include "cluster/health/zones.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "cluster/health/may_fail.h"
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

struct ZoneVoters {
  std::size_t all = 0;
  std::size_t working = 0;
};

// Keyed by display name. A node without a zone is a separate failure domain.
std::map<std::string, ZoneVoters> voters_by_zone(const ClusterReport& report) {
  const std::vector<RingSlot>& slots = report.state->ring.slots;
  std::map<std::string, ZoneVoters> zones;
  for (const NodeReport& node : report.nodes) {
    if (!node.is_voter) continue;
    const auto slot = std::ranges::find(slots, node.id, &RingSlot::node);
    const std::string& zone = slot != slots.end() ? slot->zone : node.zone;
    ZoneVoters& voters = zones[zone.empty() ? "node " + node.name : "zone " + zone];
    ++voters.all;
    if (node.is_up && node.voter_failure.empty() && !node.is_metadata_full) ++voters.working;
  }
  return zones;
}

// The first zone without which the others have no majority, counting `member` of each.
std::optional<std::string> needed_zone(const std::map<std::string, ZoneVoters>& zones,
                                       std::size_t ZoneVoters::* member) {
  std::size_t all = 0;
  std::size_t counted = 0;
  for (const auto& [name, voters] : zones) {
    all += voters.all;
    counted += voters.*member;
  }
  for (const auto& [name, voters] : zones) {
    if (counted - voters.*member <= all / 2)
      return fmt::format("{} has {} of {} metadata voters", name, voters.all, all);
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

void explain_failed_zones(const ClusterReport& report, Verdict& verdict) {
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
    if (std::ssize(nodes) > least_parity(report)) verdict.is_readable = false;
    verdict.add_reason({ProblemKind::zone_placement},
                       fmt::format("{} nodes of zone {} have failed, and some data may be "
                                   "unreadable: {}",
                                   nodes.size(), zone, *reason));
  }
}

// Every chunk still has all the parity of its scheme.
bool has_all_shards(const ClusterReport& report) {
  return report.state->repair_pending == 0 && data_tolerance(report).shards >= least_parity(report);
}

}  // namespace

bool has_full_zone(const ClusterReport& report) {
  if (!report.state || !report.state->has_strict_zones) return false;
  const auto ring = ring::Ring::make(report.state->ring);
  if (!ring || !ring->has_shared_zones()) return false;
  const auto has_room = [](const shard::DriveInfo& drive) {
    return drive.state == shard::DriveState::ok || drive.state == shard::DriveState::near_full;
  };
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

void judge_zones(const ClusterReport& report, Verdict& verdict) {
  if (!report.state) return;
  const meta::ClusterState& state = *report.state;
  const auto is_named = [](const RingSlot& slot) { return !slot.zone.empty(); };
  if (std::ranges::none_of(state.ring.slots, is_named)) return;
  const auto ring = ring::Ring::make(state.ring);
  if (!ring) return;
  verdict.zone_failures_left = 0;
  if (ring->has_shared_zones()) explain_failed_zones(report, verdict);
  const auto warn = [&verdict](ProblemKind kind, const std::string& reason) {
    verdict.add_warning({kind}, "the cluster may not survive the loss of a zone: " + reason);
  };
  const std::map<std::string, ZoneVoters> voters = voters_by_zone(report);
  std::optional<std::string> obstacle = scheme_obstacle(report, *ring);
  if (!obstacle) obstacle = needed_zone(voters, &ZoneVoters::all);
  if (obstacle) return warn(ProblemKind::zone_layout, *obstacle);
  std::set<std::string> names;
  const bool is_any_shared = std::ranges::any_of(state.ring.slots, [&](const RingSlot& slot) {
    return is_named(slot) && !names.insert(slot.zone).second;
  });
  if (!is_any_shared) {
    // Voters outside this pool may still share a zone.
    const bool do_voters_share =
        std::ranges::any_of(voters, [](const auto& zone) { return zone.second.all > 1; });
    if (!do_voters_share)
      verdict.zone_failures_left = verdict.failures_left;
    else if (!needed_zone(voters, &ZoneVoters::working))
      verdict.zone_failures_left = std::min(verdict.failures_left, 1U);
    return;
  }
  // Apply does not check the zones of a ring by drive.
  if (ring->is_by_drive()) return warn(ProblemKind::zone_layout, "the ring places shards by drive");
  if (const auto reason = placement_obstacle(report)) {
    if (state.misplaced_count == 0) return warn(ProblemKind::zone_placement, *reason);
    const std::string text = "the cluster may not survive the loss of a zone: " + *reason;
    if (state.has_strict_zones)
      verdict.add_reason({ProblemKind::zone_placement}, text);
    else
      verdict.add_reason({.advice = &kLenientZonesAdvice}, text);
    return;
  }
  // The reasons for anything else are reported already.
  if (verdict.failures_left > 0 && has_all_shards(report) &&
      !needed_zone(voters, &ZoneVoters::working))
    verdict.zone_failures_left = 1;
}

}  // namespace predastore::cluster
