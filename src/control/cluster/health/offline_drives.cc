#include "cluster/health/offline_drives.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/count_text.h"

namespace predastore::cluster {
namespace {

constexpr Advice kOfflineDataAdvice{
    "data_unavailable",
    "Mount or reconnect the failed drives, and keep the affected objects. If a disk is destroyed, "
    "replace or remove its drive; `heal lost` then lists the losses.",
    nullptr, true};

constexpr Advice kUnexaminedDataAdvice{
    "data_unavailable", "Resume repair, and keep the affected objects and any replaced drives.",
    "heal resume", true};

bool lacks_intact_shards(const meta::RepairItem& item) {
  std::size_t intact = 0;
  for (std::size_t role = 0; role < item.layout.places.size(); ++role) {
    const ShardPlace& place = item.layout.places[role];
    const bool is_reported =
        std::ranges::count(item.damaged, ShardRole{static_cast<std::uint8_t>(role)}) > 0;
    if (!place.is_stored || (!place.is_missing && !is_reported)) ++intact;
  }
  return intact < item.layout.rs.data_shards;
}

// For the part of the queue that the report does not contain.
std::uint64_t unreadable_by_leader(const ClusterReport& report) {
  for (const NodeReport& node : report.nodes) {
    if (report.leader != node.id || !has_offline_drive(report)) continue;
    const repair::HealProgress& progress = node.heal.progress;
    const std::uint64_t count = progress.chunks_by_redundancy.front();
    const auto lost =
        std::max<std::uint64_t>(progress.chunks_unrepairable, report.acknowledged_chunks.size());
    return count - std::min(count, lost);
  }
  return 0;
}

// Otherwise repair reads these chunks within seconds, and reports the result.
void explain_unexamined_data(const ClusterReport& report, Verdict& verdict) {
  if (!report.state || !report.state->is_heal_paused) return;
  const auto count = std::ranges::count_if(report.waiting, lacks_intact_shards);
  if (count == 0) return;
  verdict.is_readable = false;
  verdict.add_reason({.advice = &kUnexaminedDataAdvice},
                     fmt::format("{} may have too few intact shards, and repair is paused",
                                 count_text(static_cast<std::uint64_t>(count), "chunk", "chunks")));
}

}  // namespace

bool is_offline(const shard::DriveInfo& drive) {
  return drive.state == shard::DriveState::failed || drive.state == shard::DriveState::rebuilding;
}

bool has_offline_drive(const ClusterReport& report) {
  return std::ranges::any_of(report.nodes, [](const NodeReport& node) {
    return std::ranges::any_of(node.drives, is_offline);
  });
}

bool may_be_on_offline_drive(const ClusterReport& report, const ChunkLayout& layout) {
  const auto is_candidate = [&layout](const shard::DriveInfo& drive) {
    return drive.pool == layout.pool && is_offline(drive);
  };
  return std::ranges::any_of(layout.places, [&](const ShardPlace& place) {
    const auto node = std::ranges::find(report.nodes, place.node, &NodeReport::id);
    return place.is_stored && !place.is_missing && node != report.nodes.end() &&
           std::ranges::any_of(node->drives, is_candidate);
  });
}

void explain_offline_data(const ClusterReport& report, Verdict& verdict) {
  std::uint64_t count = 0;
  for (const meta::RepairItem& item : report.waiting) {
    if (lacks_intact_shards(item) && may_be_on_offline_drive(report, item.layout)) ++count;
  }
  if (verdict.repair_pending > report.waiting.size())
    count = std::max(count, unreadable_by_leader(report));
  if (count == 0) return explain_unexamined_data(report, verdict);
  verdict.is_readable = false;
  verdict.add_reason({.advice = &kOfflineDataAdvice},
                     fmt::format("{} too few intact shards while drives are offline",
                                 count_text(count, "chunk has", "chunks have")));
}

}  // namespace predastore::cluster
