#include "admin/problems.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cctype>

namespace predastore::admin {
namespace {

using cluster::ProblemKind;

struct Advice {
  ProblemKind kind;
  const char* code;
  const char* next_step;
  const char* command = nullptr;  // without the program's name; {0} is the node and {1} the drive
  bool is_critical = false;
};

constexpr auto kAdvice = std::to_array<Advice>({
    {ProblemKind::other, "other", "See the troubleshooting guide."},
    {ProblemKind::node_down, "node_down",
     "Start the node, or restore its network. If it has failed permanently, add a node and replace "
     "it.",
     "node replace {0} --with NEW_NODE --dead --dry-run"},
    {ProblemKind::node_unused, "node_unused",
     "Join or start the node, or remove it if it is not needed.", "node ls"},
    {ProblemKind::node_cloned, "node_cloned",
     "Stop the second process, and join its machine as a new node."},
    {ProblemKind::node_outdated, "node_outdated", "Upgrade the node and restart it."},
    {ProblemKind::node_maintenance, "node_maintenance",
     "End maintenance mode when the work is complete.", "node maintenance {0} off"},
    {ProblemKind::node_rebuild, "node_rebuild",
     "Start the node, or follow the rebuild of its shards.", "heal status"},
    {ProblemKind::node_removed, "node_removed",
     "Wait for the rebalance before you stop another node.", "job ls"},
    {ProblemKind::drive_failed, "drive_failed",
     "Check that the drive is mounted and has free space. If it is broken, mount an empty disk at "
     "the same path and replace it.",
     "drive replace {1} --node {0}"},
    {ProblemKind::drive_lost, "drive_lost",
     "If its file system is full, free some space. Otherwise mount an empty disk at the same path "
     "and replace the drive.",
     "drive replace {1} --node {0}"},
    {ProblemKind::drive_rebuilding, "drive_rebuilding",
     "Wait for the rebuild before you stop a node or remove a drive.", "drive ls --node {0}"},
    {ProblemKind::drive_full, "drive_full", "Delete objects, or add a drive or a node.",
     "drive add NEW_PATH --node {0}"},
    {ProblemKind::drive_near_full, "drive_near_full", "Delete objects, or add a drive or a node.",
     "drive add NEW_PATH --node {0}"},
    {ProblemKind::shared_file_system, "shared_file_system",
     "Add a separate disk, and remove one of these drives.", "drive ls --node {0}"},
    {ProblemKind::no_space, "no_space",
     "Find the largest buckets and delete objects, or add capacity.", "bucket show", true},
    {ProblemKind::no_quorum, "no_quorum",
     "Start the voters that are down, and check the network between them. If they are lost, "
     "recover the metadata as the runbook describes.",
     nullptr, true},
    {ProblemKind::few_voters, "few_voters", "Add voters until there are at least three.",
     "meta add NODE"},
    {ProblemKind::voter_failed, "voter_failed",
     "Wait for the node to catch up before you stop another one. If it does not, check its log.",
     "meta ls"},
    {ProblemKind::metadata_copies, "metadata_copies",
     "Replace the failed drives, or wait for the copies to synchronize.", "drive ls"},
    {ProblemKind::metadata_backup, "metadata_backup",
     "Check the destination and credentials of the backup.", "meta schedule"},
    {ProblemKind::clock_wrong, "clock_wrong", "Synchronize the clocks of all nodes with NTP."},
    {ProblemKind::data_unavailable, "data_unavailable",
     "Start the nodes that are down and mount the missing drives. Do not remove them.", nullptr,
     true},
    {ProblemKind::data_damaged, "data_damaged",
     "List the affected objects, and upload them again or delete them.", "heal status", true},
    {ProblemKind::repair_pending, "repair_pending",
     "Repair runs automatically. Check that it makes progress.", "heal status"},
    {ProblemKind::no_redundancy, "no_redundancy",
     "Add drives or nodes, or keep a backup of the data."},
    {ProblemKind::redundancy_unverified, "redundancy_unverified",
     "Wait for the check to finish before you stop a node."},
    {ProblemKind::lifecycle, "lifecycle", "Review the state of the lifecycle rules.",
     "lifecycle status"},
    {ProblemKind::keyring_export, "keyring_export",
     "Export the keyring, and store the file away from the nodes.", "kms export FILE"},
    {ProblemKind::keyring_on_drive, "keyring_on_drive",
     "Set kms.keyring to a path on another device, or use Vault. Then rotate the keys, and retire "
     "the old versions.",
     "kms status"},
    {ProblemKind::key_missing, "key_missing",
     "Check the node's keyring file. If no node has the key, import an exported keyring.",
     "kms status"},
    {ProblemKind::key_provider, "key_provider",
     "Start or unseal Vault, and check the node's token, before the cached keys expire.",
     "kms status"},
    {ProblemKind::bucket_import, "import",
     "Fix the reported error, or resume the import. Its buckets reject writes until it ends.",
     "import status"},
});

std::string shell_word(std::string_view text) {
  const auto is_plain = [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '/' || c == '.' || c == '_' || c == '-';
  };
  if (std::ranges::all_of(text, is_plain)) return std::string{text};
  std::string quoted = "'";
  for (const char c : text) quoted += c == '\'' ? std::string{"'\\''"} : std::string(1, c);
  return quoted + "'";
}

api::Problem problem_of(const cluster::Verdict& verdict, const std::string& text, bool is_warning) {
  const auto known = verdict.causes.find(text);
  const auto cause = known == verdict.causes.end() ? cluster::ProblemCause{} : known->second;
  const auto row = std::ranges::find(kAdvice, cause.kind, &Advice::kind);
  const Advice& advice = row == kAdvice.end() ? kAdvice.front() : *row;
  const char* severity = advice.is_critical ? "critical" : "error";
  api::Problem problem{advice.code, is_warning ? "warning" : severity, text, advice.next_step};
  if (advice.command != nullptr) {
    const std::string drive = cause.drive.empty() ? "PATH" : shell_word(cause.drive);
    problem.command =
        "predastore " + fmt::format(fmt::runtime(advice.command), shell_word(cause.node), drive);
  }
  if (!cause.node.empty()) problem.node = cause.node;
  if (!cause.drive.empty()) problem.drive = cause.drive;
  return problem;
}

}  // namespace

std::vector<api::Problem> problems_of(const cluster::Verdict& verdict) {
  std::vector<api::Problem> problems;
  for (const std::string& text : verdict.reasons)
    problems.push_back(problem_of(verdict, text, false));
  for (const std::string& text : verdict.warnings)
    problems.push_back(problem_of(verdict, text, true));
  std::ranges::stable_partition(
      problems, [](const api::Problem& each) { return each.severity == "critical"; });
  return problems;
}

}  // namespace predastore::admin
