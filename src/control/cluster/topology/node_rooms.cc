#include "cluster/topology/node_rooms.h"

#include <algorithm>

#include "shard/drives/drive_size.h"
#include "shard/space/space_rules.h"

namespace predastore::cluster {
namespace {

bool is_in_service(const shard::DriveInfo& drive) {
  return drive.state != shard::DriveState::failed && drive.state != shard::DriveState::rebuilding &&
         !drive.is_leaving;
}

shard::SpaceLimits limits_at(const ClusterReport& report, std::uint64_t capacity_bytes) {
  shard::ShardStoreOptions options;
  options.near_full_share = report.near_full_share;
  options.full_share = report.full_share;
  return shard::space_limits(options, capacity_bytes);
}

// A drive reports the sum of its files and of all free space of its file system.
shard::SpaceLimits own_limits(const ClusterReport& report, const NodeReport& node,
                              const shard::DriveStatus& status) {
  const auto sharers = std::ranges::count_if(node.drives, [&status](const shard::DriveInfo& other) {
    return status.file_system != 0 && other.status.file_system == status.file_system &&
           is_in_service(other);
  });
  shard::SpaceLimits limits = limits_at(report, status.capacity_bytes);
  for (std::uint64_t* limit : {&limits.full_bytes, &limits.near_full_bytes}) {
    if (sharers < 2 || *limit < status.used_bytes) continue;
    *limit = status.used_bytes + (*limit - status.used_bytes) / static_cast<std::uint64_t>(sharers);
  }
  return limits;
}

}  // namespace

ring::Rooms free_rooms(const ClusterReport& report) {
  ring::Rooms rooms;
  for (const NodeReport& node : report.nodes) {
    for (const shard::DriveInfo& drive : node.drives) {
      if (!node.is_up || !is_in_service(drive)) continue;
      const auto below = [&drive](std::uint64_t limit) -> std::uint64_t {
        if (drive.state == shard::DriveState::full) return 0;
        limit += drive.status.reclaimable_bytes;
        return limit - std::min(limit, drive.status.used_bytes);
      };
      const shard::SpaceLimits limits = own_limits(report, node, drive.status);
      rooms[node.id].push_back({below(limits.full_bytes), below(limits.near_full_bytes)});
    }
  }
  return rooms;
}

ring::Rooms empty_rooms(const ClusterReport& report) {
  const auto may_return = [](const shard::DriveInfo& drive) {
    return !is_in_service(drive) && !drive.is_leaving;
  };
  ring::Rooms rooms;
  for (const NodeReport& node : report.nodes) {
    if (!node.is_up || std::ranges::any_of(node.drives, may_return)) continue;
    for (const shard::DriveInfo& drive : node.drives) {
      const shard::SpaceLimits limits =
          limits_at(report, shard::nominal_bytes(drive.status, node.drives));
      if (is_in_service(drive) && limits.full_bytes > 0)
        rooms[node.id].push_back({limits.full_bytes, limits.near_full_bytes});
    }
  }
  return rooms;
}

}  // namespace predastore::cluster
