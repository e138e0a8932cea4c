#include "cluster/health/needs.h"

#include <algorithm>
#include <map>
#include <set>

#include "base/text.h"
#include "cluster/health/pool_report.h"
#include "cluster/health/repair_outlook.h"
#include "cluster/health/self_report_checks.h"
#include "cluster/health/zones.h"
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

// None unless the placement rule spreads these shards over zones.
std::optional<int> zone_limit_of(const ClusterReport& report, const Spread& spread) {
  if (!report.state || !has_zones(report) || spread.shards_on_one_node > 1) return std::nullopt;
  const auto ring = ring::Ring::make(report.state->ring);
  if (!ring || !ring->has_shared_zones()) return std::nullopt;
  // The ring of a pool follows a change of zones with a delay.
  const auto has_new_zone = [&report](const NodeReport& node) {
    return !node.zone.empty() && node.zone != zone_of(report, node);
  };
  if (report.pool && std::ranges::any_of(report.nodes, has_new_zone)) return std::nullopt;
  return static_cast<int>(ring::zone_limit(ring->drives(), spread.rs));
}

// The same for all nodes, given that a zone holds at most `zone_limit` shards.
int shards_away_in_zones(const ClusterReport& report, int zone_limit) {
  std::map<std::string, int> by_zone;
  int away = 0;
  for (const NodeReport& node : report.nodes) {
    const std::string zone = zone_of(report, node);
    (zone.empty() ? away : by_zone[zone]) += shards_away(report, node, 1);
  }
  for (const auto& [zone, count] : by_zone) away += std::min(count, zone_limit);
  return away;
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
Need whole_chunks(const ClusterReport& report, const Spread& spread) {
  int away = 0;
  for (const NodeReport& node : report.nodes)
    away += shards_away(report, node, spread.shards_on_one_node);
  const int parity = spread.rs.parity_shards;
  Need need{.kind = NeedKind::chunks,
            .spare = parity - std::min(away, static_cast<int>(spread.rs.width())),
            .per_node_max = spread.shards_on_one_node};
  int doubtful = suspect_shards(report, spread);
  if (const auto& state = report.state) {
    doubtful += static_cast<int>(state->unsettled_nodes.size()) * spread.shards_on_one_node;
    if (const auto limit = zone_limit_of(report, spread)) {
      // Substitutes can overfill a zone. Until apply has found none, the limit promises nothing,
      // and check_zones() reports that the data may be unreadable.
      const int spare = parity - shards_away_in_zones(report, *limit);
      const bool is_verified = state->is_placement_checked && state->misplaced_count == 0;
      need.spare = std::max(need.spare, is_verified ? spare : std::min(spare, 0));
      if (is_verified) need.per_zone_max = *limit;
    }
  }
  // Only reads can show that a chunk with doubtful shards is unreadable.
  need.spare = std::min(need.spare, std::max(0, need.spare - doubtful));
  return need;
}

// A chunk that was narrowed in this outage has no shard on a node that is down. One from an earlier
// outage may have several, and the report cannot tell them apart.
bool is_narrowed_beyond_parity(const ClusterReport& report, const Spread& spread) {
  if (!report.state || report.state->conversion_pending == 0 || spread.rs == report.rs)
    return false;
  const auto is_origin = [&spread](const Spread& each) { return narrowed(each.rs) == spread.rs; };
  return std::ranges::any_of(spreads_of(report), is_origin) &&
         whole_chunks(report, spread).spare < 0;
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
           shard::short_id(drive.id) == place.drive;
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

// The drives of the pool that may have shards, by node.
using Candidates = std::map<NodeId, std::vector<Holder>>;

Need queued_chunk(const meta::RepairItem& item, const std::map<NodeId, const NodeReport*>& nodes,
                  const Layout& layout, Candidates& candidates) {
  const ChunkLayout& chunk = item.layout;
  int present = 0;
  int unsure = 0;
  std::map<NodeId, std::vector<ShortDriveId>> held;
  for (std::size_t role = 0; role < chunk.places.size(); ++role) {
    const ShardPlace& place = chunk.places[role];
    // A damaged shard may be partly readable, but it provides no redundancy.
    const bool is_damaged =
        std::ranges::count(item.damaged, ShardRole{static_cast<std::uint8_t>(role)}) > 0;
    if (!place.is_stored) {
      ++present;  // a role without bytes is known to be zero, wherever it would be
    } else if (!place.is_missing && !is_damaged && is_there(place, nodes) &&
               !may_be_on_suspect_drive(place, *nodes.at(place.node))) {
      ++present;
      held[place.node].push_back(place.drive);
    } else if (!place.is_missing && (is_there(place, nodes) || may_be_there(place, nodes))) {
      ++unsure;
    }
  }
  // It waits for a reason: where all seems to be there, one shard is not.
  const auto width = static_cast<int>(chunk.places.size());
  Need need{.kind = NeedKind::queued_chunk,
            .spare = std::min(present, width - 1) - chunk.rs.data_shards,
            .per_node_max = 1};
  // Only reads can show that such a chunk is unreadable.
  if (need.spare < 0) need.spare = std::min({0, need.spare + unsure, chunk.rs.parity_shards - 1});
  for (const auto& [node, drives] : held) {
    need.per_node_max = std::max(need.per_node_max, static_cast<int>(drives.size()));
    for (const ShortDriveId drive : drives) {
      const auto is_named = [&](const Holder& holder) {
        return shard::short_id(layout.drives[holder.drive.value_or(0)].id) == drive;
      };
      // A shard whose drive is unknown may be on any.
      const std::vector<Holder>& all = candidates[node];
      if (const auto named = std::ranges::find_if(all, is_named);
          drive != ShortDriveId{} && named != all.end())
        need.holders.push_back(*named);
      else
        need.holders.insert(need.holders.end(), all.begin(), all.end());
    }
  }
  return need;
}

// The leader promotes one node at a time, and the first promotion makes both voters necessary.
bool may_promote_second_voter(const ClusterReport& report) {
  return std::ranges::count_if(report.nodes, &NodeReport::is_voter) == 1 &&
         std::ranges::count_if(report.nodes, &NodeReport::is_up) >= 3;
}

struct CopyCounts {
  bool are_wanted = false;
  int passive = 0;  // that are in sync
  int spare = 0;    // drives that may fail; both the copies and their witnesses limit it
};

CopyCounts count_copies(const ClusterReport& report, const NodeReport& node) {
  CopyCounts counts;
  if (node.is_self)
    counts = {report.copies.wanted > 1, static_cast<int>(report.copies.whole) - 1,
              static_cast<int>(report.copies.drives_to_spare)};
  else if (node.own)
    counts = {node.own->copies_problem.has_value(),
              static_cast<int>(node.own->metadata_copy_drives.size()),
              static_cast<int>(node.own->metadata_drives_to_spare)};
  counts.are_wanted = counts.are_wanted || counts.passive > 0 || counts.spare > 0;
  return counts;
}

// How many drives the node can lose without losing the metadata, if it is the only voter.
int copies_to_spare(const ClusterReport& report, const NodeReport& node) {
  if (!node.is_voter || std::ranges::count_if(report.nodes, &NodeReport::is_voter) != 1) return 0;
  return count_copies(report, node).spare;
}

std::vector<std::size_t> find_listed(const Layout& layout, const NodeReport& node,
                                     std::vector<std::string> SelfReport::* list) {
  std::vector<std::size_t> drives;
  for (std::size_t i = 0; node.own && i < layout.drives.size(); ++i) {
    if (layout.drives[i].node == node.id &&
        std::ranges::count((*node.own).*list, to_hex(layout.drives[i].id.span())) > 0)
      drives.push_back(i);
  }
  return drives;
}

// The drives of the node, or those in one pool.
std::vector<Holder> drives_of(const NodeReport& node, const Layout& layout,
                              std::optional<Pool> pool) {
  std::vector<Holder> holders;
  for (std::size_t i = 0; i < layout.drives.size(); ++i) {
    const Layout::Drive& drive = layout.drives[i];
    if (drive.node == node.id && (!pool || pool == drive.pool)) holders.push_back({node.id, i});
  }
  return holders;
}

// A node with copies needs a majority of the witnesses, which record the newest copy. These are all
// its drives, or those in the pool of the copies. A failed drive remains a witness.
void add_witness_needs(const NodeReport& node, const CopyCounts& copies, const Layout& layout,
                       std::vector<Need>& needs) {
  std::set<std::optional<Pool>> groups{std::nullopt};
  for (const std::size_t i : find_listed(layout, node, &SelfReport::metadata_copy_drives))
    groups.insert(layout.drives[i].pool);
  for (const std::optional<Pool>& pool : groups) {
    Need need{NeedKind::metadata_copies, copies.spare, drives_of(node, layout, pool)};
    const auto all = pool ? std::ranges::count(node.drives, *pool, &shard::DriveInfo::pool)
                          : std::ssize(node.drives);
    // If the witnesses limit the reported figure, it is exact.
    if (copies.spare >= copies.passive)
      need.spare = std::max(need.spare, static_cast<int>(std::ssize(need.holders) - all / 2 - 1));
    needs.push_back(std::move(need));
  }
}

// A start needs one copy.
Need one_copy(const NodeReport& node, int spare, const Layout& layout) {
  Need copies{NeedKind::metadata_copies, spare};
  for (const std::size_t i : find_listed(layout, node, &SelfReport::metadata_copy_drives))
    copies.holders.push_back({node.id, i});
  const auto active = find_listed(layout, node, &SelfReport::data_directory_drives);
  if (copies.holders.empty())
    copies.holders = drives_of(node, layout, std::nullopt);
  else if (!active.empty())
    copies.holders.push_back({node.id, active.front()});
  return copies;
}

}  // namespace

Layout layout_of(const ClusterReport& report) {
  Layout layout;
  std::map<std::string, std::size_t> zones;
  for (const NodeReport& node : report.nodes) {
    Layout::Node& entry = layout.nodes[node.id];
    const std::string zone = zone_of(report, node);
    entry.zone =
        zone.empty() ? layout.nodes.size() : zones.emplace(zone, layout.nodes.size()).first->second;
    if (!node.is_up) continue;
    const std::size_t first = layout.drives.size();
    std::map<std::uint64_t, std::size_t> disks;
    if (node.drives.empty() && !has_pools(report)) layout.drives.push_back({node.id, first});
    for (const shard::DriveInfo& drive : node.drives) {
      if (drive.state == shard::DriveState::failed) continue;
      std::size_t disk = layout.drives.size();
      if (const std::uint64_t domain = drive.status.failure_domain(); domain != 0)
        disk = disks.emplace(domain, disk).first->second;
      layout.drives.push_back({node.id, disk, drive.pool, drive.id, drive.place});
    }
    // A node with metadata copies restarts from another drive.
    if (copies_to_spare(report, node) > 0 && !may_promote_second_voter(report)) continue;
    entry.vital_drives = find_listed(layout, node, &SelfReport::data_directory_drives);
    // The first drive stands in for an unknown one, and for a system disk.
    if (entry.vital_drives.empty() && first < layout.drives.size()) entry.vital_drives = {first};
  }
  return layout;
}

std::vector<Need> common_needs(const ClusterReport& report, const Layout& layout) {
  if (!report.state) return {{NeedKind::voters, -1}};
  std::vector<Need> needs;
  Need running{NeedKind::new_voters};
  Need voters{NeedKind::voters};
  int votes = 0;
  for (const NodeReport& node : report.nodes) {
    if (node.is_up) running.holders.push_back({node.id});
    if (!node.is_voter) continue;
    ++votes;
    if (!node.is_up) continue;
    voters.holders.push_back({node.id});
    if (node.voter_failure.empty() && !node.is_metadata_full) ++voters.spare;
    if (const int spare = copies_to_spare(report, node); spare > 0)
      needs.push_back(one_copy(node, spare, layout));
  }
  voters.spare -= votes / 2 + 1;
  // The metadata was read, so it is available, although too few voters are sure to work.
  needs.push_back(voters.spare < 0 ? Need{NeedKind::intact_metadata} : voters);
  for (const NodeReport& node : report.nodes) {
    const CopyCounts copies = count_copies(report, node);
    if (node.is_up && node.is_voter && voters.spare == 0 && copies.are_wanted)
      add_witness_needs(node, copies, layout, needs);
  }
  if (may_promote_second_voter(report)) needs.insert(needs.begin(), running);
  const auto has_unqueued_damage = [](const NodeReport& node) {
    return node.heal.reports_waiting > 0;
  };
  // Chunks that were not examined may have lost any number of shards.
  if (!report.unverified.empty() || are_paths_doubtful(report) ||
      report.state->repair_pending > report.waiting.size() ||
      std::ranges::any_of(report.nodes, has_unqueued_damage))
    needs.push_back({NeedKind::unverified});
  return needs;
}

std::vector<Need> data_needs(const ClusterReport& part, const Layout& layout) {
  std::map<NodeId, const NodeReport*> nodes;
  for (const NodeReport& node : part.nodes) nodes[node.id] = &node;
  Candidates candidates;
  std::vector<Holder> holders;
  for (std::size_t i = 0; i < layout.drives.size(); ++i) {
    const Layout::Drive& drive = layout.drives[i];
    if (part.pool && part.pool != drive.pool) continue;
    candidates[drive.node].push_back({drive.node, i});
    if (nodes.at(drive.node)->may_hold_data) holders.push_back({drive.node, i});
  }
  std::vector<Need> needs;
  for (const Spread& spread : spreads_of(part)) {
    Need& need = needs.emplace_back(whole_chunks(part, spread));
    need.holders = holders;
    if (is_narrowed_beyond_parity(part, spread) || (part.pool && part.chunk_count == 0))
      need.spare = std::max(0, need.spare);
  }
  for (const meta::RepairItem& item : part.waiting)
    needs.push_back(queued_chunk(item, nodes, layout, candidates));
  return needs;
}

bool has_unprotected_chunks(const ClusterReport& part) {
  return std::ranges::count(part.stored_schemes, 0, &RsConfig::parity_shards) > 0;
}

bool may_lack_narrowed_chunks(const ClusterReport& part) {
  return std::ranges::any_of(spreads_of(part), [&part](const Spread& spread) {
    return is_narrowed_beyond_parity(part, spread);
  });
}

}  // namespace predastore::cluster
