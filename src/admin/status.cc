#include "admin/status.h"

#include <fmt/format.h>

#include <boost/json.hpp>

#include "base/text.h"
#include "cluster/health/may_fail.h"

namespace predastore::admin {

namespace {

namespace json = boost::json;

json::object to_json(const repair::UpkeepStatus& upkeep) {
  json::object out;
  out["swept_shards"] = upkeep.sweep.removed;
  out["swept_bytes"] = upkeep.sweep.removed_bytes;
  out["sweeps"] = upkeep.sweep.passes;
  out["reconciles"] = upkeep.reconcile.passes;
  out["reconciling"] = upkeep.reconcile.is_running;
  out["reconciled_chunks"] = upkeep.reconcile.chunks_compared;
  out["reconcile_expected_chunks"] = upkeep.reconcile.chunks_expected;
  out["missing_shards"] = upkeep.reconcile.shards_missing;
  out["rolled_back_drives"] = upkeep.drives_rolled_back;
  return out;
}

std::string hex_id(NodeId id) { return fmt::format("{:016x}", id.value()); }

json::array drives_json(const cluster::NodeReport& node) {
  json::array drives;
  for (const shard::DriveInfo& drive : node.drives) {
    json::object entry;
    entry["id"] = to_hex(drive.id.span());
    entry["place"] = drive.place;
    entry["state"] = shard::name_of(drive.state);
    entry["reconciled"] = !drive.is_unreconciled;
    entry["capacity_bytes"] = drive.status.capacity_bytes;
    entry["used_bytes"] = drive.status.used_bytes;
    entry["live_bytes"] = drive.status.live_bytes;
    entry["damage_count"] = drive.status.damage_count;
    entry["error_count"] = drive.status.read_error_count + drive.status.write_error_count;
    entry["given_up"] = drive.is_given_up;
    entry["leaving"] = drive.is_leaving;
    if (drive.state == shard::DriveState::rebuilding)
      entry["rebuilt_per_cent"] = shard::per_cent(drive.rebuild);
    if (!drive.problem.empty()) entry["problem"] = drive.problem;
    drives.push_back(std::move(entry));
  }
  return drives;
}

json::object upgrade_json(const cluster::UpgradeReport& upgrade, FeatureLevel level) {
  json::object out;
  if (upgrade.next > level) {
    out["next_level"] = static_cast<std::uint32_t>(upgrade.next);
    out["seconds_left"] = upgrade.seconds_left;
  }
  out["waits_for"] = json::array(upgrade.lacking.begin(), upgrade.lacking.end());
  out["held"] = upgrade.is_held;
  return out;
}

json::array tasks_json(const cluster::ClusterReport& report) {
  json::array tasks;
  for (const cluster::TaskReport& task : report.tasks) {
    json::object entry{
        {"name", task.name}, {"interval_ms", task.interval / 1ms}, {"enabled", task.is_enabled}};
    if (!task.last_error.empty()) entry["last_error"] = task.last_error;
    tasks.push_back(std::move(entry));
  }
  return tasks;
}

}  // namespace

std::string status_json(const cluster::ClusterReport& report, const cluster::Verdict& verdict) {
  json::array nodes;
  for (const cluster::NodeReport& node : report.nodes) {
    json::object entry;
    entry["id"] = hex_id(node.id);
    entry["name"] = node.name;
    entry["state"] = node.is_up ? "up" : "down";
    if (!is_missed(node)) entry["unused"] = true;
    entry["drive_ok"] = node.is_drive_good;
    if (node.clock_ahead)
      entry["clock_ahead_ms"] =
          std::chrono::duration_cast<std::chrono::milliseconds>(*node.clock_ahead).count();
    entry["voter"] = node.is_voter;
    entry["leader"] = report.leader == node.id;
    entry["cluster_address"] = node.cluster_address;
    entry["s3_address"] = node.s3_address;
    entry["admin_address"] = node.admin_address;
    entry["version"] = node.version;
    entry["capacity_bytes"] = node.capacity_bytes;
    entry["used_bytes"] = node.used_bytes;
    entry["damage_count"] = node.damage_count;
    entry["applied_index"] = node.applied_index;
    entry["drives"] = drives_json(node);
    if (node.is_up) entry["upkeep"] = to_json(node.upkeep);
    if (!node.is_up) entry["problem"] = node.problem;
    if (!node.voter_failure.empty()) entry["voter_failure"] = node.voter_failure;
    const auto clone = report.clones.find(node.id);
    if (clone != report.clones.end()) entry["clone"] = clone->second;
    nodes.push_back(std::move(entry));
  }
  std::string leader_name;
  for (const cluster::NodeReport& node : report.nodes) {
    if (report.leader == node.id) leader_name = node.name;
  }
  json::object out;
  out["cluster_id"] = to_hex(report.cluster_id.span());
  out["state"] = name_of(verdict.state);
  out["reasons"] = json::array(verdict.reasons.begin(), verdict.reasons.end());
  out["warnings"] = json::array(verdict.warnings.begin(), verdict.warnings.end());
  out["readable"] = verdict.is_readable;
  out["failures_left"] = verdict.failures_left;
  out["drive_failures_left"] = verdict.drive_failures_left;
  out["may_fail"] = verdict.may_fail;
  out["repair_pending"] = verdict.repair_pending;
  out["garbage_pending"] = report.state ? report.state->garbage_pending : 0;
  out["objects"] = report.state ? report.state->object_count : 0;
  out["ring_epoch"] = report.state ? report.state->ring.epoch.value() : 0;
  out["write_epoch"] = report.state ? report.state->write_epoch.value() : 0;
  if (report.state) {
    out["feature_level"] = static_cast<std::uint32_t>(report.state->feature_level);
    out["upgrade"] = upgrade_json(report.upgrade, report.state->feature_level);
  }
  out["rs"] = fmt::format("{}+{}", report.rs.data_shards, report.rs.parity_shards);
  if (leader_name.empty()) {
    out["leader"] = nullptr;
  } else {
    out["leader"] = leader_name;
  }
  out["term"] = report.term;
  out["nodes_up"] = verdict.nodes_up;
  out["nodes"] = std::move(nodes);
  out["tasks"] = tasks_json(report);
  return json::serialize(out);
}

}  // namespace predastore::admin
