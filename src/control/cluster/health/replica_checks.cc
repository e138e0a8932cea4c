#include "cluster/health/replica_checks.h"

#include <fmt/format.h>

#include "env/utc.h"

namespace predastore::cluster {
namespace {

constexpr Advice kVoterWithoutLeader{
    "voter_failed",
    "The node cannot catch up without a leader. Correct the cause that the message names, and "
    "start the voters that are down. If no leader appears, stop one node and run `predastore "
    "recover` there."};
constexpr Advice kVoterLagging{
    "voter_lagging",
    "Stop no other voter until it has caught up. If the lag remains, check the node's network and "
    "the disk of its data directory.",
    "meta ls"};
constexpr Advice kVoterSlow{
    "voter_slow",
    "Writes can slow down if another voter fails. Check the node's network and the disk of its "
    "data directory.",
    "meta ls"};
constexpr Advice kStateRepairing{
    "metadata_damaged",
    "The node fetches the metadata from another replica automatically. Stop no voter until it has "
    "finished, and check the disk.",
    "meta ls"};
constexpr Advice kStateRepairBlocked{
    "metadata_damaged",
    "The repair needs a running node with intact metadata, and free space on this node. Start the "
    "voters that are down. If none is intact, stop one node and run `predastore recover` there."};
constexpr Advice kOnlyStateDamaged{"metadata_damaged",
                                   "Requests for the damaged records fail. Check the disk, stop "
                                   "the node, and run the command there.",
                                   "recover", true};
constexpr Advice kOnlyLogDamaged{
    "metadata_damaged",
    "The node may fail at its next start. Back up the metadata, check the disk, stop the node, and "
    "run the command there.",
    "recover", true};
constexpr Advice kMetadataDisk{
    "metadata_disk",
    "Check the disk's SMART data and the kernel log, and replace the disk if they show errors. "
    "This warning ends 30 days after the damage, and can be muted."};
constexpr Advice kVotersDiffer{
    "metadata_differs",
    "No replica is rebuilt without a majority. Back up the metadata, start all voters, and repeat "
    "the comparison. If the difference remains, report it with a debug bundle.",
    "scrub start"};
constexpr Advice kMetadataUnverified{"metadata_unverified",
                                     "Correct any cause that the message names, and start a scrub.",
                                     "scrub start --node {0}"};
constexpr Advice kMetadataDisplaced{"metadata_displaced",
                                    "Restart the node when a short interruption is acceptable."};
constexpr Advice kCopySlow{
    "metadata_copy_slow",
    "Every write waits for all copies. Check that disk, or replace it with one that is as fast as "
    "the disk of the data directory.",
    "drive ls --node {0}"};

void explain_uncounted_replica(const ClusterReport& report, const NodeReport& node,
                               Verdict& verdict) {
  const ReplicaCondition& replica = node.replica;
  ProblemCause cause{ProblemKind::voter_failed, node.name};
  if (replica.is_damaged)
    cause.advice =
        replica.is_repair_blocked || !report.state ? &kStateRepairBlocked : &kStateRepairing;
  else if (replica.is_lagging)
    cause.advice = &kVoterLagging;
  else if (!report.state)
    cause.advice = &kVoterWithoutLeader;
  const char* const effect =
      replica.is_damaged || replica.is_lagging ? "provides no metadata redundancy" : "cannot vote";
  verdict.add_reason(std::move(cause),
                     fmt::format("node {} {}: {}", node.name, effect, node.voter_failure));
}

// The scrub fails with the recorded damage only if no other replica or copy can replace the log.
bool is_only_log_damaged(const meta::MetadataIntegrity& integrity) {
  return integrity.has_failed && integrity.fault && integrity.problem &&
         integrity.problem->starts_with(integrity.fault->detail);
}

void allow_no_failure(Verdict& verdict) {
  verdict.failures_left = verdict.drive_failures_left = 0;
  for (Verdict& pool : verdict.pools) {
    pool.failures_left = pool.drive_failures_left = 0;
    if (pool.zone_failures_left) pool.zone_failures_left = 0;
    pool.may_fail = "nothing more";
  }
}

void check_integrity(const NodeReport& node, const meta::MetadataIntegrity& integrity,
                     Verdict& verdict) {
  const auto cause = [&node](const Advice& advice) {
    return ProblemCause{.node = node.name, .advice = &advice};
  };
  if (const auto& damage = integrity.damage; damage && damage->is_tolerated) {
    verdict.add_reason(
        cause(kOnlyStateDamaged),
        fmt::format("the only copy of the metadata, in {} of node {}, is damaged: {}",
                    damage->directory, node.name, damage->detail));
    verdict.is_readable = false;
    allow_no_failure(verdict);
  } else if (const auto& fault = integrity.fault) {
    const WallTime found{std::chrono::milliseconds{fault->found_ms}};
    verdict.add_warning(
        cause(kMetadataDisk),
        fmt::format("node {} found damaged metadata on the disk of {} at {} UTC: {}", node.name,
                    fault->directory, utc_text(found), fault->detail));
  }
  if (integrity.difference) {
    verdict.add_reason({.advice = &kVotersDiffer},
                       "the metadata differs between voters: " + *integrity.difference);
    allow_no_failure(verdict);  // any voter may have the only correct state
  }
  if (is_only_log_damaged(integrity)) {
    verdict.add_reason(cause(kOnlyLogDamaged),
                       fmt::format("the only metadata log, on node {}, is damaged: {}", node.name,
                                   integrity.problem.value_or("")));
    allow_no_failure(verdict);
    return;
  }
  if (integrity.has_failed || integrity.is_overdue)
    verdict.add_warning(cause(kMetadataUnverified),
                        fmt::format("the metadata scrub of node {} {}{}", node.name,
                                    integrity.has_failed ? "has failed" : "is overdue",
                                    integrity.problem ? ": " + *integrity.problem : ""));
}

void check_copy_speed(const std::string& node, const SelfReport& own, Verdict& verdict) {
  if (const auto& place = own.metadata_return_place)
    verdict.add_warning({.node = node, .advice = &kMetadataDisplaced},
                        fmt::format("the metadata of node {} has failed over to another pool. It "
                                    "returns to {} at the next start",
                                    node, *place));
  if (const auto& copy = own.slow_copy)
    verdict.add_warning(
        {.node = node, .advice = &kCopySlow},
        fmt::format("the metadata copy in {} of node {} is slow: writes take {} ms longer",
                    copy->directory, node, copy->delay_ms));
}

constexpr Advice kNoQuorumWithSpace{
    "no_quorum",
    "Start the voters that are down, or free space in the data directories of the full ones.",
    nullptr, true};

// A full voter still confirms reads, so the cluster keeps its leader.
void check_write_quorum(const ClusterReport& report, Verdict& verdict) {
  int voters = 0;
  int down = 0;
  int full = 0;
  for (const NodeReport& node : report.nodes) {
    if (!node.is_voter) continue;
    ++voters;
    if (!node.is_up) ++down;
    if (node.is_up && node.is_metadata_full && !node.voter_failure.empty()) ++full;
  }
  if (report.state && voters > 1 && full > 0 && voters - down - full <= voters / 2)
    verdict.add_reason({.advice = &kNoQuorumWithSpace},
                       "too few voters can store metadata changes, so all writes and deletes fail");
}

}  // namespace

void check_replicas(const ClusterReport& report, Verdict& verdict) {
  check_write_quorum(report, verdict);
  for (const NodeReport& node : report.nodes) {
    if (!node.is_up) continue;
    if (!node.voter_failure.empty())
      explain_uncounted_replica(report, node, verdict);
    else if (node.replica.is_slow)
      verdict.add_warning({.node = node.name, .advice = &kVoterSlow},
                          fmt::format("voter {} is slow: it takes {} ms for a metadata change",
                                      node.name, node.replica.delay.value_or(0s) / 1ms));
    if (node.own) check_copy_speed(node.name, *node.own, verdict);
  }
}

void check_metadata_integrity(const ClusterReport& report, Verdict& verdict) {
  for (const NodeReport& node : report.nodes) {
    if (node.integrity) check_integrity(node, *node.integrity, verdict);
  }
}

}  // namespace predastore::cluster
