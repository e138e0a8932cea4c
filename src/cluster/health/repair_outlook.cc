#include "cluster/health/repair_outlook.h"

#include <fmt/format.h>

#include <algorithm>

namespace predastore::cluster {
namespace {

std::string outage_text(const ClusterReport& report, const NodeReport& node,
                        const repair::Outage& outage) {
  using repair::OutageState;
  const std::string shards = "the shards of node " + node.name;
  const std::string blocked = shards + " are not rebuilt on other nodes: ";
  switch (outage.state) {
    case OutageState::waiting:
      return fmt::format(
          "{} will be rebuilt on other nodes in {}, unless it returns. To prevent this, run "
          "`predastore node maintenance {} on`",
          shards, duration_text(std::chrono::seconds(seconds_until_rebuild(report, node).value_or(0))),
          node.name);
    case OutageState::disabled: return blocked + "`cluster set --rebuild-after` is `never`";
    case OutageState::maintenance: return blocked + "it is in maintenance mode";
    case OutageState::too_many_down:
      return blocked + "more nodes are down than the parity covers. Start them";
    case OutageState::too_few_nodes:
      return blocked + "too few nodes are up for the erasure coding scheme. Start or replace it";
    case OutageState::no_space:
      return blocked + "they have too little free space. Start or replace it, or add capacity";
    case OutageState::rebuilding:
      return report.state && report.state->is_heal_paused
                 ? blocked + "repair is paused. Run `predastore heal resume`"
                 : shards + " are being rebuilt on other nodes; see `predastore heal status`";
    case OutageState::incomplete:
      return fmt::format(
          "{} chunks with a shard on node {} were not rebuilt: they have too few reachable shards, "
          "or no other node could store one. Start or replace it",
          outage.chunks_left, node.name);
    case OutageState::rebuilt: break;
  }
  return fmt::format(
      "{} were rebuilt on other nodes. Start it, or run `predastore node remove {} --dead`", shards,
      node.name);
}

}  // namespace

const repair::Outage* outage_of(const ClusterReport& report, const NodeReport& node) {
  if (node.is_up || !report.repair_settings) return nullptr;
  const auto& outages = report.repair_settings->outages.nodes;
  const auto found = outages.find(node.id);
  return found == outages.end() ? nullptr : &found->second;
}

std::optional<std::uint64_t> seconds_until_rebuild(const ClusterReport& report,
                                                   const NodeReport& node) {
  const repair::Outage* outage = outage_of(report, node);
  if (outage == nullptr || outage->state != repair::OutageState::waiting) return std::nullopt;
  const std::uint64_t delay = report.repair_settings->rebuild_after_seconds;
  return delay - std::min(delay, outage->down_seconds);
}

bool is_in_maintenance(const ClusterReport& report, NodeId node) {
  return report.repair_settings && report.repair_settings->maintenance.contains(node);
}

void explain_outages(const ClusterReport& report, Verdict& verdict) {
  for (const NodeReport& node : report.nodes) {
    if (is_in_maintenance(report, node.id)) {
      verdict.warnings.push_back(
          fmt::format("node {0} is in maintenance mode: its shards are not rebuilt on other nodes "
                      "while it is down. End this with `predastore node maintenance {0} off`",
                      node.name));
    } else if (const repair::Outage* outage = outage_of(report, node)) {
      verdict.warnings.push_back(outage_text(report, node, *outage));
    }
  }
}

}  // namespace predastore::cluster
