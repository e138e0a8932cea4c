#include "repair/drives/balance_plan.h"

#include <algorithm>
#include <set>

#include "shard/drives/move_room.h"

namespace predastore::repair {
namespace {

using Drives = std::vector<const shard::DriveInfo*>;

constexpr double kGap = 0.1;

double capacity_of(const shard::DriveInfo& drive) {
  return static_cast<double>(std::max<std::uint64_t>(1, drive.status.capacity_bytes));
}

double share_of(const shard::DriveInfo& drive) {
  return static_cast<double>(drive.status.live_bytes) / capacity_of(drive);
}

bool works(const shard::DriveInfo& drive) {
  return drive.state != shard::DriveState::failed && drive.state != shard::DriveState::rebuilding;
}

// Those that stay, the emptiest first.
Drives staying(const std::vector<shard::DriveInfo>& drives, Pool pool) {
  Drives found;
  for (const shard::DriveInfo& drive : drives) {
    if (drive.pool == pool && works(drive) && !drive.is_leaving) found.push_back(&drive);
  }
  std::ranges::stable_sort(found, {}, [](const auto* drive) { return share_of(*drive); });
  return found;
}

// What each drive that stays should hold in the end, as a share of it.
double fair_share(const std::vector<shard::DriveInfo>& drives, Pool pool) {
  double live = 0;
  double capacity = 0;
  for (const shard::DriveInfo& drive : drives) {
    if (drive.pool != pool || !works(drive)) continue;
    live += static_cast<double>(drive.status.live_bytes);
    if (!drive.is_leaving) capacity += capacity_of(drive);
  }
  return capacity == 0 ? 1 : live / capacity;
}

}  // namespace

std::vector<DriveId> crowded_drives(const std::vector<shard::DriveInfo>& drives) {
  std::set<Pool> kept;
  for (const shard::DriveInfo& drive : drives) {
    if (!drive.is_leaving) kept.insert(drive.pool);
  }
  std::vector<DriveId> crowded;
  for (const shard::DriveInfo& drive : drives) {
    if (works(drive) && drive.is_leaving && drive.status.live_bytes > 0 &&
        kept.contains(drive.pool))
      crowded.push_back(drive.id);
  }
  for (const Pool pool : kept) {
    const Drives others = staying(drives, pool);
    if (others.empty() || share_of(*others.back()) - share_of(*others.front()) < kGap) continue;
    const double fair = fair_share(drives, pool);
    for (auto drive = others.rbegin(); drive != others.rend() && share_of(**drive) > fair; ++drive)
      crowded.push_back((*drive)->id);
  }
  return crowded;
}

std::vector<DriveId> takers_for(const std::vector<shard::DriveInfo>& drives, const DriveId& from,
                                Watermarks watermarks) {
  std::vector<DriveId> takers;
  const auto source = std::ranges::find(drives, from, &shard::DriveInfo::id);
  if (source == drives.end() || !works(*source)) return takers;
  const double fair = fair_share(drives, source->pool);
  if (!source->is_leaving && share_of(*source) <= fair) return takers;
  for (const shard::DriveInfo* const drive : staying(drives, source->pool)) {
    const bool has_room = shard::room_for_moves(*drive, watermarks.near_full, watermarks.full) > 0;
    const bool is_wanted = source->is_leaving || share_of(*drive) < fair;
    if (drive->id != from && has_room && is_wanted) takers.push_back(drive->id);
  }
  return takers;
}

}  // namespace predastore::repair
