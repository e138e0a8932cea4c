#include "node/metadata_space.h"

#include <algorithm>

#include "shard/space/space_rules.h"
#include "telemetry/log.h"

namespace predastore::node {
namespace {

// Enough for RocksDB's compactions. Other programs may use most of a large file system.
constexpr std::uint64_t kMetadataReserveMaxBytes = std::uint64_t{2} << 30;
// Above the 32 MiB at which the journal stops.
constexpr std::uint64_t kUploadsStopBytes = 40U << 20;
constexpr std::uint64_t kFillBytesPerMillisecond = 256U << 10;

// The journal stores inline objects on the drives, even if the metadata has a separate disk.
bool are_drives_full(const std::vector<shard::DriveInfo>& drives) {
  using enum shard::DriveState;
  const auto count = [&drives](shard::DriveState state) {
    return std::ranges::count(drives, state, &shard::DriveInfo::state);
  };
  return count(full) > 0 && count(ok) + count(near_full) == 0;
}

}  // namespace

MetadataRoom metadata_room(const SpaceInfo& space, const std::vector<shard::DriveInfo>& drives,
                           double full_share) {
  shard::ShardStoreOptions options;
  options.full_share = full_share;
  const auto reserve_of = [&options](std::uint64_t capacity_bytes) {
    return capacity_bytes - shard::space_limits(options, capacity_bytes).full_bytes;
  };
  std::uint64_t reserve_bytes =
      std::min(reserve_of(space.capacity_bytes), kMetadataReserveMaxBytes);
  for (const shard::DriveInfo& drive : drives) {
    if (drive.status.file_system == space.file_system)
      reserve_bytes = std::max(reserve_bytes, reserve_of(drive.status.capacity_bytes));
  }
  const std::uint64_t margin_bytes =
      space.free_bytes > reserve_bytes ? space.free_bytes - reserve_bytes : space.free_bytes;
  return {.is_near_full = space.free_bytes < reserve_bytes || are_drives_full(drives),
          .is_full = space.free_bytes < std::min(kUploadsStopBytes, space.capacity_bytes / 5 * 2),
          .check_after = std::chrono::milliseconds{
              std::clamp<std::uint64_t>(margin_bytes / kFillBytesPerMillisecond, 100, 5000)}};
}

// Even a trimmed log keeps up to four files, including the spare ones.
RaftLogSizes raft_log_sizes(const SpaceInfo& space, std::uint64_t configured_bytes) {
  constexpr std::uint64_t kMebibyte = 1U << 20;
  const std::uint64_t capacity_bytes =
      space.capacity_bytes == 0 ? UINT64_MAX : space.capacity_bytes;
  const std::uint64_t file_mebibytes =
      std::clamp<std::uint64_t>(capacity_bytes / 64 / kMebibyte, 1, 8);
  return {.retained_bytes = std::min(configured_bytes, capacity_bytes / 4),
          .file_bytes = std::min(configured_bytes / 4, file_mebibytes * kMebibyte)};
}

void MetadataSpace::set_own(const MetadataRoom& room) {
  is_near_full_ = room.is_near_full;
  if (is_full_.exchange(room.is_full) == room.is_full) return;
  if (room.is_full)
    telemetry::log_error("stopped accepting uploads: the file system of the metadata is full");
  else
    telemetry::log_info("resumed uploads: the file system of the metadata has free space");
}

}  // namespace predastore::node
