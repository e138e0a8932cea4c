#include "cluster/health/drive_checks.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>
#include <vector>

#include "cluster/health/drive_space.h"
#include "cluster/health/node_status.h"
#include "cluster/health/pool_report.h"

namespace predastore::cluster {
namespace {

constexpr std::uint32_t kRepeatedFaultsMin = 3;

// A failed drive counts as lost when all its shards are in the repair queue.
struct FailureAdvice {
  constexpr explicit FailureAdvice(const char* step, const char* command = nullptr)
      : failed{"drive_failed", step, command}, lost{"drive_lost", step, command} {}
  Advice failed;
  Advice lost;
};
constexpr FailureAdvice kReplaceDrive{
    "Check that the disk is mounted and has free space. After a cable or controller fault, restart "
    "the node. If the disk is broken, mount an empty disk at the same path, run `chown predastore: "
    "{4}` there, and replace the drive. If you have no spare disk, wait for one. Only if the other "
    "drives are enough for the scheme and have space for the shards, you can instead run "
    "`predastore drive rm {1} --node {0}`.",
    "drive replace {1} --node {0}"};
// For the default drive, if its node has not reported that it shares the data directory's disk.
constexpr FailureAdvice kReplaceDefaultDrive{
    "This drive is in the data directory. Check that its disk is mounted and has free space. If no "
    "other voter or drive has the metadata, first run `predastore meta backup FILE`. After a cable "
    "or controller fault, restart the node. If the disk is broken, run `systemctl stop predastore` "
    "on the machine of {0}, mount an empty disk at the same path, and run `systemctl start "
    "predastore`. If only the drive's directory was lost, replace the drive.",
    "drive replace {1} --node {0}"};
// The next commands are right only in one case or on one machine, so they stand in the text.
constexpr FailureAdvice kKeepDrive{
    "Keep the affected objects. If the failed drives can be mounted or reconnected, do that and "
    "restart their nodes. Only if the disk is destroyed, mount an empty disk at the same path, and "
    "run `chown predastore: {4}` and `predastore drive replace {1} --node {0}` there. The status "
    "then reports what is lost."};
constexpr FailureAdvice kReplaceDataDisk{
    "This disk also holds the data directory, so it cannot be unmounted while the node runs. If no "
    "other voter or drive has the metadata, first run `predastore meta backup FILE`. After a cable "
    "or controller fault, restart node {0}. If the disk is broken, run `systemctl stop predastore` "
    "on the machine of {0}, mount an empty disk at the same path, and run `systemctl start "
    "predastore`."};
constexpr FailureAdvice kRestartWithDrive{
    "Mount or reconnect the disk, and restart node {0}. Only if the disk is destroyed, run "
    "`systemctl stop predastore` on the machine of {0}, mount an empty disk at the same path, and "
    "run `systemctl start predastore`."};
// While the node still serves its metadata, a backup can save it.
constexpr FailureAdvice kKeepDataDisk{
    "If no other voter or drive has the metadata, first run `predastore meta backup FILE`. Mount "
    "or reconnect the disk, and restart node {0}. Only if the disk is destroyed, run `systemctl "
    "stop predastore` on the machine of {0}, mount an empty disk at the same path, and run "
    "`systemctl start predastore`."};
constexpr Advice kDriveRebuilding{"drive_rebuilding",
                                  "Wait for the rebuild before you stop a node or remove a drive.",
                                  "drive ls --node {0}"};
constexpr Advice kDriveFull{"drive_full", kAddSpaceStep, kAddDriveCommand};
constexpr Advice kDriveNearFull{"drive_near_full", kAddSpaceStep, kAddDriveCommand};
constexpr Advice kSharedDisk{"shared_file_system",
                             "Add a separate disk, and remove one of these drives.",
                             "drive ls --node {0}"};
constexpr Advice kDriveSuspect{
    "drive_suspect",
    "Wait for the scrub and the repair before you stop another node or remove another drive.",
    "scrub status --node {0} --wait"};
constexpr Advice kDriveUnreliable{
    "drive_unreliable",
    "Check the disk's SMART data, its cable and the kernel log. To replace the disk, add a new "
    "drive and then remove this one.",
    kAddDriveCommand};
constexpr Advice kDriveSlow{
    "drive_slow",
    "Check the disk's SMART data, the kernel log, and whether another program uses the disk.",
    "drive ls --node {0}"};
constexpr Advice kScrubOverdue{
    "scrub_overdue",
    "Start a scrub. If this recurs, raise upkeep.scrub_bytes_per_second or "
    "upkeep.scrub_period_hours.",
    "scrub start {1} --node {0}"};
constexpr Advice kScrubFailed{"scrub_failed",
                              "Correct the cause that the message names, and start a scrub.",
                              "scrub start {1} --node {0}"};

std::string drive_label(const NodeReport& node, const shard::DriveInfo& drive) {
  return fmt::format("drive {} of node {}", drive.place, node.name);
}

// The advice must not discard a disk that may have the only copy of some data.
const Advice& advice_on_failure(const ClusterReport& report, const shard::DriveInfo& drive,
                                bool is_readable) {
  const FailureAdvice* advice = drive.place == "drives/0" ? &kReplaceDefaultDrive : &kReplaceDrive;
  if (drive.has_data_directory) advice = &kReplaceDataDisk;
  if (!is_readable) advice = drive.has_data_directory ? &kKeepDataDisk : &kKeepDrive;
  if (!report.state) advice = &kRestartWithDrive;
  return shard::is_accounted_for(drive) ? advice->lost : advice->failed;
}

void check_drive_state(const shard::DriveInfo& drive, const std::string& name,
                       const Subject& subject, Health& health) {
  if (drive.state == shard::DriveState::rebuilding)
    health.add_error(
        kDriveRebuilding,
        fmt::format("the index of {} is being rebuilt: {} %", name, shard::per_cent(drive.rebuild)),
        subject);
  else if (drive.is_unreconciled)
    health.add_error(kDriveRebuilding,
                     name + " is new or has returned: missing shards are being rebuilt", subject);
  if (drive.state == shard::DriveState::full)
    health.add_warning(
        kDriveFull, name + " is full: it accepts no new data. " + describe_space(drive), subject);
  if (drive.state == shard::DriveState::near_full)
    health.add_warning(kDriveNearFull, name + " is near full. " + describe_space(drive), subject);
}

void check_scrub(const shard::DriveInfo& drive, const std::string& name, const Subject& subject,
                 Health& health) {
  const shard::ScrubStatus& scrub = drive.scrub;
  if (shard::is_suspect(drive))
    health.add_error(
        kDriveSuspect,
        fmt::format("{} has damaged data, and does not count as redundancy until its scrub ends{}",
                    name, scrub.is_running() ? fmt::format(": {} %", scrub.percent()) : ""),
        subject);
  if (scrub.fault_count >= kRepeatedFaultsMin)
    health.add_warning(kDriveUnreliable,
                       fmt::format("{} had new damage or I/O errors {} times within {} days", name,
                                   scrub.fault_count, shard::kFaultHistoryDays),
                       subject);
  if (drive.is_slow)
    health.add_warning(kDriveSlow,
                       name + " is slow: its I/O has stalled repeatedly in the last 5 minutes" +
                           (drive.has_slow_syncs ? ". Uploads prefer faster drives" : ""),
                       subject);
  const std::chrono::seconds age{std::min<std::uint64_t>(scrub.age_seconds, UINT32_MAX)};
  if (scrub.state == shard::ScrubState::failed)
    health.add_warning(kScrubFailed, "the scrub of " + name + " has failed: " + scrub.problem,
                       subject);
  else if (scrub.is_overdue)
    health.add_warning(kScrubOverdue, name + " has not completed a scrub for " + duration_text(age),
                       subject);
}

void warn_of_shared_disks(const NodeReport& node, Health& health) {
  std::map<std::uint64_t, std::vector<std::string>> places;
  std::map<std::uint64_t, std::set<std::uint64_t>> file_systems;
  for (const shard::DriveInfo& drive : node.drives) {
    places[drive.status.failure_domain()].push_back(drive.place);
    file_systems[drive.status.failure_domain()].insert(drive.status.file_system);
  }
  for (const auto& [disk, names] : places) {
    if (disk == 0 || names.size() < 2) continue;
    health.add_warning(kSharedDisk,
                       fmt::format("the drives {} of node {} share one {} and would fail together",
                                   fmt::join(names, ", "), node.name,
                                   file_systems[disk].size() > 1 ? "disk" : "file system"),
                       {node.name});
  }
}

}  // namespace

void check_drives(const ClusterReport& report, const NodeReport& node, bool is_readable,
                  Health& health) {
  for (const shard::DriveInfo& drive : node.drives) {
    const std::string name = drive_label(node, drive);
    const Subject subject{.node = node.name, .drive = drive.place, .pool = drive.pool};
    const bool is_lost = shard::is_accounted_for(drive);
    const char* const queued =
        drive.is_given_up ? ", and its shards are being queued for repair" : "";
    if (drive.state != shard::DriveState::failed)
      check_drive_state(drive, name, subject, health);
    else
      health.add(advice_on_failure(report, drive, is_readable), is_lost,
                 is_lost ? fmt::format("{} is marked as lost: {}", name, drive.problem)
                         : fmt::format("{} has failed{}: {}", name, queued, drive.problem),
                 subject);
    check_scrub(drive, name, subject, health);
  }
  if (!node.is_drive_good && std::ranges::all_of(node.drives, shard::is_accounted_for)) {
    if (node.upkeep.drives_rolled_back > 0)
      health.add_error(
          kDriveRebuilding,
          "a drive of node " + node.name + " is outdated: missing shards are being rebuilt",
          {node.name});
    else
      health.add_error(kReplaceDrive.failed, "the drive of node " + node.name + " has failed",
                       {node.name});
  }
  check_metadata_space(node, health);
  warn_of_shared_disks(node, health);
}

void check_last_drives(const ClusterReport& part, Health& health) {
  for (const NodeReport& node : part.nodes) {
    if (node.may_hold_data && has_only_failed_drives(node.drives) &&
        std::ranges::all_of(node.drives, shard::is_accounted_for))
      health.add_error(kReplaceDrive.failed,
                       fmt::format("node {} has no working drive{}", node.name, in_pool(part)),
                       {node.name, node.drives.front().place});
  }
}

std::string describe_suspect_drives(const ClusterReport& report, NodeId leaving) {
  std::vector<std::string> names;
  for (const NodeReport& node : report.nodes) {
    if (node.id == leaving || !node.may_hold_data) continue;
    for (const shard::DriveInfo& drive : node.drives) {
      if (shard::is_suspect(drive)) names.push_back(drive_label(node, drive));
    }
  }
  if (names.empty()) return {};
  return fmt::format(
      "damage was found on {}, whose shards do not count until the scrub ends. Follow it with "
      "`predastore scrub status --wait`",
      fmt::join(names, " and "));
}

}  // namespace predastore::cluster
