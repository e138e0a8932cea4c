#include "cluster/health/node_checks.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>

#include "cluster/health/drive_checks.h"
#include "cluster/health/repair_outlook.h"
#include "cluster/health/self_report_checks.h"
#include "env/utc.h"

namespace predastore::cluster {
namespace {

constexpr Duration kClockWarning = 10s;
constexpr std::int64_t kJumpWarningMs = 86'400'000;  // a server may be off every night

constexpr Advice kNodeDown{
    "node_down",
    "Start the node on its machine, and read `journalctl -u predastore` if that fails. If the disk "
    "of its data directory has failed, first stop the service and mount an empty disk there. If "
    "the machine is lost, run `predastore node token NEW_NODE --host ADDRESS --out FILE`, then "
    "`predastore node join --token FILE` on the new machine, and then `predastore node replace {0} "
    "--with NEW_NODE --dead`.",
    "start predastore", false, "systemctl"};
constexpr Advice kNodeDownBesideSpare{
    "node_down",
    "Start the node on its machine, and read `journalctl -u predastore` if that fails. If the disk "
    "of its data directory has failed, first stop the service and mount an empty disk there. If "
    "the machine is lost, run `predastore node replace {0} --with NEW_NODE --dead` with the name "
    "of a spare node.",
    "start predastore", false, "systemctl"};
constexpr Advice kRebuiltNodeDown{
    "node_down",
    "Start the node on its machine. If the disk of its data directory has failed, first stop the "
    "service and mount an empty disk there. If the machine is lost, run `predastore node rm {0} "
    "--dead`.",
    "start predastore", false, "systemctl"};
constexpr Advice kNeededNodeDown{
    "node_down",
    "Start the node on its machine, and keep its disks and the affected objects. Only if its disks "
    "are destroyed, start it with empty disks, or join a new node and run `predastore node replace "
    "{0} --with NEW_NODE --dead`. The status or that command then reports the loss.",
    "start predastore", false, "systemctl"};
// This node cannot tell a closed port from a firewall's rejection.
constexpr Advice kNodeDownWithoutQuorum{
    "node_down",
    "Start the node on its machine. A firewall that rejects UDP makes a running node look stopped, "
    "so check the status on that machine first. If the node is already running, correct the "
    "network, and do not recover. If the disk of its data directory has failed, first stop the "
    "service and mount an empty disk there. If most voters are lost permanently, run `systemctl "
    "stop predastore` and `predastore recover` on a remaining machine.",
    "start predastore", false, "systemctl"};
constexpr Advice kNodeUnused{
    "node_unused", "Join or start the node, or remove it if it is not needed.", "node ls"};
constexpr Advice kNodeCloned{"node_cloned",
                             "Stop the second process, and join its machine as a new node."};
constexpr Advice kNodeOutdated{"node_outdated",
                               "Install that release on the node, and restart it."};
constexpr Advice kNodeRemoved{"node_removed",
                              "Wait for the rebalance before you stop another node.", "job ls"};
constexpr Advice kClockWrong{"clock_wrong", "Synchronize the clocks of all nodes with NTP."};
constexpr Advice kNoClockMajority{
    "clock_wrong",
    "If nodes are down, start them first. Otherwise synchronize the clocks of all nodes with NTP."};
constexpr Advice kClockJumped{
    "clock_jumped",
    "Check the clock first, and correct it if it is wrong. If it is right, wait, or run "
    "`predastore "
    "cluster confirm-time YYYY-MM-DD` with today's date in UTC from another source.",
    "status", false, "timedatectl"};
// Waiting would lock each new version for too long, which cannot be undone.
constexpr Advice kClockJumpedBack{
    "clock_jumped",
    "Check the clock first, and correct it if it is wrong. If it is right, run `predastore cluster "
    "confirm-time YYYY-MM-DD` now, with today's date in UTC from another source.",
    "status", false, "timedatectl"};
constexpr Advice kTcpFallback{
    "tcp_fallback", "Allow TCP on the cluster port, or correct the cause that the message names."};

// A replacement needs a quorum, and would discard the only shards of unreadable data.
const Advice& advice_on_outage(const ClusterReport& report, const NodeReport& node,
                               bool is_readable) {
  if (!report.state) return kNodeDownWithoutQuorum;
  if (!is_readable) return kNeededNodeDown;
  const repair::Outage* const outage = outage_of(report, node);
  const bool is_rebuilt = outage != nullptr && outage->state == repair::OutageState::rebuilt;
  if (is_rebuilt) return kRebuiltNodeDown;
  const auto is_spare = [](const NodeReport& each) { return each.is_up && !each.may_hold_data; };
  return std::ranges::any_of(report.nodes, is_spare) ? kNodeDownBesideSpare : kNodeDown;
}

void warn_of_tcp_fallback(const ClusterReport& report, const NodeReport& node, Health& health) {
  const LaneStatus& lane = node.lane;
  if (!lane.problem.empty())
    health.add_warning(
        kTcpFallback,
        fmt::format("node {} cannot accept shard data over TCP: {}", node.name, lane.problem),
        {node.name});
  const auto peer = std::ranges::find(report.nodes, lane.fallback_peer, &NodeReport::id);
  if (lane.fallback_count == 0 || peer == report.nodes.end()) return;
  const std::string others =
      lane.fallback_count > 1 ? fmt::format(" and {} more", lane.fallback_count - 1) : "";
  health.add_warning(
      kTcpFallback,
      fmt::format("node {} falls back to QUIC for node {}{} ({}). Allow TCP to {}", node.name,
                  peer->name, others, lane.fallback_reason, peer->cluster_address),
      {node.name});
}

void warn_of_clock_jump(const ClusterReport& report, Health& health) {
  const std::optional<meta::ClockWait>& wait = report.clock_wait;
  if (!wait || wait->largest_jump_ms <= kJumpWarningMs) return;
  const auto text_of = [](std::int64_t time_ms) {
    return utc_text(WallTime{std::chrono::milliseconds{time_ms}}) + " UTC";
  };
  const bool is_ahead = wait->skipped_ms > 0;
  health.add_warning(
      is_ahead ? kClockJumped : kClockJumpedBack,
      fmt::format("the clock shows {}, which is {} {} the safe time {}: {} until {}",
                  text_of(report.clock_ms),
                  duration_text(std::chrono::milliseconds{std::abs(wait->skipped_ms)}),
                  is_ahead ? "ahead of" : "behind", text_of(report.clock_ms - wait->skipped_ms),
                  is_ahead ? "locks end and objects expire by the safe time"
                           : "new objects and their default retention are dated by the safe time",
                  text_of(wait->ends_ms)));
}

void check_clocks(const ClusterReport& report, Health& health) {
  warn_of_clock_jump(report, health);
  if (report.lacks_time_agreement)
    health.add_warning(kNoClockMajority,
                       "no majority of clocks agrees on the time: locks and objects may expire "
                       "late. Synchronize the clocks, and start the nodes that are down");
  for (const NodeReport& node : report.nodes) {
    const Duration ahead = node.clock_ahead.value_or(0s);
    if (!node.is_up || std::chrono::abs(ahead) <= kClockWarning) continue;
    health.add(
        kClockWrong, !is_clock_wrong(node),
        fmt::format("the clock of node {} is {} {} those of most nodes{}", node.name,
                    duration_text(std::chrono::abs(ahead)), ahead > 0s ? "ahead of" : "behind",
                    is_clock_wrong(node) ? ": it rejects signed requests" : ""),
        {node.name});
  }
}

void check_members(const ClusterReport& report, const meta::ClusterState& state, Health& health) {
  for (const NodeRecord& node : state.nodes) {
    if (state.unsettled_nodes.contains(node.node))
      health.add_error(kNodeRemoved,
                       "the shards of removed node " + node.name + " are being rebuilt",
                       {node.name});
  }
  for (const std::string& node : report.upgrade.refused)
    health.add_warning(
        kNodeOutdated,
        fmt::format("node {} is rejected until it reports a build that supports "
                    "feature level {} of the cluster; install {} or later",
                    node, static_cast<std::uint32_t>(state.feature_level), report.upgrade.build),
        {node});
}

}  // namespace

void check_nodes(const ClusterReport& report, bool is_readable, Health& health) {
  for (const NodeReport& node : report.nodes) {
    if (!node.is_up && is_behind_broken_link(report, node)) continue;
    if (!is_missed(node))
      health.add_warning(
          kNodeUnused,
          fmt::format("node {} is not up and stores no data: it has not joined yet or is a spare",
                      node.name),
          {node.name});
    else if (!node.is_up)
      health.add_error(advice_on_outage(report, node, is_readable),
                       fmt::format("node {} is down: {}", node.name, node.problem), {node.name});
    else
      check_drives(report, node, is_readable, health);
    warn_of_tcp_fallback(report, node, health);
    if (const auto clone = report.clones.find(node.id); clone != report.clones.end())
      health.add_warning(
          kNodeCloned,
          fmt::format("a second process with the identity of node {} was rejected: {}. A cloned "
                      "machine must join as a new node",
                      node.name, clone->second),
          {node.name});
  }
  check_clocks(report, health);
  if (report.state) check_members(report, *report.state, health);
}

}  // namespace predastore::cluster
