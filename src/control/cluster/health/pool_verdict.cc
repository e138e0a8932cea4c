#include "cluster/health/pool_verdict.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/size_text.h"
#include "cluster/health/drive_space.h"
#include "cluster/health/may_fail.h"
#include "cluster/health/node_status.h"
#include "cluster/health/offline_drives.h"
#include "cluster/health/pool_report.h"
#include "cluster/health/repair_outlook.h"
#include "cluster/health/scheme_checks.h"
#include "cluster/health/zones.h"
#include "model/rs_scheme.h"
#include "shard/drives/replaced_drive.h"

namespace predastore::cluster {
namespace {

constexpr Advice kOverflowAdvice{"pool_overflowing",
                                 "Delete or transition objects, or add drives to the pool. The "
                                 "data returns when there is space.",
                                 "pool ls"};
constexpr Advice kPoolRingAdvice{
    "pool_changing",
    "The leader updates the ring within seconds. If the problem remains, check its log and the "
    "node's drives.",
    "drive ls --node {0}"};
constexpr Advice kUncheckedDataAdvice{
    "data_unavailable",
    "Wait until the new or returned drives have been checked. If they replace drives that still "
    "exist, mount those at other paths, and run `predastore drive add PATH` for each.",
    "heal status", true};
constexpr Advice kBalancingAdvice{
    "balancing_available",
    "Enable balancing, which moves data in the background. To keep the current weights, set "
    "it to `off`.",
    "cluster set --balancing on"};

bool has_room(const shard::DriveInfo& drive) {
  return drive.state == shard::DriveState::ok || drive.state == shard::DriveState::near_full;
}

// Where new shards of one chunk can go: nodes that are up and have a drive with room left, or such
// drives, where a node may have several of its shards.
std::size_t places_with_room(const ClusterReport& report) {
  std::size_t places = 0;
  for (const NodeReport& node : report.nodes) {
    if (!node.is_up || !node.may_hold_data) continue;
    const auto drives = static_cast<std::size_t>(std::ranges::count_if(node.drives, has_room));
    places += node.drives.empty() && !report.pool
                  ? 1
                  : std::min<std::size_t>(drives, report.shards_on_one_node);
  }
  return places;
}

std::size_t ring_node_count(const ClusterReport& report) {
  return static_cast<std::size_t>(std::ranges::count_if(report.nodes, &NodeReport::may_hold_data));
}

// Existing buckets may have a wider scheme than new ones.
std::size_t widest_write(const ClusterReport& report) {
  std::size_t width = report.rs.width();
  for (const RsConfig rs : report.stored_schemes) {
    if (report.shards_on_one_node == 1 && rs.width() <= ring_node_count(report))
      width = std::max<std::size_t>(width, rs.width());
  }
  return width;
}

// A write may omit the shards of nodes and drives that are down, but not those of full ones,
// unless their node has a failed drive.
std::size_t places_required(const ClusterReport& report) {
  std::size_t down = 0;
  for (const NodeReport& node : report.nodes) {
    if (!node.may_hold_data) continue;
    const std::size_t places = report.shards_on_one_node;
    const auto open = static_cast<std::size_t>(std::ranges::count_if(node.drives, has_room));
    const std::size_t working =
        std::min(places, std::ranges::any_of(node.drives, is_offline) ? open : node.drives.size());
    if (!node.is_up) {
      down += places;
    } else if (!node.drives.empty()) {
      down += std::min(places, node.drives.size()) - working;
    }
  }
  const std::size_t width = widest_write(report);
  return std::max(report.write_quorum, width - std::min(width, down));
}

std::size_t drive_count(const ClusterReport& report) {
  std::size_t count = 0;
  for (const NodeReport& node : report.nodes) count += node.drives.size();
  return count;
}

bool is_any_full(const ClusterReport& report) {
  return std::ranges::any_of(report.nodes, [](const NodeReport& node) {
    return std::ranges::any_of(node.drives, [](const shard::DriveInfo& drive) {
      return drive.state == shard::DriveState::full;
    });
  });
}

bool has_space(const ClusterReport& part) {
  return places_with_room(part) >= places_required(part) &&
         (!is_any_full(part) || !has_full_zone(part));
}

std::optional<Pool> overflow_target(const ClusterReport& full,
                                    const std::vector<ClusterReport>& parts) {
  if (!full.pool || !full.state) return std::nullopt;
  for (const Pool pool : full.state->pools.overflow_of(*full.pool)) {
    const auto part = std::ranges::find(parts, std::optional{pool}, &ClusterReport::pool);
    if (part != parts.end() && has_space(*part)) return pool;
  }
  return std::nullopt;
}

std::string no_space_text(const ClusterReport& part) {
  const bool is_by_drive = part.shards_on_one_node > 1;
  std::string hint;
  if (part.pool)
    hint =
        fmt::format(". To use another pool meanwhile, run `predastore pool set {} --overflow POOL`",
                    part.pool->name());
  else if (ring_node_count(part) < part.nodes.size())
    hint = ". Nodes outside the ring need `ring assign`";
  const bool has_outage = std::ranges::any_of(part.nodes, [](const NodeReport& node) {
    return node.may_hold_data &&
           (!node.is_up || std::ranges::any_of(node.drives, [](const auto& drive) {
             return drive.state == shard::DriveState::failed && !shard::is_out_of_space(drive);
           }));
  });
  const char* const outage_remedy = "Bring back the missing nodes and drives";
  if (has_full_zone(part))
    return fmt::format(
        "new objects{} are rejected: a zone is full, and the others would hold too many shards. "
        "{}, or add drives or nodes to that zone{}",
        in_pool(part), has_outage ? outage_remedy : "Delete objects", hint);
  const std::string scope =
      places_with_room(part) >= std::max<std::size_t>(part.write_quorum, part.rs.width())
          ? fmt::format(" by the widest scheme in use; {} still fits", to_text(part.rs))
          : "";
  const char* remedy =
      does_deleting_help(part) ? "Delete objects" : "Free space on their file systems";
  if (has_outage) remedy = outage_remedy;
  return fmt::format(
      "new objects{} are rejected: {} of {} {} have free space, and {} are required{}. "
      "{}, or add drives or nodes{}",
      in_pool(part), places_with_room(part),
      is_by_drive ? drive_count(part) : ring_node_count(part), is_by_drive ? "drives" : "nodes",
      places_required(part), scope, remedy, hint);
}

void judge_space(const ClusterReport& part, const std::vector<ClusterReport>& parts,
                 Verdict& verdict) {
  const Pool pool = part.pool.value_or(Pool{});
  const auto space = part.space.find(pool);
  if (part.is_balancing_undecided && space != part.space.end() &&
      space->second.balancing_gain_bytes > 0)
    verdict.add_warning({.advice = &kBalancingAdvice},
                        fmt::format("balancing would make space for about {} more{}, because the "
                                    "weights of the nodes do not match their sizes",
                                    size_text(space->second.balancing_gain_bytes), in_pool(part)));
  verdict.is_full = is_any_full(part) && !has_space(part);
  if (!verdict.is_full || !part.is_selected) return;
  verdict.overflows_to = overflow_target(part, parts);
  verdict.is_writable = verdict.overflows_to.has_value();
  if (verdict.overflows_to)
    verdict.add_warning({.advice = &kOverflowAdvice},
                        fmt::format("pool {} is full: new data overflows to pool {}", pool.name(),
                                    verdict.overflows_to->name()));
  else
    verdict.add_reason({ProblemKind::no_space}, no_space_text(part));
}

bool has_suspect_drive(const NodeReport& node) {
  return node.may_hold_data && std::ranges::any_of(node.drives, shard::is_suspect);
}

// Why data may be unreadable although enough shards seem to exist.
const char* doubt_about_reads(const ClusterReport& part) {
  if (may_lack_narrowed_chunks(part))
    return "with one parity shard may be unreadable if they were written before this outage";
  const auto has_unqueued_damage = [](const NodeReport& node) {
    return node.heal.reports_waiting > 0 || has_suspect_drive(node);
  };
  if (has_unprotected_chunks(part) && std::ranges::any_of(part.nodes, has_unqueued_damage))
    return "without parity may be unreadable, because damage was found";
  return nullptr;
}

ProblemCause cause_of_unavailable_data(const ClusterReport& part) {
  const auto can_return = [](const NodeReport& node) {
    return (node.may_hold_data && !node.is_up) || std::ranges::any_of(node.drives, is_offline);
  };
  const auto has_unchecked_drive = [](const NodeReport& node) {
    return std::ranges::any_of(node.drives, &shard::DriveInfo::is_unreconciled);
  };
  if (std::ranges::none_of(part.nodes, can_return) &&
      std::ranges::any_of(part.nodes, has_unchecked_drive))
    return {.advice = &kUncheckedDataAdvice};
  return {ProblemKind::data_unavailable};
}

void judge_redundancy(const ClusterReport& part, Verdict& verdict) {
  Tolerance data = data_tolerance(part);
  if (part.pool && part.chunk_count == 0) data.shards = std::max(0, data.shards);
  if (data.shards < 0)
    verdict.add_reason(
        cause_of_unavailable_data(part),
        fmt::format("some data{} has too few shards on nodes that are up", in_pool(part)));
  if (!part.state) return;
  verdict.repair_pending = part.state->repair_pending;
  if (data.shards < 0) return;
  verdict.state = State::healthy;
  const int voters = voters_to_spare(part);
  verdict.data_nodes_to_spare = data.nodes;
  verdict.failures_left = static_cast<std::uint32_t>(std::max(0, std::min(data.nodes, voters)));
  // A drive with metadata takes a voter along, or a copy. Where none can be spared, may_fail
  // names it.
  const int spare = voters > 0 ? voters : copied_drives_to_spare(part);
  verdict.drive_failures_left =
      static_cast<std::uint32_t>(spare > 0 ? std::min(data.shards, spare) : data.shards);
  const char* const doubt = doubt_about_reads(part);
  verdict.is_readable = doubt == nullptr;
  if (doubt != nullptr)
    verdict.add_reason({ProblemKind::redundancy_unverified},
                       fmt::format("objects{} {}", in_pool(part), doubt));
}

// A lost drive is otherwise only a warning, because its shards are in the repair queue.
void explain_lost_members(const ClusterReport& part, Verdict& verdict) {
  for (const NodeReport& node : part.nodes) {
    if (node.may_hold_data && has_only_failed_drives(node.drives) &&
        std::ranges::all_of(node.drives, shard::is_accounted_for))
      verdict.add_reason({ProblemKind::drive_failed, node.name, node.drives.front().place},
                         fmt::format("node {} has no working drive{}", node.name, in_pool(part)));
  }
}

Verdict judge_pool(const ClusterReport& part, const std::vector<ClusterReport>& parts) {
  Verdict verdict;
  if (part.pool) explain_lost_members(part, verdict);
  judge_space(part, parts, verdict);
  judge_redundancy(part, verdict);
  if (part.state) judge_schemes(part, parts, verdict);
  judge_zones(part, verdict);
  // The verdict of the cluster explains these.
  const auto is_faulty = [](const NodeReport& node) {
    return has_suspect_drive(node) || (node.may_hold_data && !(node.is_up && node.is_drive_good));
  };
  if (!verdict.reasons.empty() || verdict.repair_pending > 0 || is_redundancy_unknown(part) ||
      std::ranges::any_of(part.nodes, is_faulty))
    verdict.state = std::max(verdict.state, State::degraded);
  verdict.may_fail = may_fail(part, verdict);
  for (auto& [text, cause] : verdict.causes) {
    if (part.pool && cause.node.empty()) cause.resource = part.pool->name();
  }
  return verdict;
}

void take_worse(const Verdict& pool, Verdict& all) {
  if (pool.state == State::unavailable) all.state = State::unavailable;
  all.is_readable = all.is_readable && pool.is_readable;
  all.is_writable = all.is_writable && pool.is_writable;
  all.failures_left = std::min(all.failures_left, pool.failures_left);
  all.drive_failures_left = std::min(all.drive_failures_left, pool.drive_failures_left);
  all.data_nodes_to_spare = std::min(all.data_nodes_to_spare, pool.data_nodes_to_spare);
  if (const auto zones = pool.zone_failures_left)
    all.zone_failures_left = std::min(all.zone_failures_left.value_or(*zones), *zones);
  for (const std::string& text : pool.reasons) {
    if (!all.causes.contains(text)) all.add_reason(pool.causes.at(text), text);
  }
  for (const std::string& text : pool.warnings) {
    if (!all.causes.contains(text)) all.add_warning(pool.causes.at(text), text);
  }
}

}  // namespace

void judge_pools(const std::vector<ClusterReport>& parts, Verdict& verdict) {
  // The pool of new buckets is always in use, and replaces these values.
  verdict.state = State::healthy;
  verdict.is_readable = true;
  verdict.failures_left = verdict.drive_failures_left = UINT32_MAX;
  verdict.data_nodes_to_spare = INT32_MAX;
  for (const ClusterReport& part : parts) {
    verdict.pools.push_back(judge_pool(part, parts));
    if (part.is_used) take_worse(verdict.pools.back(), verdict);
  }
}

void check_pool_rings(const ClusterReport& report, Verdict& verdict) {
  if (!report.state) return;
  const meta::ClusterState& state = *report.state;
  const std::vector<RingRecord> rings = state.rings();
  for (const NodeReport& node : report.nodes) {
    const auto has_node = [&node](const RingSlot& slot) {
      return slot.node == node.id && (slot.weight > 0 || slot.is_vacant);
    };
    if (node.drives.empty() || std::ranges::none_of(state.ring.slots, has_node)) continue;
    std::set<Pool> changing;
    for (const shard::DriveInfo& drive : node.drives) {
      if (drive.pool.is_default() || drive.is_leaving || drive.state != shard::DriveState::ok)
        continue;
      const RingRecord* const ring = state.ring_of(drive.pool);
      if (ring == nullptr || std::ranges::count(ring->slots, node.id, &RingSlot::node) == 0)
        changing.insert(drive.pool);
    }
    for (const RingRecord& ring : rings) {
      const auto slot = std::ranges::find_if(ring.slots, has_node);
      if (slot != ring.slots.end() && !slot->is_vacant &&
          std::ranges::count(node.drives, ring.pool, &shard::DriveInfo::pool) == 0)
        changing.insert(ring.pool);
    }
    for (const Pool pool : changing)
      verdict.add_reason({.node = node.name, .advice = &kPoolRingAdvice},
                         fmt::format("the ring of pool {} does not match the drives of node {}",
                                     pool.name(), node.name));
  }
}

}  // namespace predastore::cluster
