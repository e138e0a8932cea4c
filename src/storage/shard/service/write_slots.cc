#include "shard/service/write_slots.h"

#include <algorithm>
#include <chrono>
#include <iterator>

#include "base/overload.h"

namespace predastore::shard {
namespace {

// A write is slow if its client supplies less than this rate, or pauses for kWritePauseMax.
constexpr std::uint64_t kSlowBytesPerSecond = 128ULL * 1024;
constexpr Duration kRateSampleMin = 500ms;
constexpr Duration kWritePauseMax = 2s;
constexpr Duration kPreemptionInterval = 100ms;
// Each waiting write holds upload memory, which small requests need too.
constexpr std::size_t kWaitingBehindSlowMax = 64;

}  // namespace

WriteSlots::~WriteSlots() {
  if (timer_ != 0) clock_.cancel(timer_);
}

bool WriteSlots::try_acquire(WriteSlot& slot) {
  if (!free_.try_acquire(1)) return false;
  assign(slot);
  return true;
}

Task<Result<void>> WriteSlots::acquire(WriteSlot& slot, Instant deadline) {
  const auto count = [this](bool (WriteSlot::*test)(Instant) const) {
    const Instant now = clock_.now();
    return static_cast<std::size_t>(std::ranges::count_if(
        holders_, [&](const WriteSlot* holder) { return (holder->*test)(now); }));
  };
  const bool has_slot = free_.available() > 0 || preempt_one();
  if (!has_slot && waiting_count_ >= kWaitingBehindSlowMax &&
      count(&WriteSlot::is_slow) > capacity_ / 4)
    co_return make_overload_error("too many slow uploads are in progress");
  schedule_preemption();
  ++waiting_count_;
  const Result<void> acquired = co_await free_.acquire(1, deadline);
  --waiting_count_;
  if (acquired) {
    assign(slot);
    co_return Result<void>{};
  }
  if (count(&WriteSlot::is_stalled) > capacity_ / 2)
    co_return make_error(ErrorCode::Unavailable, "the node does not complete its shard writes");
  co_return make_overload_error("too many uploads are in progress");
}

void WriteSlots::assign(WriteSlot& slot) {
  slot.owner_ = weak_from_this();
  slot.position_ = holders_.insert(holders_.end(), &slot);
  slot.changed_at_ = clock_.now();
}

bool WriteSlots::preempt_one() {
  const auto protected_count = std::min(holders_.size(), capacity_ / 2);
  const auto end = std::prev(holders_.rend(), static_cast<std::ptrdiff_t>(protected_count));
  const auto found =
      std::find_if(holders_.rbegin(), end,
                   [now = clock_.now()](const WriteSlot* holder) { return holder->is_slow(now); });
  if (found == end) return false;
  WriteSlot& victim = **found;
  victim.release();
  victim.on_preempted_();
  return true;
}

// A write becomes slow without any event, so poll while other writes are waiting.
void WriteSlots::schedule_preemption() {
  if (timer_ != 0) return;
  timer_ = clock_.call_at(clock_.now() + kPreemptionInterval, [this] {
    timer_ = 0;
    while (free_.has_waiters()) {
      if (preempt_one()) continue;
      schedule_preemption();
      break;
    }
  });
}

void WriteSlot::mark_busy(Instant now) {
  if (!is_busy_) idle_total_ += now - changed_at_;
  is_busy_ = true;
  changed_at_ = now;
}

void WriteSlot::mark_idle(Instant now, std::uint64_t written_bytes) {
  written_bytes_ += written_bytes;
  is_busy_ = false;
  changed_at_ = now;
}

bool WriteSlot::is_slow(Instant now) const {
  if (is_busy_) return false;
  const Duration pause = now - changed_at_;
  const Duration allowed = std::chrono::milliseconds{
      static_cast<std::int64_t>(written_bytes_ * 1000 / kSlowBytesPerSecond)};
  return pause >= kWritePauseMax || idle_total_ + pause >= std::max(allowed, kRateSampleMin);
}

bool WriteSlot::is_stalled(Instant now) const {
  return is_busy_ && now - changed_at_ >= kWritePauseMax;
}

void WriteSlot::release() {
  const std::shared_ptr<WriteSlots> owner = std::exchange(owner_, {}).lock();
  if (!owner) return;
  owner->holders_.erase(position_);
  owner->free_.release(1);
}

}  // namespace predastore::shard
