#include "admin/problems.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cctype>

#include "base/shell_word.h"
#include "cluster/health/repair_outlook.h"
#include "shard/drives/replaced_drive.h"

namespace predastore::admin {
namespace {

using cluster::Advice;
using cluster::ProblemKind;

struct KindAdvice : Advice {
  constexpr KindAdvice(ProblemKind of, auto... fields) : Advice{fields...}, kind(of) {}
  ProblemKind kind;
};

constexpr auto kAdvice = std::to_array<KindAdvice>({
    {ProblemKind::other, "other", "See the troubleshooting guide."},
    {ProblemKind::node_down, "node_down",
     "Check the service and the network on the node's machine, and start the node."},
    {ProblemKind::node_unused, "node_unused",
     "Join or start the node, or remove it if it is not needed.", "node ls"},
    {ProblemKind::node_cloned, "node_cloned",
     "Stop the second process, and join its machine as a new node."},
    {ProblemKind::node_outdated, "node_outdated", "Upgrade the node and restart it."},
    {ProblemKind::node_maintenance, "node_maintenance",
     "End maintenance mode when the work is complete.", "node maintenance {0} off"},
    {ProblemKind::node_rebuild, "node_rebuild",
     "Start the node. Redundancy is reduced until it returns or its shards are rebuilt."},
    {ProblemKind::node_removed, "node_removed",
     "Wait for the rebalance before you stop another node.", "job ls"},
    {ProblemKind::drive_failed, "drive_failed",
     "Check that the drive is mounted and has free space. After a cable or controller fault, "
     "restart the node. If the disk is broken, mount an empty one at the same path and replace it.",
     "drive replace {1} --node {0}"},
    {ProblemKind::drive_lost, "drive_lost",
     "Mount the disk, or free space on it, and the drive returns. After I/O errors, restart the "
     "node. If the disk is broken, mount an empty one at the same path and replace the drive.",
     "drive replace {1} --node {0}"},
    {ProblemKind::drive_rebuilding, "drive_rebuilding",
     "Wait for the rebuild before you stop a node or remove a drive.", "drive ls --node {0}"},
    {ProblemKind::drive_full, "drive_full",
     "If other files fill the file system, remove them or enlarge it. Otherwise delete objects, or "
     "add a drive or a node. Deleted objects free their space after about 3 minutes. "
     "In a versioned bucket, delete versions.",
     "drive add NEW_PATH --node {0}"},
    {ProblemKind::drive_near_full, "drive_near_full",
     "If other files fill the file system, remove them or enlarge it. Otherwise delete objects, or "
     "add a drive or a node. Deleted objects free their space after about 3 minutes. "
     "In a versioned bucket, delete versions.",
     "drive add NEW_PATH --node {0}"},
    {ProblemKind::shared_file_system, "shared_file_system",
     "Add a separate disk, and remove one of these drives.", "drive ls --node {0}"},
    {ProblemKind::no_space, "no_space",
     "If other files fill the file systems, remove them. Otherwise find the largest buckets and "
     "delete objects, or add capacity. Deleted objects free their space after about 3 minutes. "
     "In a versioned bucket, delete versions.",
     "bucket show", true},
    {ProblemKind::no_quorum, "no_quorum",
     "Start the voters that are down, and check the network between them. If they are lost, "
     "or have lost their metadata, stop one node and run `predastore recover` there.",
     nullptr, true},
    {ProblemKind::few_voters, "few_voters", "Add voters until there are at least three.",
     "meta add NODE"},
    {ProblemKind::voter_failed, "voter_failed",
     "Wait for the node to catch up before you stop another one. If it does not, check its log.",
     "meta ls"},
    {ProblemKind::metadata_copies, "metadata_copies",
     "Replace the failed drives, or wait for the copies to synchronize.", "drive ls"},
    {ProblemKind::clock_wrong, "clock_wrong", "Synchronize the clocks of all nodes with NTP."},
    {ProblemKind::data_unavailable, "data_unavailable",
     "Start the nodes that are down and mount the missing drives. Do not remove them.", nullptr,
     true},
    {ProblemKind::data_damaged, "data_damaged",
     "If a replaced drive still exists, mount it at another path of its node, and run `predastore "
     "drive add PATH` there. Otherwise list the affected objects, and upload them again or delete "
     "them. In a versioned bucket, delete the damaged versions by their ids.",
     "heal lost", true},
    {ProblemKind::repair_pending, "repair_pending",
     "Repair needs a running node with free space for each shard. Check that it makes progress.",
     "heal status"},
    {ProblemKind::no_redundancy, "no_redundancy",
     "Add drives or nodes, or keep a backup of the data."},
    {ProblemKind::redundancy_unverified, "redundancy_unverified",
     "Wait for the check to finish before you stop a node."},
    {ProblemKind::lifecycle, "lifecycle", "Review the state of the lifecycle rules.",
     "lifecycle status"},
    {ProblemKind::conversion_pending, "conversion_pending",
     "A conversion job starts when enough nodes are up and have space. Resume it if it is paused.",
     "job ls"},
    {ProblemKind::zone_layout, "zone_layout",
     "Spread the nodes and the voters over at least three zones, or choose a scheme with more "
     "parity.",
     "ring show"},
    {ProblemKind::zone_placement, "zone_placement",
     "Repair moves the shards when each zone has a running node with free space. Wait for this "
     "before you stop a zone.",
     "heal status"},
    {ProblemKind::ineffective_policy, "ineffective_policy",
     "Correct the part of the statement that has no effect, and save the policy."},
    {ProblemKind::tcp_fallback, "tcp_fallback",
     "Allow TCP on the cluster port, or correct the cause that the message names."},
    {ProblemKind::weak_scheme, "weak_scheme", "Migrate the buckets that have one parity shard.",
     "bucket show"},
    {ProblemKind::unknown, "check_unknown",
     "A problem may be hidden. Correct the other problems first. If this one remains, check the "
     "load and the logs of the nodes."},
});

// The general advice applies while no rebuild runs.
Advice rebuild_advice(const cluster::ClusterReport& report, const std::string& name,
                      Advice general) {
  using repair::OutageState;
  const auto node = std::ranges::find(report.nodes, name, &cluster::NodeReport::name);
  if (node == report.nodes.end()) return general;
  const repair::Outage* const outage = cluster::outage_of(report, *node);
  const auto advise = [&general](const char* next_step, const char* command) {
    return Advice{general.code, next_step, command};
  };
  if (outage != nullptr && outage->state == OutageState::rebuilding) {
    if (report.state && report.state->is_heal_paused)
      return advise("Resume the repair to rebuild the node's shards.", "heal resume");
    return advise("Follow the rebuild of the node's shards.", "heal status");
  }
  if (node->is_up)
    return advise("Reconnect or replace the node's failed drives.", "drive ls --node {0}");
  if (outage != nullptr && outage->state == OutageState::rebuilt)
    return advise("Start the node, or remove it if it has failed permanently.",
                  "node rm {0} --dead --dry-run");
  return general;
}

const shard::DriveInfo* find_drive(const cluster::ClusterReport& report,
                                   const cluster::ProblemCause& cause) {
  const auto node = std::ranges::find(report.nodes, cause.node, &cluster::NodeReport::name);
  if (node == report.nodes.end()) return nullptr;
  const auto drive = std::ranges::find(node->drives, cause.drive, &shard::DriveInfo::place);
  return drive == node->drives.end() ? nullptr : &*drive;
}

// The failed drive, or the node that is down, whose shards have caused a shortage of space or wait
// in the queue.
std::optional<cluster::ProblemCause> find_awaited(const cluster::ClusterReport& report,
                                                  const cluster::ProblemCause& cause) {
  const auto leader = std::ranges::find(report.nodes, report.leader, &cluster::NodeReport::id);
  const bool is_waiting =
      cause.kind == ProblemKind::repair_pending && leader != report.nodes.end() &&
      leader->heal.progress.chunks_waiting > 0 && !leader->heal.progress.is_paused;
  const bool is_rejecting = cause.kind == ProblemKind::no_space;
  const bool lacks_space = is_rejecting || cause.kind == ProblemKind::drive_full ||
                           cause.kind == ProblemKind::drive_near_full;
  if (!is_waiting && !lacks_space) return std::nullopt;
  const shard::DriveInfo* const full = find_drive(report, cause);
  std::optional<cluster::ProblemCause> awaited;
  for (const cluster::NodeReport& node : report.nodes) {
    const repair::Outage* const outage = cluster::outage_of(report, node);
    const bool has_taken_space = lacks_space && outage != nullptr && outage->has_started;
    const auto is_concerned = [&](Pool pool) {
      return full != nullptr ? pool == full->pool
                             : cause.resource.empty() || cause.resource == pool.name();
    };
    const bool has_shards =
        node.may_hold_data && (!node.pools || std::ranges::any_of(*node.pools, is_concerned));
    if (!node.is_up && has_shards && (is_rejecting || has_taken_space) && !awaited)
      awaited = cluster::ProblemCause{.node = node.name};
    for (const shard::DriveInfo& drive : node.drives) {
      // A drive that did not open may itself lack only space.
      if (drive.state == shard::DriveState::failed && (drive.is_given_up || is_rejecting) &&
          is_concerned(drive.pool) && !shard::is_out_of_space(drive) &&
          (!awaited || node.name == cause.node))
        awaited = cluster::ProblemCause{.node = node.name, .drive = drive.place};
    }
  }
  return awaited;
}

// Its command must run on the node's own machine, so it stands only in the text.
void advise_on_data_disk(const std::string& node, api::Problem& problem) {
  problem.command.reset();
  problem.next_step = fmt::format(
      "This disk also holds the data directory, so it cannot be unmounted while the node runs. "
      "After a cable or controller fault, restart node {0}. If the disk is broken, run `systemctl "
      "stop predastore` on the machine of {0}, mount an empty disk at the same path, and start the "
      "service. If no other voter or drive has the metadata, run `predastore meta backup` first.",
      node);
}

void advise_on_awaited(const cluster::ClusterReport& report, const cluster::ProblemCause& cause,
                       const cluster::ProblemCause& awaited, api::Problem& problem) {
  const shard::DriveInfo* const drive = find_drive(report, awaited);
  if (drive != nullptr && drive->has_data_directory)
    return advise_on_data_disk(awaited.node, problem);
  problem.next_step = fmt::format(
      "{} {}. Repair rebuilds its shards on the other drives while they have space to spare, and "
      "the rest waits for the replacement.",
      drive != nullptr ? "Mount or replace the failed drive " + awaited.drive + " of node"
                       : "Start or replace node",
      awaited.node);
  if (cause.kind != ProblemKind::repair_pending && cause.node != awaited.node)
    problem.next_step +=
        " If space stays short, remove other files from the file system, or add a drive.";
  if (drive != nullptr)
    problem.command = fmt::format("predastore drive replace {} --node {}",
                                  shell_word(awaited.drive), shell_word(awaited.node));
}

// Then no leader can appear, however long the operator waits.
bool have_all_voters_failed(const cluster::ClusterReport& report) {
  bool has_failure = false;
  for (const cluster::NodeReport& node : report.nodes) {
    if (node.is_voter && node.voter_failure.empty()) return false;
    has_failure |= !node.voter_failure.empty();
  }
  return has_failure && !report.state;
}

std::string resource_of(const cluster::ProblemCause& cause) {
  if (!cause.resource.empty()) return cause.resource;
  if (cause.node.empty()) return "cluster";
  return cause.drive.empty() ? cause.node : cause.node + ":" + cause.drive;
}

// A new drive relieves only the drives of its pool.
std::string pool_option(const cluster::ClusterReport& report, const cluster::ProblemCause& cause) {
  const shard::DriveInfo* const drive = find_drive(report, cause);
  if (drive == nullptr || drive->pool.is_default()) return {};
  return " --pool " + drive->pool.name();
}

api::Problem problem_of(const cluster::ClusterReport& report, const cluster::Verdict& verdict,
                        const std::string& text, bool is_warning) {
  const auto known = verdict.causes.find(text);
  const auto cause = known == verdict.causes.end() ? cluster::ProblemCause{} : known->second;
  const auto row = std::ranges::find(kAdvice, cause.kind, &KindAdvice::kind);
  Advice advice = row == kAdvice.end() ? kAdvice.front() : *row;
  if (cause.advice != nullptr) advice = *cause.advice;
  if (cause.kind == ProblemKind::node_rebuild) advice = rebuild_advice(report, cause.node, advice);
  if (cause.kind == ProblemKind::repair_pending && report.state && report.state->is_heal_paused)
    advice = {advice.code, "Repair is paused. Resume it.", "heal resume"};
  const bool is_about_votes =
      cause.kind == ProblemKind::voter_failed || cause.kind == ProblemKind::no_quorum;
  if (is_about_votes && have_all_voters_failed(report)) {
    advice.next_step =
        "No metadata replica works. If the metadata is damaged, stop the node and run `predastore "
        "recover`. If its file system is full, free space. If it is read-only, restart the node.";
    advice.command = "recover";
  }
  const char* severity = advice.is_critical ? "critical" : "error";
  if (cause.kind == ProblemKind::unknown) severity = "unknown";
  api::Problem problem{advice.code, is_warning ? "warning" : severity, text, advice.next_step};
  if (advice.command != nullptr) {
    const std::string drive = cause.drive.empty() ? "PATH" : shell_word(cause.drive);
    problem.command =
        "predastore " + fmt::format(fmt::runtime(advice.command), shell_word(cause.node), drive);
  }
  if (problem.command && problem.command->starts_with("predastore drive add"))
    *problem.command += pool_option(report, cause);
  const shard::DriveInfo* const subject = find_drive(report, cause);
  const auto awaited = find_awaited(report, cause);
  if (subject != nullptr && subject->has_data_directory) {
    advise_on_data_disk(cause.node, problem);
  } else if (awaited && !verdict.is_readable) {
    // The failed drives may have the only shards of that data.
    problem.next_step = "First start the nodes that are down and mount the missing drives.";
    problem.command.reset();
  } else if (awaited) {
    advise_on_awaited(report, cause, *awaited, problem);
  }
  if (cause.kind == ProblemKind::node_down) {
    problem.command = "systemctl status predastore";
    // A replacement needs a quorum, and would discard the only shards of unreadable data.
    if (verdict.is_readable)
      problem.next_step += fmt::format(
          " If the disk of its data directory has failed, first stop the service and mount an "
          "empty disk there. If the node has failed permanently, add a node and run: predastore "
          "node replace {} --with NEW_NODE --dead --dry-run",
          shell_word(cause.node));
  }
  if (!cause.node.empty()) problem.node = cause.node;
  if (!cause.drive.empty()) problem.drive = cause.drive;
  problem.resource = resource_of(cause);
  return problem;
}

}  // namespace

std::vector<api::Problem> problems_of(const cluster::ClusterReport& report,
                                      const cluster::Verdict& verdict) {
  std::vector<api::Problem> problems;
  for (const std::string& text : verdict.reasons)
    problems.push_back(problem_of(report, verdict, text, false));
  for (const std::string& text : verdict.warnings)
    problems.push_back(problem_of(report, verdict, text, true));
  std::ranges::stable_partition(
      problems, [](const api::Problem& each) { return each.severity == "critical"; });
  return problems;
}

}  // namespace predastore::admin
