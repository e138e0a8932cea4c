#include "cluster/health/may_fail.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>

#include "base/count_text.h"
#include "cluster/health/needs.h"
#include "cluster/health/pool_report.h"

namespace predastore::cluster {
namespace {

std::string any_of(int count, const char* what) {
  return fmt::format("any {} {}{}", count, what, count == 1 ? "" : "s");
}

std::string excepted_drives(const ClusterReport& report, const Layout& layout,
                            const Tolerance& drives) {
  std::set<NodeId> nodes;
  std::set<NeedKind> kinds;
  for (const auto& [drive, kind] : drives.except) {
    nodes.insert(layout.drives[drive].node);
    kinds.insert(kind);
  }
  std::vector<std::string> names;
  for (const NodeReport& node : report.nodes) {
    if (nodes.contains(node.id)) names.push_back(node.name);
  }
  if (names.empty()) return {};
  if (kinds.contains(NeedKind::new_voters))
    return " but those with a data directory, until three nodes vote";
  if (!kinds.contains(NeedKind::voters))
    return fmt::format(" but those with the data directory of {}", fmt::join(names, ", "));
  if (nodes == std::set{report.self} && !report.metadata_dir.empty())
    return fmt::format(" but the one with {}, which has the metadata", report.metadata_dir);
  return fmt::format(" but those with the metadata of {}", fmt::join(names, ", "));
}

// Why no node may fail although the rings have enough of them; empty if they do not.
std::string awaited_spreading(std::span<const ClusterReport> parts) {
  std::uint64_t chunks = 0;
  std::uint64_t all = 0;
  std::uint32_t shards = 0;
  for (const ClusterReport& part : parts) {
    if (part.shards_on_one_node > 1 || !part.state) return {};
    all += part.state->layout_count;
    for (const meta::SharedNodes& shared : part.state->shared_nodes) {
      chunks += shared.chunks;
      shards = std::max(shards, shared.shards);
    }
  }
  if (shards == 0) return {};
  return fmt::format("{} of {} {} {}{} shards on one node", chunks,
                     count_text(all, "chunk", "chunks"), chunks == 1 ? "has" : "have",
                     shards > 2 ? "up to " : "", shards);
}

// Empty if a fault has used up the redundancy.
std::string why_nothing(std::span<const ClusterReport> parts, NeedKind limit, bool has_fault) {
  for (const ClusterReport& part : parts) {
    if (part.state && part.rs.parity_shards == 0)
      return fmt::format("{}+0 has no redundancy", part.rs.data_shards);
  }
  for (const ClusterReport& part : parts) {
    if (!has_unprotected_chunks(part)) continue;
    // The schemes in use include those of garbage, such as the chunks that a migration has
    // replaced.
    return std::string{"some chunks use 1+0, which has no redundancy"} +
           (part.state && part.state->garbage_pending > 0
                ? ". Migrated and deleted chunks count until garbage collection, normally 2 to 3 "
                  "minutes after `predastore job ls` shows all jobs as done"
                : "");
  }
  if (has_fault || limit != NeedKind::voters || parts.empty()) return {};
  if (!parts.front().pool) return "each node has one drive, and the metadata cannot lose a voter";
  return fmt::format(
      "each drive in {} has metadata, which cannot lose a voter",
      parts.size() == 1 ? "pool " + parts.front().pool.value_or(Pool{}).name() : "one pool");
}

std::string node_with_shared_disk(const ClusterReport& report, const Layout& layout) {
  std::map<std::size_t, int> counts;
  for (const Layout::Drive& drive : layout.drives) ++counts[drive.disk];
  const auto most = std::ranges::max_element(
      layout.drives, {}, [&counts](const Layout::Drive& drive) { return counts[drive.disk]; });
  return std::ranges::find(report.nodes, most->node, &NodeReport::id)->name;
}

}  // namespace

MayFail describe_tolerances(const ClusterReport& report, std::span<const ClusterReport> parts,
                            const Layout& layout, const Tolerances& left, const std::string& cause,
                            bool has_fault) {
  MayFail text;
  if (left.drive.count == 0) {
    text.reason = why_nothing(parts, left.drive.limit, has_fault);
    text.phrase = "nothing more" + (cause.empty() ? "" : ": " + cause);
    if (!text.reason.empty()) text.phrase = "nothing: " + text.reason;
    return text;
  }
  const auto shares_nodes = [](const ClusterReport& part) {
    return part.shards_on_one_node > 1 || (part.state && !part.state->shared_nodes.empty());
  };
  const std::string drives =
      any_of(left.drive.count, "drive") + excepted_drives(report, layout, left.drive);
  if (left.node.count > 0) {
    text.summary = (std::ranges::any_of(parts, shares_nodes) ? drives + ", or " : "") +
                   any_of(left.node.count, "node");
    if (left.has_zones && left.zone.count > 0)
      text.summary += ", or " + any_of(left.zone.count, "zone");
    text.phrase = text.summary;
  } else {
    const std::string awaited = awaited_spreading(parts);
    text.phrase = drives + "; no node" + (awaited.empty() ? "" : " yet: " + awaited);
    text.summary = report.nodes.size() == 1 && awaited.empty() ? drives : text.phrase;
  }
  if (left.disk.count >= left.drive.count) return text;
  text.summary = left.disk.count == 0 ? "" : any_of(left.disk.count, "disk");
  text.reason = "the drives of node " + node_with_shared_disk(report, layout) + " share a disk";
  text.phrase =
      fmt::format("{}: {} (on separate disks: {})", text.summary.empty() ? "nothing" : text.summary,
                  text.reason, text.phrase);
  if (left.disk.count > 0) text.summary += excepted_drives(report, layout, left.disk);
  return text;
}

}  // namespace predastore::cluster
