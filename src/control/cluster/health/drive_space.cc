#include "cluster/health/drive_space.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "base/size_text.h"
#include "shard/drives/replaced_drive.h"
#include "shard/space/space_rules.h"

namespace predastore::cluster {
namespace {

constexpr Advice kMetadataFullAdvice{
    "metadata_full", "Free space on the file system of the node's data directory, or enlarge it.",
    nullptr, true};
constexpr Advice kMetadataNearFullAdvice{
    "metadata_near_full",
    "Free space on the file system of the node's data directory, or enlarge it."};

std::uint64_t unused_bytes(const shard::DriveStatus& status) {
  return status.capacity_bytes - std::min(status.capacity_bytes, status.used_bytes);
}

// Shards and the journal stop well before this. A full drive with a problem is read-only.
bool is_exhausted(const shard::DriveInfo& drive) {
  return unused_bytes(drive.status) < shard::kDriveReserveBytes / 4 ||
         !shard::fault_of(drive).empty();
}

bool is_too_small(const shard::DriveInfo& drive) {
  return drive.status.capacity_bytes <= shard::kDriveReserveBytes;
}

}  // namespace

std::string describe_space(const shard::DriveInfo& drive) {
  const shard::DriveStatus& status = drive.status;
  if (is_exhausted(drive))
    return "Its file system or configured capacity is exhausted, so deletes can fail too";
  if (is_too_small(drive))
    return fmt::format("Only {} are available to it, and a drive keeps {} free",
                       size_text(status.capacity_bytes), size_text(shard::kDriveReserveBytes));
  std::string text = fmt::format("Shard files use {} of the {} available to it",
                                 size_text(status.used_bytes), size_text(status.capacity_bytes));
  if (status.reclaimable_bytes > 0)
    text += fmt::format(", and {} are reclaimable", size_text(status.reclaimable_bytes));
  if (unused_bytes(status) < 2 * shard::kDriveReserveBytes)
    text += fmt::format("; a drive keeps {} free", size_text(shard::kDriveReserveBytes));
  return text;
}

bool does_deleting_help(const ClusterReport& report) {
  return std::ranges::none_of(report.nodes, [](const NodeReport& node) {
    return node.may_hold_data &&
           std::ranges::any_of(node.drives, [](const shard::DriveInfo& drive) {
             return drive.state == shard::DriveState::full &&
                    (is_exhausted(drive) || is_too_small(drive));
           });
  });
}

// A full drive also stops inline objects, and has a separate warning.
void check_metadata_space(const NodeReport& node, Health& health) {
  if (node.is_metadata_full) {
    health.add_error(
        kMetadataFullAdvice,
        fmt::format("node {} rejects uploads: the file system of its metadata is full", node.name),
        {node.name});
  } else if (node.is_metadata_near_full && std::ranges::count(node.drives, shard::DriveState::full,
                                                              &shard::DriveInfo::state) == 0) {
    health.add_warning(kMetadataNearFullAdvice,
                       fmt::format("the file system of the metadata of node {} is near full: "
                                   "small objects are stored as shards",
                                   node.name),
                       {node.name});
  }
}

std::uint64_t writable_bytes(const NodeReport& node, double full_share) {
  shard::ShardStoreOptions options;
  options.full_share = full_share;
  std::uint64_t sum = 0;
  std::map<std::uint64_t, std::uint64_t> by_file_system;  // drives may share their free space
  for (const shard::DriveInfo& drive : node.drives) {
    const shard::DriveStatus& status = drive.status;
    if (drive.state == shard::DriveState::failed) continue;
    const std::uint64_t limit =
        shard::space_limits(options, status.capacity_bytes).full_bytes + status.reclaimable_bytes;
    const std::uint64_t free = limit - std::min(limit, status.used_bytes);
    std::uint64_t& counted = by_file_system[status.file_system];
    sum += free - std::min(free, counted);
    if (status.file_system != 0) counted = std::max(counted, free);
  }
  return sum;
}

}  // namespace predastore::cluster
