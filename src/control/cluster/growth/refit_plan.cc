#include "cluster/growth/refit_plan.h"

#include <algorithm>
#include <cmath>
#include <utility>

namespace predastore::cluster {

bool RefitTimer::is_due(RingEpoch epoch, const ring::Rooms& sizes, bool is_urgent, Instant now) {
  constexpr double kNoiseShare = 0.02;
  // Operators add drives to one node after the other, and other programs fill a shared file system
  // for a while.
  constexpr Duration kSettleTime = 10min;
  if (std::exchange(epoch_, epoch) != epoch) fit_again_at_ = now;
  if (!std::exchange(was_urgent_, is_urgent) && is_urgent) fit_again_at_ = now;
  for (const auto& [node, drives] : sizes) {
    double size = 0;
    for (const ring::DriveRoom& drive : drives) size += static_cast<double>(drive.free_bytes);
    double& known = sizes_.try_emplace(node, size).first->second;
    if (std::abs(size - known) <= kNoiseShare * known) continue;
    (size > known ? growth_settled_at_ : loss_settled_at_) = now + kSettleTime;
    known = size;
    fit_again_at_ = now;
  }
  return now >= std::max(loss_settled_at_, fit_again_at_) &&
         (is_urgent || now >= growth_settled_at_);
}

bool has_nearly_full_holder(const RingRecord& ring, const ring::Rooms& free) {
  const auto is_low = [](const ring::DriveRoom& drive) { return drive.ample_bytes == 0; };
  return std::ranges::any_of(ring.slots, [&](const RingSlot& slot) {
    return slot.weight > 0 && free.contains(slot.node) &&
           std::ranges::all_of(free.at(slot.node), is_low);
  });
}

bool jobs_allow_refit(const std::vector<JobRecord>& jobs, bool is_urgent) {
  bool is_cancelled = false;
  for (const JobRecord& job : jobs) {
    if (job.kind == JobKind::rs_migrate && is_active(job.state) && !is_urgent) return false;
    if (job.kind != JobKind::rebalance) continue;
    if (is_active(job.state)) return false;
    is_cancelled = job.state == JobState::cancelled;
  }
  return !is_cancelled;
}

RingRecord refitted(const RingRecord& ring, const ring::Rooms& sizes,
                    const std::vector<RsConfig>& schemes) {
  const RingRecord fitted = ring::fit_weights(ring, ring, sizes, schemes.front());
  const bool harms = std::any_of(schemes.begin() + 1, schemes.end(), [&](RsConfig rs) {
    return ring::even_fill_bytes(fitted, sizes, rs) < 0.99 * ring::even_fill_bytes(ring, sizes, rs);
  });
  return harms ? ring : fitted;
}

}  // namespace predastore::cluster
