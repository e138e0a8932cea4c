#include "cluster/health/time_agreement.h"

#include <algorithm>

namespace predastore::cluster {
namespace {

constexpr Duration kReadingAgeMax = 30s;  // three comparisons
// Log time drifts against correct clocks while there is no agreement.
constexpr Duration kSafeTimeDriftMax = 5min;
// Lets a restart correct a safe time that a wrong clock has moved ahead.
constexpr Duration kStartBehindWaitMax = 1h;

// In milliseconds, because nanoseconds overflow between two arbitrary clocks.
bool are_close(WallTime one, WallTime other) {
  return std::chrono::abs(one - other) <=
         std::chrono::duration_cast<std::chrono::milliseconds>(TimeAgreement::kTolerance);
}

}  // namespace

meta::EntryTime TimeAgreement::entry_time(const meta::TimeBasis& basis, bool are_nodes_known) {
  note_safe_time(basis.safe_time);
  if (are_nodes_known && time_.node_count() == 1 && basis.voters.size() == 1) {
    const WallTime own = clock_.wall_now();
    const bool is_trusted = is_possible(own) && check_own_clock(offset_of(own));
    return {own, is_trusted};
  }
  step_.reset();
  const std::optional<WallTime> agreed = majority_time(basis.voters);
  if (!agreed) return {estimate(), false};
  trusted_offset_ = offset_of(*agreed);
  return {*agreed, true};
}

std::optional<WallTime> TimeAgreement::majority_time(const std::vector<NodeId>& voters) const {
  const bool asks_all_nodes = voters.size() == 1;
  const std::size_t witness_count = asks_all_nodes ? time_.node_count() : voters.size();
  if (witness_count < 2) return std::nullopt;
  std::vector<WallTime> witnesses;
  for (const auto& [node, time] : time_.clocks(kReadingAgeMax)) {
    if (asks_all_nodes || std::ranges::count(voters, node) > 0) witnesses.push_back(time);
  }
  const auto has_majority = [&](WallTime candidate) {
    const auto close = std::ranges::count_if(
        witnesses, [candidate](WallTime witness) { return are_close(witness, candidate); });
    return 2 * static_cast<std::size_t>(close) > witness_count;
  };
  const WallTime preferred = time_.now();
  if (has_majority(preferred)) return preferred;
  const auto found = std::ranges::find_if(witnesses, has_majority);
  if (found == witnesses.end()) return std::nullopt;
  return *found;
}

std::optional<Duration> TimeAgreement::distrusted_step() const {
  if (!step_ || clock_.now() >= step_->trusted_from) return std::nullopt;
  return step_->size;
}

TimeAgreement::Offset TimeAgreement::offset_of(WallTime time) const {
  return time.time_since_epoch() - clock_.now().time_since_epoch();
}

void TimeAgreement::note_safe_time(std::optional<WallTime> safe_time) {
  if (safe_time == safe_time_) return;
  safe_time_ = safe_time;
  safe_offset_.reset();
  if (safe_time) safe_offset_ = offset_of(*safe_time);
}

// At start-up, a clock that is ahead of the safe time cannot be told from downtime and is trusted.
// Any other step is trusted once it has lasted as long as it is large: the correction after a
// suspend needs no operator, and a step of months has no effect for months.
bool TimeAgreement::check_own_clock(Offset own) {
  Offset expected = trusted_offset_.value_or(own);
  if (safe_offset_) expected = std::max(expected, *safe_offset_);
  const Duration size = own - expected;
  if (std::chrono::abs(size) <= kTolerance) {
    step_.reset();
    if (!trusted_offset_) trusted_offset_ = own;
    return true;
  }
  if (!step_ || std::chrono::abs(own - step_->offset) > kTolerance) {
    Duration wait = std::chrono::abs(size);
    if (!trusted_offset_) wait = std::min(wait, kStartBehindWaitMax);
    step_ = Step{own, size, clock_.now() + wait};
  }
  if (clock_.now() < step_->trusted_from) return false;
  trusted_offset_ = own;
  return true;
}

// A time that is too early shortens default retention and makes objects expire early. Clocks behind
// the safe time are known to be wrong; of two others, the earlier is then the correct one. Without
// a safe time nothing is known, and the later one does less harm.
WallTime TimeAgreement::estimate() const {
  WallTime floor{};
  if (safe_offset_) {
    floor += std::chrono::duration_cast<std::chrono::milliseconds>(*safe_offset_ +
                                                                   clock_.now().time_since_epoch());
  }
  std::vector<WallTime> times;
  for (const auto& [node, time] : time_.clocks(Duration::max())) {
    if (time + kSafeTimeDriftMax >= floor) times.push_back(time);
  }
  if (times.empty()) return safe_offset_ ? floor : clock_.wall_now();
  std::ranges::sort(times);
  const std::size_t middle = safe_offset_ ? (times.size() - 1) / 2 : times.size() / 2;
  return std::max(times[middle], floor);
}

}  // namespace predastore::cluster
