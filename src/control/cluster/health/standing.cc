#include "cluster/health/standing.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

namespace predastore::cluster {
namespace {

constexpr std::size_t kNamedNodesMax = 5;

constexpr Advice kRemoved{
    "this_node_removed",
    "Use another node for the status and for S3, and stop the service on this machine.",
    "stop predastore", true, "systemctl"};
// Names no recovery command: it would split a cluster that is still serving.
constexpr Advice kIsolated{
    "this_node_isolated",
    "Check the status on another machine first. If the cluster serves there, correct the network "
    "of {0}, or stop {0} if `predastore node ls` shows it as departed. If the other nodes are "
    "down, "
    "start them. If their machines are lost, see the Recovery page of the manual.",
    "status", true};

// Why the cluster may be serving without this node. None if it has a quorum here, or nowhere.
std::optional<std::string> find_isolation(const ClusterReport& report) {
  if (report.state || !report.rollback.empty()) return std::nullopt;
  std::vector<std::string> silent;
  for (const NodeReport& node : report.nodes) {
    if (node.id != report.self && node.own && !node.own->metadata_problem)
      return fmt::format("it cannot read the metadata, but node {} can", node.name);
    // A refusal usually means that the machine runs no node. The advice for it names the firewall.
    if (node.is_voter && !node.is_up && !node.is_stopped) silent.push_back(node.name);
  }
  if (2 * std::ssize(silent) <= std::ranges::count_if(report.nodes, &NodeReport::is_voter))
    return std::nullopt;
  if (silent.size() > kNamedNodesMax) silent = {fmt::format("{} voters", silent.size())};
  return fmt::format("it gets no response from {}, which may be serving without it",
                     fmt::join(silent, ", "));
}

}  // namespace

Standing standing_of(const ClusterReport& report) {
  if (report.is_removed) return Standing::removed;
  return find_isolation(report) ? Standing::isolated : Standing::member;
}

void check_standing(const ClusterReport& report, Health& health) {
  const std::string& self = report.self_name;
  if (report.is_removed)
    health.add_error(
        kRemoved,
        fmt::format("node {} was removed from the cluster, and no longer knows its state", self),
        {self});
  else if (const auto reason = find_isolation(report))
    health.add_error(kIsolated, fmt::format("node {} is isolated: {}", self, *reason), {self});
}

}  // namespace predastore::cluster
