#include "cluster/health/may_fail.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <functional>
#include <map>

#include "base/codec.h"
#include "base/count_text.h"
#include "cluster/health/pool_report.h"
#include "cluster/health/repair_outlook.h"
#include "cluster/health/self_report_checks.h"
#include "model/degraded_writes.h"
#include "ring/ring.h"

namespace predastore::cluster {
namespace {

// Chunks of one scheme, of which a node has so many shards at most.
struct Spread {
  RsConfig rs;
  int shards_on_one_node = 1;
};

std::vector<Spread> spreads_of(const ClusterReport& report) {
  std::vector<Spread> spreads{{report.rs, static_cast<int>(report.shards_on_one_node)}};
  for (const RsConfig rs : report.stored_schemes) spreads.push_back({rs, 1});
  if (!report.state) return spreads;
  for (const meta::SharedNodes& shared : report.state->shared_nodes)
    spreads.push_back({shared.rs, static_cast<int>(shared.shards)});
  return spreads;
}

bool is_out(const shard::DriveInfo& drive) { return !shard::is_accounted_for(drive); }

// Shards of one chunk that cannot be had from the node now, in the worst case.
int shards_away(const ClusterReport& report, const NodeReport& node, int shards_on_it) {
  if (!node.may_hold_data || (node.is_up && node.is_drive_good)) return 0;
  const repair::Outage* outage = outage_of(report, node);
  if (outage != nullptr && outage->state == repair::OutageState::rebuilt) return 0;
  const auto drives = static_cast<int>(std::ranges::count_if(node.drives, is_out));
  return node.is_up && drives > 0 ? std::min(drives, shards_on_it) : shards_on_it;
}

// The same for all nodes, given that a zone holds no more shards than the placement rule allows.
int shards_away_in_zones(const ClusterReport& report, RsConfig rs, const ring::Ring& ring) {
  const std::vector<RingSlot>& slots = report.state->ring.slots;
  std::map<std::string, int> by_zone;
  int away = 0;
  for (const NodeReport& node : report.nodes) {
    const auto slot = std::ranges::find(slots, node.id, &RingSlot::node);
    const bool has_zone = slot != slots.end() && !slot->zone.empty();
    (has_zone ? by_zone[slot->zone] : away) += shards_away(report, node, 1);
  }
  const auto limit = static_cast<int>(ring::zone_limit(ring.drives(), rs));
  for (const auto& [zone, count] : by_zone) away += std::min(count, limit);
  return away;
}

// Substitutes can overfill a zone. Until apply has found none, no tolerance is claimed for the
// zones, and judge_zones() reports that the data may be unreadable.
int spare_with_zones(const ClusterReport& report, RsConfig rs, int spare_by_node) {
  const auto ring = ring::Ring::make(report.state->ring);
  if (!ring || !ring->has_shared_zones()) return spare_by_node;
  const int spare = rs.parity_shards - shards_away_in_zones(report, rs, *ring);
  const bool is_verified = report.state->is_placement_checked && report.state->misplaced_count == 0;
  return std::max(spare_by_node, is_verified ? spare : std::min(spare, 0));
}

// Of one chunk, in the worst case. A shard on a suspect drive may be readable, but provides no
// redundancy.
int suspect_shards(const ClusterReport& report, const Spread& spread) {
  int count = 0;
  for (const NodeReport& node : report.nodes) {
    if (!node.is_up || !node.may_hold_data) continue;
    const auto drives = static_cast<int>(std::ranges::count_if(node.drives, shard::is_suspect));
    const int counted = shards_away(report, node, spread.shards_on_one_node);
    count += std::min(drives, spread.shards_on_one_node - counted);
  }
  return count;
}

// Of chunks that are not in the repair queue: all their shards were made durable. Departed nodes
// have them still, as long as nobody has looked.
Tolerance whole_chunks(const ClusterReport& report, const Spread& spread) {
  int away = 0;
  for (const NodeReport& node : report.nodes)
    away += shards_away(report, node, spread.shards_on_one_node);
  int spare = static_cast<int>(spread.rs.parity_shards) -
              std::min(away, static_cast<int>(spread.rs.width()));
  if (away > 1 && spread.shards_on_one_node == 1 && report.state)
    spare = spare_with_zones(report, spread.rs, spare);
  // Whether a chunk with shards on nodes that are gone is still readable is not for a guess to
  // deny: reads find out.
  const int gone = report.state ? static_cast<int>(report.state->unsettled_nodes.size()) : 0;
  const int doubtful = gone * spread.shards_on_one_node + suspect_shards(report, spread);
  const int worst = std::min(spare, std::max(0, spare - doubtful));
  return {worst, std::max(0, worst) / spread.shards_on_one_node};
}

// A chunk that was narrowed in this outage has no shard on a node that is down. One from an earlier
// outage may have several, and the report cannot tell them apart.
bool is_narrowed_beyond_parity(const ClusterReport& report, const Spread& spread) {
  if (!report.state || report.state->conversion_pending == 0 || spread.rs == report.rs)
    return false;
  const auto is_origin = [&spread](const Spread& each) { return narrowed(each.rs) == spread.rs; };
  return std::ranges::any_of(spreads_of(report), is_origin) &&
         whole_chunks(report, spread).shards < 0;
}

bool is_there(const ShardPlace& place, const std::map<NodeId, const NodeReport*>& nodes) {
  const auto found = nodes.find(place.node);
  if (found == nodes.end() || !found->second->is_up) return false;
  const NodeReport& node = *found->second;
  // Where the drive is not known, it may be the one that is out of order.
  if (place.drive == ShortDriveId{} || node.drives.empty()) return node.is_drive_good;
  // One that was replaced or given up has nothing any more, however good the others are.
  const auto has_it = [&place](const shard::DriveInfo& drive) {
    return drive.state != shard::DriveState::failed && !is_out(drive) &&
           ShortDriveId{Decoder{drive.id.span()}.be<std::uint64_t>()} == place.drive;
  };
  return std::ranges::any_of(node.drives, has_it) && node.upkeep.drives_rolled_back == 0;
}

bool may_be_on_suspect_drive(const ShardPlace& place, const NodeReport& node) {
  return std::ranges::any_of(node.drives, [&place](const shard::DriveInfo& drive) {
    return shard::is_suspect(drive) &&
           (place.drive == ShortDriveId{} || place.drive == shard::short_id(drive.id));
  });
}

// Of a shard whose drive the layout does not name: it may be on one that works, or on one that is
// out of order.
bool may_be_there(const ShardPlace& place, const std::map<NodeId, const NodeReport*>& nodes) {
  const auto found = nodes.find(place.node);
  return found != nodes.end() && found->second->is_up && place.drive == ShortDriveId{} &&
         !std::ranges::all_of(found->second->drives, is_out);
}

Tolerance waiting_chunk(const meta::RepairItem& item,
                        const std::map<NodeId, const NodeReport*>& nodes) {
  const ChunkLayout& layout = item.layout;
  int present = 0;
  int unsure = 0;
  std::map<NodeId, int> by_node;
  for (std::size_t role = 0; role < layout.places.size(); ++role) {
    const ShardPlace& place = layout.places[role];
    // A damaged shard may be partly readable, but it provides no redundancy.
    const bool is_damaged =
        std::ranges::count(item.damaged, ShardRole{static_cast<std::uint8_t>(role)}) > 0;
    if (!place.is_stored) {
      ++present;  // a role without bytes is known to be zero, wherever it would be
    } else if (!place.is_missing && !is_damaged && is_there(place, nodes) &&
               !may_be_on_suspect_drive(place, *nodes.at(place.node))) {
      ++present;
      ++by_node[place.node];
    } else if (!place.is_missing && (is_there(place, nodes) || may_be_there(place, nodes))) {
      ++unsure;
    }
  }
  // It waits for a reason: where all seems to be there, one shard is not.
  const auto width = static_cast<int>(layout.places.size());
  Tolerance left{std::min(present, width - 1) - static_cast<int>(layout.rs.data_shards), 0};
  // Whether such a chunk is readable is not for a guess to deny: reads find out.
  if (left.shards < 0)
    left.shards = std::min({0, left.shards + unsure, layout.rs.parity_shards - 1});
  std::vector<int> held;
  for (const auto& [node, count] : by_node) held.push_back(count);
  std::ranges::sort(held, std::greater{});
  int spare = left.shards;
  for (const int count : held) {
    spare -= count;
    if (spare < 0) break;
    ++left.nodes;
  }
  return left;
}

std::string count_of(int count, const char* what) {
  return fmt::format("any {} {}{}", count, what, count == 1 ? "" : "s");
}

// The leader promotes one node at a time, and the first promotion makes both voters necessary.
bool may_promote_second_voter(const ClusterReport& report) {
  return std::ranges::count_if(report.nodes, &NodeReport::is_voter) == 1 &&
         std::ranges::count_if(report.nodes, &NodeReport::is_up) >= 3;
}

// A node without standby copies stops when the drive with its data directory fails. That drive is
// excluded if the metadata needs the node's vote, or a chunk the shards on its other drives.
std::string excluded_drives(const ClusterReport& report, const Verdict& verdict) {
  if (may_promote_second_voter(report))
    return " but those with a data directory, until three nodes vote";
  const bool has_copies = copied_drives_to_spare(report) > 0;
  const bool are_voters_needed = voters_to_spare(report) <= 0 && !has_copies;
  const bool are_nodes_needed =
      verdict.data_nodes_to_spare < static_cast<int>(verdict.drive_failures_left);
  std::vector<std::string> names;
  bool is_own = false;
  for (const NodeReport& node : report.nodes) {
    if (!node.is_up || (node.is_voter && has_copies)) continue;
    if (!(node.is_voter && are_voters_needed) && !(node.drives.size() > 1 && are_nodes_needed))
      continue;
    is_own = node.is_self;
    names.push_back(node.name);
  }
  if (names.empty()) return {};
  if (!are_voters_needed)
    return fmt::format(" but those with the data directory of {}", fmt::join(names, ", "));
  if (names.size() == 1 && is_own && !report.metadata_dir.empty())
    return fmt::format(" but the one with {}, which has the metadata", report.metadata_dir);
  return fmt::format(" but those with the metadata of {}", fmt::join(names, ", "));
}

// Why no node may fail although the ring has enough of them.
std::string shared_text(const ClusterReport& report) {
  if (report.shards_on_one_node > 1 || report.state->shared_nodes.empty()) return "no node";
  std::uint64_t chunks = 0;
  std::uint32_t shards = 0;
  for (const meta::SharedNodes& shared : report.state->shared_nodes) {
    chunks += shared.chunks;
    shards = std::max(shards, shared.shards);
  }
  return fmt::format("no node yet: {} of {} {} {}{} shards on one node", chunks,
                     count_text(report.state->layout_count, "chunk", "chunks"),
                     chunks == 1 ? "has" : "have", shards > 2 ? "up to " : "", shards);
}

// The schemes in use include those of garbage, such as the chunks that a migration has replaced.
std::string unprotected_text(const ClusterReport& report) {
  std::string text = "nothing: some chunks use 1+0, which has no redundancy";
  if (report.state && report.state->garbage_pending > 0)
    text +=
        ". Migrated and deleted chunks count until garbage collection, normally 2 to 3 minutes "
        "after `predastore job ls` shows all jobs as done";
  return text;
}

}  // namespace

// Chunks that were not examined may have lost any number of shards.
bool is_redundancy_unknown(const ClusterReport& report) {
  return !report.unverified.empty() || are_paths_doubtful(report) ||
         (report.state && report.state->repair_pending > report.waiting.size()) ||
         std::ranges::any_of(report.nodes,
                             [](const NodeReport& node) { return node.heal.reports_waiting > 0; });
}

bool has_unprotected_chunks(const ClusterReport& report) {
  return std::ranges::any_of(report.stored_schemes,
                             [](RsConfig rs) { return rs.parity_shards == 0; });
}

bool may_lack_narrowed_chunks(const ClusterReport& report) {
  return std::ranges::any_of(spreads_of(report), [&report](const Spread& spread) {
    return is_narrowed_beyond_parity(report, spread);
  });
}

int voters_to_spare(const ClusterReport& report) {
  int voters = 0;
  int up = 0;
  for (const NodeReport& node : report.nodes) {
    if (!node.is_voter) continue;
    ++voters;
    if (node.is_up && node.voter_failure.empty() && !node.is_metadata_full) ++up;
  }
  return up - (voters / 2 + 1);
}

int copied_drives_to_spare(const ClusterReport& report) {
  if (std::ranges::count_if(report.nodes, &NodeReport::is_voter) != 1) return 0;
  const NodeReport& voter = *std::ranges::find_if(report.nodes, &NodeReport::is_voter);
  if (voter.is_self) return static_cast<int>(report.copies.drives_to_spare);
  return voter.own ? static_cast<int>(voter.own->metadata_drives_to_spare) : 0;
}

Tolerance data_tolerance(const ClusterReport& report) {
  std::map<NodeId, const NodeReport*> nodes;
  for (const NodeReport& node : report.nodes) nodes[node.id] = &node;
  Tolerance worst{static_cast<int>(report.rs.parity_shards), static_cast<int>(nodes.size())};
  const auto take = [&worst](const Tolerance& one) {
    worst.shards = std::min(worst.shards, one.shards);
    worst.nodes = std::min(worst.nodes, one.nodes);
  };
  for (const Spread& spread : spreads_of(report))
    take(is_narrowed_beyond_parity(report, spread) ? Tolerance{0, 0}
                                                   : whole_chunks(report, spread));
  for (const meta::RepairItem& item : report.waiting) take(waiting_chunk(item, nodes));
  if (is_redundancy_unknown(report)) take({0, 0});
  return worst;
}

bool does_metadata_need_every_drive(const ClusterReport& report) {
  if (voters_to_spare(report) > 0) return false;
  const bool may_all_vote = may_promote_second_voter(report);
  return std::ranges::all_of(report.nodes, [may_all_vote](const NodeReport& node) {
    return !node.is_up || (node.drives.size() == 1 && (node.is_voter || may_all_vote));
  });
}

bool may_stop(const ClusterReport& report, const Verdict& verdict, NodeId id) {
  if (!verdict.is_readable || verdict.failures_left == 0) return false;
  // A second outage can leave all data readable, but too few nodes for a write.
  return std::ranges::all_of(pool_reports(report), [id](const ClusterReport& part) {
    std::size_t others = 0;
    std::size_t working = 0;
    for (const NodeReport& each : part.nodes) {
      if (each.id == id || !each.may_hold_data) continue;
      ++others;
      if (each.is_up && each.is_drive_good) ++working;
    }
    return !part.is_used || working == others ||
           working * part.shards_on_one_node >= part.write_quorum;
  });
}

std::string may_fail(const ClusterReport& report, const Verdict& verdict) {
  const auto nodes = static_cast<int>(verdict.failures_left);
  const auto drives = static_cast<int>(verdict.drive_failures_left);
  if (drives == 0) {
    if (report.state && report.rs.parity_shards == 0)
      return fmt::format("nothing: {}+0 has no redundancy", report.rs.data_shards);
    if (has_unprotected_chunks(report)) return unprotected_text(report);
    if (verdict.reasons.empty() && !report.pool && does_metadata_need_every_drive(report))
      return "nothing: each node has one drive, and the metadata cannot lose a voter";
    if (verdict.reasons.empty()) return "nothing more";
    return "nothing more: " + verdict.reasons.front();
  }
  const bool is_shared =
      report.state && (report.shards_on_one_node > 1 || !report.state->shared_nodes.empty());
  const auto zones = static_cast<int>(verdict.zone_failures_left.value_or(0));
  const std::string or_zones = zones > 0 ? ", or " + count_of(zones, "zone") : "";
  if (nodes > 0 && !is_shared) return count_of(nodes, "node") + or_zones;
  std::string text = count_of(drives, "drive") + excluded_drives(report, verdict);
  if (nodes > 0) return text + ", or " + count_of(nodes, "node") + or_zones;
  return text + "; " + (is_shared ? shared_text(report) : "no node");
}

}  // namespace predastore::cluster
