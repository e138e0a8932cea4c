#include "admin/status.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/describe/enum_to_string.hpp>

#include "admin/capacity.h"
#include "base/shell_word.h"
#include "base/text.h"
#include "cluster/health/pool_report.h"
#include "cluster/health/repair_outlook.h"
#include "cluster/health/self_report_checks.h"
#include "cluster/health/standing.h"
#include "model/bulk_transport.h"
#include "model/rs_scheme.h"
#include "shard/drives/replaced_drive.h"

namespace predastore::admin {
namespace {

std::optional<std::string> unless_empty(const std::string& text) {
  return text.empty() ? std::nullopt : std::optional{text};
}

std::optional<api::DiskUse> find_disk_use(const auto& uses, const auto& key) {
  const auto found = uses.find(key);
  if (found == uses.end()) return std::nullopt;
  const cluster::DiskUse& use = found->second;
  return api::DiskUse{use.size_bytes, use.stored_bytes, use.other_bytes};
}

api::DriveStatus drive_status(const shard::DriveInfo& drive, bool has_pools) {
  api::DriveStatus body{
      .id = to_hex(drive.id.span()),
      .place = drive.place,
      .state = std::string{shard::name_of(drive.state)},
      .reconciled = !drive.is_unreconciled,
      .capacity_bytes = drive.status.capacity_bytes,
      .used_bytes = drive.status.used_bytes,
      .live_bytes = drive.status.live_bytes,
      .reclaimable_bytes = drive.status.reclaimable_bytes,
      .damage_count = drive.status.damage_count,
      .error_count = drive.status.read_error_count + drive.status.write_error_count,
      .given_up = drive.is_given_up,
      .leaving = drive.is_leaving,
      .problem = unless_empty(shard::fault_of(drive))};
  if (drive.state == shard::DriveState::rebuilding)
    body.rebuilt_per_cent = shard::per_cent(drive.rebuild);
  if (has_pools || !drive.pool.is_default()) body.pool = drive.pool.name();
  return body;
}

api::Upkeep upkeep_status(const repair::UpkeepStatus& upkeep) {
  return {.swept_shards = upkeep.sweep.removed,
          .swept_bytes = upkeep.sweep.removed_bytes,
          .sweeps = upkeep.sweep.passes,
          .reconciles = upkeep.reconcile.passes,
          .reconciling = upkeep.reconcile.is_running,
          .reconciled_chunks = upkeep.reconcile.chunks_compared,
          .reconcile_expected_chunks = upkeep.reconcile.chunks_expected,
          .missing_shards = upkeep.reconcile.shards_missing,
          .rolled_back_drives = upkeep.drives_rolled_back};
}

std::string_view bulk_transport(const cluster::LaneStatus& lane) {
  if (!lane.is_tcp_enabled) return kBulkOverQuic;
  if (!lane.problem.empty() || lane.fallback_count > 0) return "mixed";
  return lane.is_unencrypted ? kBulkOverUnencryptedTcp : kBulkOverTcp;
}

std::string resource_of(const cluster::Subject& subject) {
  if (!subject.resource.empty()) return subject.resource;
  if (subject.node.empty()) return subject.pool ? subject.pool->name() : "cluster";
  return subject.drive.empty() ? subject.node : subject.node + ":" + subject.drive;
}

std::string fill_in(const char* text, const cluster::Subject& subject) {
  const Pool pool = subject.pool.value_or(Pool{});
  const std::string drive = subject.drive.empty() ? "PATH" : shell_word(subject.drive);
  return fmt::format(fmt::runtime(text), shell_word(subject.node), drive,
                     pool.is_default() ? "" : " --pool " + pool.name(),
                     shell_word(subject.resource),
                     subject.drive.starts_with('/') ? drive : "DRIVE_PATH");
}

std::vector<api::Problem> describe_problems(const std::vector<cluster::Problem>& problems) {
  std::vector<api::Problem> all;
  for (const cluster::Problem& problem : problems) {
    const cluster::Advice& advice = *problem.advice;
    api::Problem body{.code = advice.code,
                      .severity = boost::describe::enum_to_string(problem.severity, ""),
                      .text = problem.text,
                      .next_step = fill_in(advice.next_step, problem.subject),
                      .node = unless_empty(problem.subject.node),
                      .drive = unless_empty(problem.subject.drive),
                      .resource = resource_of(problem.subject)};
    if (advice.command != nullptr)
      body.command = fmt::format("{} {}", advice.program, fill_in(advice.command, problem.subject));
    if (problem.is_consequence) {
      body.consequence = true;
      body.next_step = all.back().next_step;
      body.command = all.back().command;
    }
    all.push_back(std::move(body));
  }
  return all;
}

// `body` is the status of the cluster or of a pool.
void describe_condition(const cluster::ClusterReport& report, const cluster::Layout& layout,
                        const cluster::Condition& condition, auto& body) {
  const auto describe = [&](const cluster::Tolerance& left) {
    api::DomainTolerance domain{static_cast<std::uint32_t>(left.count),
                                boost::describe::enum_to_string(left.limit, "")};
    for (const auto& [index, kind] : left.except) {
      const cluster::Layout::Drive& drive = layout.drives[index];
      const auto node = std::ranges::find(report.nodes, drive.node, &cluster::NodeReport::id);
      domain.except.push_back({node->name, drive.place});
    }
    return domain;
  };
  const cluster::Tolerances& left = condition.tolerances;
  api::Tolerance tolerance{describe(left.drive), describe(left.disk), describe(left.node)};
  if (left.has_zones) tolerance.zone = describe(left.zone);
  tolerance.summary = unless_empty(condition.may_fail.summary);
  tolerance.reason = unless_empty(condition.may_fail.reason);
  body.state = name_of(condition.state);
  body.may_fail = condition.may_fail.phrase;
  body.failures_left = tolerance.node.count;
  body.drive_failures_left = tolerance.drive.count;
  if (tolerance.disk.count < tolerance.drive.count)
    body.file_system_failures_left = tolerance.disk.count;
  body.tolerance = std::move(tolerance);
}

api::NodeStatus node_status(const cluster::NodeReport& node, const cluster::ClusterReport& report,
                            const std::vector<cluster::ClusterReport>& parts) {
  api::NodeStatus body{.id = fmt::format("{:016x}", node.id.value()),
                       .name = node.name,
                       .state = node.is_up ? "up" : "down",
                       .drive_ok = node.is_drive_good,
                       .voter = node.is_voter,
                       .leader = report.leader == node.id,
                       .cluster_address = node.cluster_address,
                       .s3_address = node.s3_address,
                       .admin_address = node.admin_address,
                       .version = node.version,
                       .capacity_bytes = distinct_capacity_bytes(node),
                       .used_bytes = node.used_bytes,
                       .damage_count = node.damage_count,
                       .applied_index = node.applied_index,
                       .voter_failure = unless_empty(node.voter_failure)};
  if (!cluster::is_missed(node)) body.unused = true;
  if (node.clock_ahead) body.clock_ahead_ms = *node.clock_ahead / 1ms;
  body.disk = find_disk_use(report.account.nodes, node.id);
  for (const shard::DriveInfo& drive : node.drives) {
    body.drives.push_back(drive_status(drive, has_pools(report)));
    body.drives.back().disk = find_disk_use(report.account.drives, std::pair{node.id, drive.id});
  }
  if (node.is_up) body.upkeep = upkeep_status(node.upkeep);
  if (node.is_up) body.bulk_transport = bulk_transport(node.lane);
  if (node.lane.is_unencrypted) body.bulk_unencrypted = true;
  if (node.lane.quic_loss_permille > 0) body.quic_loss_permille = node.lane.quic_loss_permille;
  if (!node.is_up) body.problem = node.problem;
  if (!node.is_up && is_behind_broken_link(report, node)) body.running = true;
  if (cluster::is_in_maintenance(report, node.id)) body.maintenance = true;
  if (const repair::Outage* outage = cluster::outage_of(report, node)) {
    repair::Outage worst = *outage;
    for (const cluster::ClusterReport& part : parts) worst.state = rebuild_state_of(part, worst);
    body.rebuild_state = std::string{name_of(worst.state)};
    if (worst.state == repair::OutageState::waiting)
      body.rebuild_in_seconds = cluster::seconds_until_rebuild(report, node);
  }
  if (report.clones.contains(node.id)) body.clone = report.clones.at(node.id);
  body.console_url = unless_empty(node.console_url);
  body.drain = drain_status(report, node.id);
  if (!report.state) return body;
  const std::vector<RingSlot>& slots = report.state->ring.slots;
  const auto slot = std::ranges::find(slots, node.id, &RingSlot::node);
  body.membership = slot == slots.end() ? "spare" : "active";
  if (body.drain) body.membership = "draining";
  if (slot != slots.end()) body.zone = unless_empty(slot->zone);
  return body;
}

void describe_pools(const cluster::ClusterReport& report,
                    const std::vector<cluster::ClusterReport>& parts,
                    const cluster::Verdict& verdict, api::Status& body) {
  std::vector<api::PoolStatus>& pools = body.pools.emplace();
  for (std::size_t i = 0; i < parts.size(); ++i) {
    const cluster::ClusterReport& part = parts[i];
    const cluster::PoolVerdict& own = verdict.pools.at(i);
    pools.push_back({.name = part.pool.value_or(Pool{}).name(),
                     .in_use = part.is_used,
                     .full = own.room.is_full,
                     .rs = to_text(part.rs),
                     .capacity = pool_capacity(part)});
    if (own.room.overflows_to) pools.back().overflows_to = own.room.overflows_to->name();
    describe_condition(report, verdict.layout, own, pools.back());
  }
  body.capacity = total_capacity(report, pools);
}

api::LifecycleOverview lifecycle_overview(const meta::LifecycleStatus& status) {
  api::LifecycleOverview body{std::string{meta::lifecycle_mode_name(status.mode)},
                              status.buckets.size()};
  for (const meta::LifecycleBucket& bucket : status.buckets) {
    if (bucket.is_due_at(status.safe_time_ms)) ++body.buckets_due;
  }
  return body;
}

void describe_self_reports(const cluster::ClusterReport& report, api::Status& body) {
  for (const cluster::BrokenLink& link : report.broken_links)
    body.failing_paths.push_back({link.from, link.to, link.problem});
  body.complete = true;
  for (const cluster::NodeReport& node : report.nodes) {
    if (node.own) {
      for (const cluster::TaskFailure& task : node.own->failed_tasks)
        body.failing_tasks.push_back({node.name, task.name, task.error});
    } else if (node.is_up || is_behind_broken_link(report, node)) {
      body.complete = false;
    }
  }
}

}  // namespace

std::optional<api::DrainStatus> drain_status(const cluster::ClusterReport& report, NodeId node) {
  const auto found = report.drains.find(node);
  if (found == report.drains.end()) return std::nullopt;
  const auto& [state, job] = found->second;
  return api::DrainStatus{boost::describe::enum_to_string(state, ""),
                          job.transform([](JobId id) { return id.value(); })};
}

api::Status status_body(const cluster::ClusterReport& report, const cluster::Verdict& verdict) {
  api::Status body{.cluster_id = to_hex(report.cluster_id.span()),
                   .reasons = verdict.reasons(),
                   .warnings = verdict.warnings(),
                   .readable = verdict.is_readable && report.acknowledged_chunks.empty(),
                   .rs = to_text(report.rs),
                   .term = report.term,
                   .problems = describe_problems(verdict.problems),
                   .capacity = pool_capacity(report),
                   .space = space_body(report.account)};
  describe_condition(report, verdict.layout, verdict, body);
  if (const auto standing = cluster::standing_of(report); standing != cluster::Standing::member)
    body.standing = boost::describe::enum_to_string(standing, "");
  const std::vector<cluster::ClusterReport> parts = pool_reports(report);
  for (const cluster::NodeReport& node : report.nodes) {
    body.nodes.push_back(node_status(node, report, parts));
    if (report.leader == node.id) body.leader = node.name;
    if (node.is_up) ++body.nodes_up;
  }
  for (const cluster::TaskReport& task : report.tasks)
    body.tasks.push_back(
        {task.name, task.interval / 1ms, task.is_enabled, unless_empty(task.last_error)});
  describe_self_reports(report, body);
  if (report.lifecycle && !report.lifecycle->buckets.empty())
    body.lifecycle = lifecycle_overview(*report.lifecycle);
  if (const auto& wait = report.clock_wait)
    body.time = {report.clock_ms, report.clock_ms - wait->skipped_ms, wait->ends_ms};
  if (!report.state) return body;
  body.repair_pending = report.state->repair_pending;
  body.feature_level = static_cast<std::uint32_t>(report.state->feature_level);
  if (report.state->feature_level < kLowestServedLevel) {
    body.tolerance.reset();
    const cluster::UpgradeObstacles& obstacles = report.upgrade.obstacles;
    body.upgrade = api::Upgrade{.waits_for = obstacles.outdated, .held = obstacles.is_held};
    std::ranges::copy(obstacles.absent, std::back_inserter(body.upgrade->waits_for));
    return body;
  }
  if (has_pools(report)) describe_pools(report, parts, verdict, body);
  for (const cluster::ClusterReport& part : parts) {
    const auto seconds = cluster::drive_rebuild_seconds(part);
    if (!seconds) continue;
    body.drive_rebuild_seconds =
        std::max(body.drive_rebuild_seconds.value_or(0), static_cast<std::uint64_t>(*seconds) + 1);
    body.drive_rebuild_fits =
        body.drive_rebuild_fits.value_or(true) && cluster::does_drive_rebuild_fit(part);
  }
  if (verdict.tolerances.has_zones) body.zone_failures_left = verdict.tolerances.zone.count;
  body.conversion_pending = report.state->conversion_pending;
  body.misplaced_chunks = report.state->misplaced_count;
  body.garbage_pending = report.state->garbage_pending;
  body.objects = report.state->object_count;
  body.ring_epoch = report.state->last_epoch().value();
  body.write_epoch = report.state->write_epoch.value();
  body.upgrade = api::Upgrade{.waits_for = report.upgrade.lacking, .held = report.upgrade.is_held};
  if (report.upgrade.is_requested) body.upgrade->requested = true;
  if (report.upgrade.next > report.state->feature_level) {
    body.upgrade->next_level = static_cast<std::uint32_t>(report.upgrade.next);
    body.upgrade->seconds_left = report.upgrade.seconds_left;
  }
  return body;
}

}  // namespace predastore::admin
