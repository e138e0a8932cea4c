#include "drives/copies/copy_plan.h"

#include <algorithm>

#include "config/config.h"

namespace predastore::drives {
namespace {

std::size_t wanted_copies(const CopyFacts& facts) {
  if (facts.configured == 1 || facts.drives.size() < raft::kCopyDrivesMin) return 1;
  const std::uint32_t derived =
      facts.is_voter ? node::copies_for(facts.rs, facts.drives.size()) : 1;
  return std::min<std::size_t>(std::max(derived, facts.configured), facts.drives.size());
}

// If all drives share one file system, as in a demo, each directory stands for a drive, and the
// data directory belongs to the first drive below it.
bool fails_with_active_copy(const CopyFacts& facts, const shard::DriveInfo& drive) {
  if (facts.data_dir.starts_with(drive.directory + "/")) return true;
  const auto is_elsewhere = [&facts](const shard::DriveInfo& other) {
    return other.status.failure_domain() != 0 && other.status.failure_domain() != facts.file_system;
  };
  if (facts.file_system != 0 && std::ranges::any_of(facts.drives, is_elsewhere))
    return drive.status.failure_domain() == facts.file_system;
  const auto first_below = std::ranges::find_if(facts.drives, [&facts](const auto& other) {
    return other.directory.starts_with(facts.data_dir + "/");
  });
  return first_below != facts.drives.end() && first_below->directory == drive.directory;
}

// The pool of the data directory's drive. A failover may have selected a slow drive, so the
// configured directory counts then. The first drive stands in for a directory on no drive.
Pool metadata_pool(const CopyFacts& facts) {
  for (const shard::DriveInfo& drive : facts.drives) {
    if (facts.data_dir.starts_with(drive.directory + "/metadata/")) break;
    if (fails_with_active_copy(facts, drive)) return drive.pool;
  }
  for (const shard::DriveInfo& drive : facts.drives) {
    if (facts.configured_disk != 0 && drive.status.failure_domain() == facts.configured_disk)
      return drive.pool;
  }
  return facts.drives.empty() ? Pool{} : facts.drives.front().pool;
}

}  // namespace

raft::CopyPlan plan_copies(const CopyFacts& facts) {
  raft::CopyPlan plan;
  plan.wanted = wanted_copies(facts);
  const Pool preferred = metadata_pool(facts);
  for (const shard::DriveInfo& drive : facts.drives) {
    raft::PlannedDrive& planned = plan.drives.emplace_back();
    planned.place = drive.directory;
    planned.id = drive.id;
    // The file system of a drive is unknown until the drive has opened.
    planned.is_working =
        drive.state != shard::DriveState::failed && drive.state != shard::DriveState::rebuilding;
    planned.is_lost = drive.is_given_up && drive.has_io_errors;
    planned.disk = drive.status.failure_domain();
    planned.is_leaving = drive.is_leaving;
    planned.is_preferred = drive.pool == preferred;
    planned.holds_active_copy = fails_with_active_copy(facts, drive);
  }
  return plan;
}

}  // namespace predastore::drives
