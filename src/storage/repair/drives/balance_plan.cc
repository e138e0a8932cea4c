#include "repair/drives/balance_plan.h"

#include <algorithm>
#include <set>

#include "shard/drives/drive_size.h"
#include "shard/drives/move_room.h"

namespace predastore::repair {
namespace {

using Drives = std::vector<const shard::DriveInfo*>;

constexpr double kGap = 0.1;

double capacity_of(const shard::DriveInfo& drive, const std::vector<shard::DriveInfo>& drives) {
  return static_cast<double>(
      std::max<std::uint64_t>(1, shard::nominal_bytes(drive.status, drives)));
}

double share_of(const shard::DriveInfo& drive, const std::vector<shard::DriveInfo>& drives) {
  return static_cast<double>(drive.status.live_bytes) / capacity_of(drive, drives);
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
  std::ranges::stable_sort(found, {},
                           [&drives](const auto* drive) { return share_of(*drive, drives); });
  return found;
}

// What each drive that stays should hold in the end, as a share of it.
double fair_share(const std::vector<shard::DriveInfo>& drives, Pool pool) {
  double live = 0;
  double capacity = 0;
  for (const shard::DriveInfo& drive : drives) {
    if (drive.pool != pool || !works(drive)) continue;
    live += static_cast<double>(drive.status.live_bytes);
    if (!drive.is_leaving) capacity += capacity_of(drive, drives);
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
    if (others.empty() ||
        share_of(*others.back(), drives) - share_of(*others.front(), drives) < kGap)
      continue;
    const double fair = fair_share(drives, pool);
    for (auto drive = others.rbegin(); drive != others.rend() && share_of(**drive, drives) > fair;
         ++drive)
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
  if (!source->is_leaving && share_of(*source, drives) <= fair) return takers;
  for (const shard::DriveInfo* const drive : staying(drives, source->pool)) {
    const bool has_room = shard::room_for_moves(*drive, watermarks.near_full, watermarks.full) > 0;
    const bool is_wanted = source->is_leaving || (drive->state == shard::DriveState::ok &&
                                                  share_of(*drive, drives) < fair);
    if (drive->id != from && has_room && is_wanted) takers.push_back(drive->id);
  }
  return takers;
}

void StuckDrives::add(const std::vector<shard::DriveInfo>& drives, const DriveId& id) {
  const auto drive = std::ranges::find(drives, id, &shard::DriveInfo::id);
  PREDA_ASSERT(drive != drives.end());
  scans_[id] = {takers_for(drives, id, watermarks_), drive->status.written_bytes};
}

bool StuckDrives::contains(const std::vector<shard::DriveInfo>& drives, const DriveId& id) const {
  const auto scan = scans_.find(id);
  const auto drive = std::ranges::find(drives, id, &shard::DriveInfo::id);
  if (scan == scans_.end() || drive == drives.end() || drive->is_leaving) return false;
  // The counter restarts when the drive is reopened, and the difference then wraps.
  const std::uint64_t new_bytes = drive->status.written_bytes - scan->second.written_bytes;
  return static_cast<double>(new_bytes) < kGap / 2 * capacity_of(*drive, drives) &&
         std::ranges::all_of(
             takers_for(drives, id, watermarks_),
             [&scan](const DriveId& taker) {
               return std::ranges::count(scan->second.takers, taker) > 0;
             });
}

}  // namespace predastore::repair
