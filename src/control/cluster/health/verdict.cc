#include "cluster/health/verdict.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>

#include "base/count_text.h"
#include "cluster/growth/refit_obstacle.h"
#include "cluster/health/acknowledged_loss.h"
#include "cluster/health/drive_checks.h"
#include "cluster/health/drive_space.h"
#include "cluster/health/may_fail.h"
#include "cluster/health/offline_drives.h"
#include "cluster/health/pool_report.h"
#include "cluster/health/pool_verdict.h"
#include "cluster/health/repair_outlook.h"
#include "cluster/health/replica_checks.h"
#include "cluster/health/self_report_checks.h"
#include "lifecycle/warnings.h"
#include "shard/drives/replaced_drive.h"

namespace predastore::cluster {

namespace {

constexpr Advice kRefitPostponedAdvice{
    "balancing_postponed",
    "Balancing starts automatically when the cause ends. To complete a cancelled rebalance, run "
    "`ring rebalance`.",
    "job ls"};

constexpr Duration kClockWarning = 10s;
constexpr Advice kRollbackAdvice{
    "metadata_rolled_back",
    "Stop one node, keep the others running, and run the command there. It shows the newest source "
    "and what would be lost. To continue without the newer changes, add --accept-loss.",
    "recover", true};

void explain_drives(const NodeReport& node, Verdict& verdict) {
  bool is_explained = false;
  for (const shard::DriveInfo& drive : node.drives) {
    const std::string name = fmt::format("drive {} of node {}", drive.place, node.name);
    if (shard::is_accounted_for(drive) && drive.state == shard::DriveState::failed) {
      verdict.add_warning({ProblemKind::drive_lost, node.name, drive.place},
                          fmt::format("{} is marked as lost: {}", name, drive.problem));
    } else if (drive.state == shard::DriveState::failed) {
      verdict.add_reason(
          {ProblemKind::drive_failed, node.name, drive.place},
          fmt::format("{} has failed{}: {}", name,
                      drive.is_given_up ? ", and its shards are being queued for repair" : "",
                      drive.problem));
      is_explained = true;
    } else if (drive.state == shard::DriveState::rebuilding) {
      verdict.add_reason({ProblemKind::drive_rebuilding, node.name, drive.place},
                         fmt::format("the index of {} is being rebuilt: {} %", name,
                                     shard::per_cent(drive.rebuild)));
      is_explained = true;
    } else if (drive.is_unreconciled) {
      verdict.add_reason(
          {ProblemKind::drive_rebuilding, node.name, drive.place},
          fmt::format("{} is new or has returned: missing shards are being rebuilt", name));
      is_explained = true;
    }
    if (drive.state == shard::DriveState::full) {
      verdict.add_warning(
          {ProblemKind::drive_full, node.name, drive.place},
          fmt::format("{} is full: it accepts no new data. {}", name, describe_space(drive)));
    } else if (drive.state == shard::DriveState::near_full) {
      verdict.add_warning({ProblemKind::drive_near_full, node.name, drive.place},
                          fmt::format("{} is near full. {}", name, describe_space(drive)));
    }
  }
  if (!node.is_drive_good && !is_explained)
    verdict.add_reason({ProblemKind::drive_failed, node.name},
                       fmt::format("the drive of node {} has failed", node.name));
}

void warn_of_shared_file_systems(const NodeReport& node, Verdict& verdict) {
  std::map<std::uint64_t, std::vector<std::string>> places;
  std::map<std::uint64_t, std::set<std::uint64_t>> file_systems;
  for (const shard::DriveInfo& drive : node.drives) {
    places[drive.status.failure_domain()].push_back(drive.place);
    file_systems[drive.status.failure_domain()].insert(drive.status.file_system);
  }
  for (const auto& [disk, names] : places) {
    if (disk == 0 || names.size() < 2) continue;
    verdict.add_warning({ProblemKind::shared_file_system, node.name},
                        fmt::format("the drives {} of node {} share one {} and would fail together",
                                    fmt::join(names, ", "), node.name,
                                    file_systems[disk].size() > 1 ? "disk" : "file system"));
  }
}

void warn_of_tcp_fallbacks(const ClusterReport& report, Verdict& verdict) {
  for (const NodeReport& node : report.nodes) {
    const LaneStatus& lane = node.lane;
    if (!lane.problem.empty())
      verdict.add_warning(
          {ProblemKind::tcp_fallback, node.name},
          fmt::format("node {} cannot accept shard data over TCP: {}", node.name, lane.problem));
    if (lane.fallback_count == 0) continue;
    const auto peer = std::ranges::find(report.nodes, lane.fallback_peer, &NodeReport::id);
    if (peer == report.nodes.end()) continue;
    const std::string others =
        lane.fallback_count > 1 ? fmt::format(" and {} more", lane.fallback_count - 1) : "";
    verdict.add_warning(
        {ProblemKind::tcp_fallback, node.name},
        fmt::format("node {} falls back to QUIC for node {}{} ({}). Allow TCP to {}", node.name,
                    peer->name, others, lane.fallback_reason, peer->cluster_address));
  }
}

// The leader gives nodes votes by itself, unless an operator has said how many are to vote.
void warn_of_few_voters(const ClusterReport& report, Verdict& verdict) {
  const auto up = std::ranges::count_if(report.nodes, &NodeReport::is_up);
  const auto voters = std::ranges::count_if(report.nodes, &NodeReport::is_voter);
  if (!report.state || up < 3 || voters >= 3) return;
  if (!report.unverified.empty()) return;  // joining nodes may still get their votes
  verdict.add_warning(
      {ProblemKind::few_voters},
      fmt::format("only {} of {} nodes {} for the metadata, and the cluster stops without a quorum "
                  "of voters: see `meta ls`, and add voters with `meta add`",
                  voters, report.nodes.size(), voters == 1 ? "votes" : "vote"));
}

void warn_of_time_agreement(const ClusterReport& report, Verdict& verdict) {
  constexpr std::string_view kEffect = "locks and objects may expire late";
  if (const auto step = report.distrusted_clock_step) {
    verdict.add_warning({ProblemKind::clock_wrong},
                        fmt::format("the clock jumped {} by {} and is not trusted yet: {}. Correct "
                                    "the clock, or restart the node if the clock is correct",
                                    *step > 0s ? "ahead" : "back",
                                    duration_text(std::chrono::abs(*step)), kEffect));
  } else if (report.lacks_time_agreement) {
    verdict.add_warning(
        {ProblemKind::clock_wrong},
        fmt::format("no majority of clocks agrees on the time: {}. Synchronize the clocks, and "
                    "start the nodes that are down",
                    kEffect));
  }
}

void explain_clocks(const ClusterReport& report, Verdict& verdict) {
  warn_of_time_agreement(report, verdict);
  for (const NodeReport& node : report.nodes) {
    if (!node.is_up || !node.clock_ahead) continue;
    const auto difference = std::chrono::abs(*node.clock_ahead);
    if (difference <= kClockWarning) continue;
    const std::string text =
        fmt::format("the clock of node {} is {} {} those of most nodes", node.name,
                    duration_text(difference), *node.clock_ahead > 0s ? "ahead of" : "behind");
    if (is_clock_wrong(node)) {
      verdict.add_reason({ProblemKind::clock_wrong, node.name},
                         text + ": it rejects signed requests. Correct the clock");
    } else {
      verdict.add_warning({ProblemKind::clock_wrong, node.name}, text);
    }
  }
}

void explain_nodes(const ClusterReport& report, Verdict& verdict) {
  for (const NodeReport& node : report.nodes) {
    if (!node.is_up && is_behind_broken_link(report, node)) continue;
    if (!is_missed(node)) {
      verdict.add_warning(
          {ProblemKind::node_unused, node.name},
          fmt::format("node {} is not up and stores no data: it has not joined yet or is a spare",
                      node.name));
    } else if (!node.is_up) {
      verdict.add_reason({ProblemKind::node_down, node.name},
                         fmt::format("node {} is down: {}", node.name, node.problem));
    } else {
      explain_drives(node, verdict);
      check_metadata_space(node, verdict);
      warn_of_shared_file_systems(node, verdict);
    }
    const auto clone = report.clones.find(node.id);
    if (clone != report.clones.end())
      verdict.add_warning(
          {ProblemKind::node_cloned, node.name},
          fmt::format("a second process with the identity of node {} was rejected: {}. A cloned "
                      "machine must join as a new node",
                      node.name, clone->second));
  }
}

void explain_missing_state(const ClusterReport& report, Verdict& verdict) {
  if (report.rollback.empty())
    verdict.add_reason({ProblemKind::no_quorum}, "the metadata has no leader with a quorum");
  else
    verdict.add_reason({.advice = &kRollbackAdvice}, report.rollback);
}

std::string conversion_text(const meta::ClusterState& state) {
  return fmt::format("{}: {} left",
                     state.has_pools()
                         ? "objects that overflowed to another pool, changed their class at the "
                           "standby's source, or got a narrower scheme "
                           "during an outage, wait for their conversion"
                         : "objects that were written during an outage have a narrower scheme and "
                           "use more space until they are converted",
                     state.conversion_pending);
}

void explain(const ClusterReport& report, const std::vector<ClusterReport>& parts,
             Verdict& verdict) {
  explain_nodes(report, verdict);
  check_replicas(report, verdict);
  explain_self_reports(report, verdict);
  check_drives(report, verdict);
  explain_clocks(report, verdict);
  if (!report.state) explain_missing_state(report, verdict);
  check_pool_rings(report, verdict);
  judge_pools(parts, verdict);
  check_metadata_integrity(report, verdict);
  warn_of_few_voters(report, verdict);
  std::optional<std::string> shortage = shortage_of(report.copies);
  // A drive that has just returned serves shards before it counts for the copies' majority.
  const bool lacks_witness = report.copies.wanted > 1 && report.copies.drives_to_spare == 0;
  if (!shortage && lacks_witness && verdict.reasons.empty())
    shortage = "too few drives have recorded which metadata copy is the newest";
  if (shortage) {
    const auto self = std::ranges::find(report.nodes, report.self, &NodeReport::id);
    verdict.add_reason({ProblemKind::metadata_copies, self == report.nodes.end() ? "" : self->name},
                       *std::move(shortage));
  }
  if (!report.state) return;
  for (const NodeRecord& node : report.state->nodes) {
    if (!report.state->unsettled_nodes.contains(node.node)) continue;
    verdict.add_reason(
        {ProblemKind::node_removed, node.name},
        fmt::format(
            "the shards of removed node {} are being rebuilt: see `job ls` for the rebalance",
            node.name));
  }
  if (report.lifecycle) {
    for (std::string& text : lifecycle::warnings_of(*report.lifecycle))
      verdict.add_warning({ProblemKind::lifecycle}, std::move(text));
  }
  for (const std::string& node : report.upgrade.refused) {
    verdict.add_warning({ProblemKind::node_outdated, node},
                        fmt::format("node {} is rejected until it reports a build that supports "
                                    "feature level {} of the cluster; install {} or later",
                                    node, static_cast<std::uint32_t>(report.state->feature_level),
                                    report.upgrade.build));
  }
  if (report.state->conversion_pending > 0)
    verdict.add_warning({ProblemKind::conversion_pending}, conversion_text(*report.state));
}

constexpr Advice kEarlierDriveAdvice{
    "data_damaged",
    "If an earlier drive still exists, mount it at another path of its node, and run `predastore "
    "drive add PATH` there. Keep the affected objects until you know that these drives are "
    "destroyed.",
    "heal lost", true};

constexpr Advice kUnconfirmedLossAdvice{
    "data_damaged",
    "Keep the affected objects until repair has read them again with all drives online, because a "
    "drive may still have their shards. Resume repair if it is paused.",
    "heal status", true};

std::string describe_replaced_drives(const ClusterReport& report) {
  std::string text;
  for (const NodeReport& node : report.nodes) {
    for (const shard::DriveInfo& drive : node.drives) {
      if (shard::replaces_earlier_drive(drive))
        text += fmt::format("{}{} of node {}", text.empty() ? "" : ", ", drive.place, node.name);
    }
  }
  return text;
}

// Names no node: the one that reports a shard has often only read it from another node.
void explain_repair_queue(const ClusterReport& report, Verdict& verdict) {
  if (!report.state) return;
  std::uint64_t reported = 0;
  for (const NodeReport& node : report.nodes) {
    if (node.is_up) reported += node.heal.reports_waiting;
  }
  if (reported > 0)
    verdict.add_reason({ProblemKind::repair_pending},
                       count_text(reported, "damaged shard is", "damaged shards are") +
                           " being queued for repair");
  // explain_lost_chunks() reports a queue that has nothing else.
  const bool are_all_lost = std::ranges::any_of(report.nodes, [&](const NodeReport& node) {
    return report.leader == node.id &&
           node.heal.progress.chunks_unrepairable >=
               verdict.repair_pending + report.acknowledged_chunks.size();
  });
  if (verdict.repair_pending > 0 && !are_all_lost)
    verdict.add_reason(
        {ProblemKind::repair_pending},
        count_text(verdict.repair_pending, "chunk is", "chunks are") + " waiting for repair");
}

// Repair has read these chunks and found too few shards. The rest of the cluster keeps serving.
void explain_lost_chunks(const ClusterReport& report, Verdict& verdict) {
  const auto leader = std::ranges::find_if(
      report.nodes, [&report](const NodeReport& node) { return report.leader == node.id; });
  if (leader == report.nodes.end()) return;
  const auto unacknowledged = [&](std::uint64_t count) {
    count -= std::min<std::uint64_t>(count, report.acknowledged_chunks.size());
    return std::min(count, verdict.repair_pending);
  };
  // A new leader has not counted the acknowledged chunks yet.
  const std::uint64_t lost =
      std::max<std::uint64_t>(unacknowledged(leader->heal.progress.chunks_unrepairable),
                              find_new_losses(report, leader->heal.progress).size());
  const std::uint64_t short_of_shards =
      unacknowledged(leader->heal.progress.chunks_by_redundancy.front());
  // The leader does not update this figure while repair is paused.
  if (short_of_shards > lost && verdict.state != State::unavailable &&
      !report.state->is_heal_paused && verdict.nodes_up < report.nodes.size()) {
    verdict.is_readable = false;
    verdict.add_reason({ProblemKind::data_unavailable},
                       fmt::format("{} too few intact shards on the running nodes. "
                                   "Start the nodes that are down, and do not remove them",
                                   count_text(short_of_shards, "chunk has", "chunks have")));
  }
  if (lost == 0) return;
  verdict.is_readable = false;
  verdict.failures_left = verdict.drive_failures_left = 0;
  if (verdict.zone_failures_left) verdict.zone_failures_left = 0;
  const std::string text = count_text(lost, "chunk is", "chunks are") +
                           " damaged beyond repair; `predastore heal lost` lists the objects";
  const std::string replaced = describe_replaced_drives(report);
  if (!replaced.empty()) {
    verdict.add_reason({.advice = &kEarlierDriveAdvice},
                       text + ". Their shards may be on the earlier drives at " + replaced);
  } else if (leader->heal.progress.chunks_unconfirmed > 0 || has_offline_drive(report)) {
    verdict.add_reason({.advice = &kUnconfirmedLossAdvice}, text);
  } else {
    verdict.add_reason({ProblemKind::data_damaged}, text);
  }
}

ClusterReport with_weakest_layout(ClusterReport report, const std::vector<ClusterReport>& parts) {
  for (const ClusterReport& part : parts) {
    if (!part.is_used) continue;
    report.rs = std::ranges::min(report.rs, part.rs, {}, &RsConfig::parity_shards);
    report.shards_on_one_node = std::max(report.shards_on_one_node, part.shards_on_one_node);
  }
  return report;
}

// A node does not report which drive has its data directory, so its first drive stands in.
bool does_metadata_need_pool(const ClusterReport& report, const ClusterReport& part) {
  ClusterReport members = part;
  for (std::size_t i = 0; i < report.nodes.size(); ++i) {
    NodeReport& node = members.nodes[i];
    if (!node.drives.empty() && report.nodes[i].drives.front().pool != part.pool) return false;
    if (node.drives.empty()) node.is_up = false;  // it has no drive that could fail
  }
  return does_metadata_need_every_drive(members);
}

// An exception for the drives with metadata must not cover a whole pool.
void exclude_metadata_pools(const ClusterReport& report, const std::vector<ClusterReport>& parts,
                            Verdict& verdict) {
  if (!has_pools(report) || voters_to_spare(report) > 0 || copied_drives_to_spare(report) > 0)
    return;
  for (std::size_t i = 0; i < verdict.pools.size(); ++i) {
    Verdict& pool = verdict.pools[i];
    if (pool.drive_failures_left == 0 || !does_metadata_need_pool(report, parts[i])) continue;
    pool.drive_failures_left = 0;
    pool.may_fail = fmt::format("nothing: each drive{} has metadata, which cannot lose a voter",
                                in_pool(parts[i]));
    if (!parts[i].is_used || verdict.drive_failures_left == 0) continue;
    verdict.drive_failures_left = 0;
    verdict.may_fail = pool.may_fail;
  }
}

}  // namespace

void remove_error_codes(std::string& text) {
  constexpr std::string_view kCode = " Unavailable:";
  for (auto at = text.find(kCode); at != std::string::npos; at = text.find(kCode, at))
    text.erase(at, kCode.size());
}

void Verdict::add_reason(ProblemCause cause, std::string text) {
  remove_error_codes(text);
  causes[text] = std::move(cause);
  reasons.push_back(std::move(text));
}

void Verdict::add_warning(ProblemCause cause, std::string text) {
  remove_error_codes(text);
  causes[text] = std::move(cause);
  warnings.push_back(std::move(text));
}

std::string duration_text(Duration duration) {
  const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(duration).count();
  if (seconds < 120) return fmt::format("{} s", seconds);
  if (seconds < 2 * 3600) return fmt::format("{} min", seconds / 60);
  return seconds < 2 * 86400 ? fmt::format("{} h", seconds / 3600)
                             : fmt::format("{} days", seconds / 86400);
}

std::string failure_text(const Error& error) {
  if (error.code == ErrorCode::TimedOut) return "the request timed out";
  return error.detail.empty() ? error.to_string() : error.detail;
}

std::string unknown_text(std::string_view subject, std::string_view failure) {
  return fmt::format("failed to check {}: {}", subject, failure);
}

std::optional<std::string> shortage_of(const MetadataCopies& copies) {
  if (copies.whole >= copies.wanted) return std::nullopt;
  return fmt::format("{} of {} copies of the metadata {} in sync{}{}", copies.whole, copies.wanted,
                     copies.whole == 1 ? "is" : "are", copies.problem.empty() ? "" : ": ",
                     copies.problem);
}

bool is_clock_wrong(const NodeReport& node) {
  return node.is_up && node.clock_ahead && std::chrono::abs(*node.clock_ahead) > kClockToleranceMax;
}

std::string_view name_of(State state) {
  switch (state) {
    case State::healthy: return "healthy";
    case State::degraded: return "degraded";
    case State::unavailable: break;
  }
  return "unavailable";
}

Verdict judge(const ClusterReport& report) {
  Verdict verdict;
  for (const NodeReport& node : report.nodes) {
    if (node.is_up) ++verdict.nodes_up;
  }
  if (report.state) verdict.repair_pending = report.state->repair_pending;
  if (report.state && report.state->feature_level < kLowestServedLevel) {
    UpgradeProblem problem = describe(report.upgrade.obstacles, report.state->feature_level);
    verdict.add_reason(std::move(problem.cause), std::move(problem.text));
    return verdict;
  }
  const std::vector<ClusterReport> parts = pool_reports(report);
  warn_of_tcp_fallbacks(report, verdict);
  explain(report, parts, verdict);
  explain_offline_data(report, verdict);
  explain_lost_chunks(report, verdict);
  explain_repair_queue(report, verdict);
  explain_outages(report, parts, verdict);
  warn_of_acknowledged_loss(report, verdict);
  for (const std::string& check : report.unverified)
    verdict.add_reason({ProblemKind::redundancy_unverified},
                       "redundancy is not verified: " + check);
  // A node without a zone counts as one.
  if (verdict.zone_failures_left > verdict.failures_left)
    verdict.zone_failures_left = verdict.failures_left;
  if (does_metadata_need_every_drive(report)) verdict.drive_failures_left = 0;
  verdict.may_fail = may_fail(with_weakest_layout(report, parts), verdict);
  exclude_metadata_pools(report, parts, verdict);
  verdict.is_impaired = verdict.state != State::healthy || !verdict.reasons.empty();
  verdict.warnings.insert(verdict.warnings.end(), report.notes.begin(), report.notes.end());
  for (const std::string& note : report.notes) {
    if (note.starts_with(kRefitPostponed)) verdict.causes[note].advice = &kRefitPostponedAdvice;
  }
  verdict.reasons.insert(verdict.reasons.end(), report.alerts.begin(), report.alerts.end());
  if (verdict.state == State::healthy && !verdict.reasons.empty()) verdict.state = State::degraded;
  return verdict;
}

}  // namespace predastore::cluster
