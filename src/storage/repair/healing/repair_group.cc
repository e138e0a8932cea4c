#include "repair/healing/repair_group.h"

#include <algorithm>
#include <utility>

namespace predastore::repair {
namespace {

constexpr Duration kStragglerWait = 2s;

}  // namespace

Task<Result<void>> RepairGroup::Member::start_reading(Instant deadline) {
  if (is_reading_) co_return Result<void>{};
  while (group_.free_slots_ == 0) {
    if (group_.clock_.now() >= deadline)
      co_return make_error(ErrorCode::TimedOut, "timed out behind the other chunks of the batch");
    (void)co_await group_.slot_freed_.wait_until(deadline);
  }
  --group_.free_slots_;
  is_reading_ = true;
  co_return Result<void>{};
}

void RepairGroup::Member::stop_reading() {
  if (!std::exchange(is_reading_, false)) return;
  ++group_.free_slots_;
  group_.slot_freed_.notify_one();
}

void RepairGroup::Member::finish() {
  stop_reading();
  group_.leave();
}

Task<void> RepairGroup::Member::wait_for_others() {
  stop_reading();
  const std::uint64_t releases = group_.release_count_;
  const Instant until = group_.clock_.now() + kStragglerWait;
  ++group_.waiting_;
  while (group_.release_count_ == releases) {
    if (group_.waiting_ == group_.remaining_ || group_.clock_.now() >= until) {
      group_.release_waiting();
    } else {
      (void)co_await group_.released_.wait_until(until);
    }
  }
}

Task<Result<void>> RepairGroup::Member::swap_layout(meta::SwapLayout swap, Instant deadline) {
  PendingSwap pending{std::move(swap)};
  group_.swaps_.push_back(&pending);
  co_await wait_for_others();
  co_await group_.submit_swaps(deadline);
  while (!pending.result) co_await group_.swapped_.wait();  // until the submitter's deadline
  co_return *std::move(pending.result);
}

void RepairGroup::leave() {
  PREDA_ASSERT(remaining_ > waiting_);
  if (--remaining_ == waiting_) release_waiting();
}

void RepairGroup::release_waiting() {
  waiting_ = 0;
  ++release_count_;
  released_.notify_all();
}

Task<void> RepairGroup::submit_swaps(Instant deadline) {
  const std::vector<PendingSwap*> taken = std::exchange(swaps_, {});
  for (std::size_t first = 0; first < taken.size(); first += meta::kSwapsMax) {
    const std::size_t count = std::min(meta::kSwapsMax, taken.size() - first);
    std::vector<meta::SwapLayout> swaps;
    for (std::size_t i = 0; i < count; ++i) swaps.push_back(std::move(taken[first + i]->swap));
    ++command_count_;
    const auto results = co_await meta_.swap_layouts(std::move(swaps), deadline);
    for (std::size_t i = 0; i < count; ++i)
      taken[first + i]->result.emplace(results ? (*results)[i] : Result<void>{results.error()});
    swapped_.notify_all();
  }
}

}  // namespace predastore::repair
