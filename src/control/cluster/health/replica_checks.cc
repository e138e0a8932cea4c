#include "cluster/health/replica_checks.h"

#include <fmt/format.h>

#include <algorithm>

#include "env/utc.h"

namespace predastore::cluster {
namespace {

constexpr Advice kNoQuorum{
    "no_quorum",
    "Check the status on each voter's machine first, because a firewall that rejects UDP makes a "
    "running node look stopped. Correct the network, and the cause of any voter that cannot vote. "
    "Only if most of them have lost their metadata, run `systemctl stop predastore` on one "
    "machine, and run the command there. It shows the newest source and what would be lost.",
    "recover", true};
constexpr Advice kNoReplica{
    "no_quorum",
    "No metadata replica works. If its file system is full, free space. If it is read-only, "
    "restart the node. If the metadata is damaged or lost, run `systemctl stop predastore` on one "
    "machine, and run the command there.",
    "recover", true};
constexpr Advice kNoQuorumWithSpace{
    "no_quorum",
    "Start the voters that are down, or free space in the data directories of the full ones.",
    nullptr, true};
constexpr Advice kRolledBack{
    "metadata_rolled_back",
    "Run `systemctl stop predastore` on one machine, keep the other nodes running, and run the "
    "command there. It shows the newest source and what would be lost. To continue without the "
    "newer changes, add --accept-loss.",
    "recover", true};
constexpr Advice kFewVoters{"few_voters", "Add voters until there are at least three.",
                            "meta add NODE"};
constexpr Advice kFewCopies{"metadata_copies",
                            "Replace the failed drives, or wait for the copies to synchronize.",
                            "drive ls --node {0}"};
constexpr Advice kVoterFailed{
    "voter_failed",
    "Wait for the node to catch up before you stop another one. If it does not, check its log.",
    "meta ls"};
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

// Then no leader can appear, however long the operator waits.
bool have_all_voters_failed(const ClusterReport& report) {
  const auto has_failed = [](const NodeReport& node) { return !node.voter_failure.empty(); };
  const auto may_vote = [&](const NodeReport& node) { return node.is_voter && !has_failed(node); };
  return std::ranges::any_of(report.nodes, has_failed) &&
         std::ranges::none_of(report.nodes, may_vote);
}

void check_uncounted_replica(const ClusterReport& report, const NodeReport& node, Health& health) {
  const ReplicaCondition& replica = node.replica;
  const Advice* advice = replica.is_lagging ? &kVoterLagging : &kVoterFailed;
  if (replica.is_damaged)
    advice = replica.is_repair_blocked || !report.state ? &kStateRepairBlocked : &kStateRepairing;
  const char* const effect =
      replica.is_damaged || replica.is_lagging ? "provides no metadata redundancy" : "cannot vote";
  health.add_error(*advice, fmt::format("node {} {}: {}", node.name, effect, node.voter_failure),
                   {node.name});
}

// The scrub fails with the recorded damage only if no other replica or copy can replace the log.
bool is_only_log_damaged(const meta::MetadataIntegrity& integrity) {
  return integrity.has_failed && integrity.fault && integrity.problem &&
         integrity.problem->starts_with(integrity.fault->detail);
}

void check_integrity(const NodeReport& node, const meta::MetadataIntegrity& integrity,
                     Health& health) {
  if (const auto& damage = integrity.damage; damage && damage->is_tolerated) {
    health.add_error(kOnlyStateDamaged,
                     fmt::format("the only copy of the metadata, in {} of node {}, is damaged: {}",
                                 damage->directory, node.name, damage->detail),
                     {node.name});
    health.needs.push_back({NeedKind::intact_metadata, -1});
  } else if (const auto& fault = integrity.fault) {
    const WallTime found{std::chrono::milliseconds{fault->found_ms}};
    health.add_warning(kMetadataDisk,
                       fmt::format("node {} found damaged metadata on the disk of {} at {} UTC: {}",
                                   node.name, fault->directory, utc_text(found), fault->detail),
                       {node.name});
  }
  if (integrity.difference) {
    health.add_error(kVotersDiffer,
                     "the metadata differs between voters: " + *integrity.difference);
    health.needs.push_back({NeedKind::intact_metadata});  // any voter may have the correct state
  }
  if (is_only_log_damaged(integrity)) {
    health.add_error(kOnlyLogDamaged,
                     fmt::format("the only metadata log, on node {}, is damaged: {}", node.name,
                                 integrity.problem.value_or("")),
                     {node.name});
    health.needs.push_back({NeedKind::intact_metadata});
  } else if (integrity.has_failed || integrity.is_overdue) {
    health.add_warning(kMetadataUnverified,
                       fmt::format("the metadata scrub of node {} {}{}", node.name,
                                   integrity.has_failed ? "has failed" : "is overdue",
                                   integrity.problem ? ": " + *integrity.problem : ""),
                       {node.name});
  }
}

void check_copies(const ClusterReport& report, const NodeReport& node, Health& health) {
  if (node.id == report.self) {
    // A drive that has just returned serves shards before it counts for the copies' majority.
    const bool lacks_witness = report.copies.wanted > 1 && report.copies.drives_to_spare == 0;
    if (const auto shortage = shortage_of(report.copies); shortage || lacks_witness)
      health.add_error(
          kFewCopies,
          shortage.value_or("too few drives have recorded which metadata copy is the newest"),
          {node.name});
  }
  if (!node.own) return;
  const SelfReport& own = *node.own;
  if (own.copies_problem && !node.is_self)
    health.add_error(kFewCopies, "node " + node.name + ": " + *own.copies_problem, {node.name});
  if (own.metadata_return_place)
    health.add_warning(kMetadataDisplaced,
                       fmt::format("the metadata of node {} has failed over to another pool. It "
                                   "returns at the next start",
                                   node.name),
                       {node.name});
  if (const auto& copy = own.slow_copy)
    health.add_warning(
        kCopySlow,
        fmt::format("the metadata copy in {} of node {} is slow: writes take {} ms longer",
                    copy->directory, node.name, copy->delay_ms),
        {node.name});
}

void check_quorum(const ClusterReport& report, Health& health) {
  if (!report.state) {
    if (report.rollback.empty())
      health.add_error(have_all_voters_failed(report) ? kNoReplica : kNoQuorum,
                       "the metadata has no leader with a quorum");
    else
      health.add_error(kRolledBack, report.rollback);
    return;
  }
  int voters = 0;
  int down = 0;
  int full = 0;
  for (const NodeReport& node : report.nodes) {
    if (!node.is_voter) continue;
    ++voters;
    if (!node.is_up) ++down;
    if (node.is_up && node.is_metadata_full && !node.voter_failure.empty()) ++full;
  }
  // A full voter still confirms reads, so the cluster keeps its leader.
  if (voters > 1 && full > 0 && voters - down - full <= voters / 2)
    health.add_error(kNoQuorumWithSpace,
                     "too few voters can store metadata changes, so all writes and deletes fail");
  // The leader promotes nodes automatically, unless an operator has set the number of voters.
  const bool may_be_joining = !report.unverified.empty();
  if (voters < 3 && std::ranges::count_if(report.nodes, &NodeReport::is_up) >= 3 && !may_be_joining)
    health.add_warning(kFewVoters,
                       fmt::format("only {} of {} nodes {} for the metadata, and the cluster stops "
                                   "without a quorum of voters",
                                   voters, report.nodes.size(), voters == 1 ? "votes" : "vote"));
}

}  // namespace

std::optional<std::string> shortage_of(const MetadataCopies& copies) {
  if (copies.whole >= copies.wanted) return std::nullopt;
  return fmt::format("{} of {} copies of the metadata {} in sync{}{}", copies.whole, copies.wanted,
                     copies.whole == 1 ? "is" : "are", copies.problem.empty() ? "" : ": ",
                     copies.problem);
}

void check_replicas(const ClusterReport& report, Health& health) {
  check_quorum(report, health);
  for (const NodeReport& node : report.nodes) {
    if (!node.is_up) continue;
    if (!node.voter_failure.empty())
      check_uncounted_replica(report, node, health);
    else if (node.replica.is_slow)
      health.add_warning(kVoterSlow,
                         fmt::format("voter {} is slow: it takes {} ms for a metadata change",
                                     node.name, node.replica.delay.value_or(0s) / 1ms),
                         {node.name});
    check_copies(report, node, health);
    if (node.integrity) check_integrity(node, *node.integrity, health);
  }
}

}  // namespace predastore::cluster
