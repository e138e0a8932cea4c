#include "object/transfer_memory.h"

#include <algorithm>
#include <limits>
#include <utility>

namespace predastore::object {
namespace {

// A queued download holds no data, so the connection limit bounds the queue. New downloads time out
// long before running ones, whose responses a timeout would truncate.
MemoryBudget::Patience download_patience(Duration timeout) {
  return {6 * timeout, timeout / 2, std::numeric_limits<std::size_t>::max()};
}

}  // namespace

TransferMemory::Counts::Counts(const ObjectOptions& options,
                               const std::atomic<std::size_t>& divisor)
    : put(options.put_budget_bytes, divisor),
      put_batches(options.put_budget_bytes / 4, divisor),
      put_kept(options.put_budget_bytes / 4, divisor),
      get_reserve(options.get_reserve_bytes, divisor),
      get_ahead(options.get_ahead_bytes, divisor),
      get_unproven(options.get_unproven_bytes, divisor) {}

TransferMemory::OfPool::OfPool(Environment env, Counts& counts, MemoryBudget::Patience patience)
    : put(env, counts.put, patience),
      put_batches(env, counts.put_batches, patience),
      put_kept(env, counts.put_kept, patience),
      get_reserve(env, counts.get_reserve, download_patience(patience.under_way)),
      get_ahead(env, counts.get_ahead, patience),
      get_unproven(env, counts.get_unproven, download_patience(patience.under_way)) {}

TransferMemory::Shared::Shared(const ObjectOptions& options) {
  while (slots_.size() < kPoolsMax)
    slots_.push_back(std::make_unique<Counts>(options, slots_used_));
}

// Pools share a slot only if the node has outlived other pools.
std::size_t TransferMemory::Shared::slot_of(Pool pool) {
  const std::lock_guard lock(mutex_);
  const std::size_t slot = pools_.try_emplace(pool, pools_.size() % kPoolsMax).first->second;
  slots_used_ = std::min(pools_.size(), kPoolsMax);
  return slot;
}

TransferMemory::TransferMemory(Environment env, const ObjectOptions& options,
                               std::shared_ptr<Shared> shared)
    : shared_(std::move(shared)) {
  const MemoryBudget::Patience patience{options.budget_timeout, options.admission_timeout,
                                        options.admission_waiting_max};
  for (const auto& counts : shared_->slots_)
    slots_.push_back(std::make_unique<OfPool>(env, *counts, patience));
}

TransferMemory::OfPool& TransferMemory::of(Pool pool) {
  OfPool*& known = pools_[pool];
  if (known == nullptr) known = slots_[shared_->slot_of(pool)].get();
  return *known;
}

template <class Measure>
std::uint64_t TransferMemory::sum(Measure measure) const {
  std::uint64_t total = 0;
  for (std::size_t slot = 0; slot < shared_->slots_used_; ++slot) total += measure(*slots_[slot]);
  return total;
}

std::uint64_t TransferMemory::put_bytes_in_use() const {
  return sum([](const OfPool& each) { return each.put.in_use_bytes(); });
}

std::uint64_t TransferMemory::get_bytes_in_use() const {
  return sum([](const OfPool& each) {
    return each.get_reserve.in_use_bytes() + each.get_ahead.in_use_bytes();
  });
}

std::uint64_t TransferMemory::refused_count() const {
  return sum([](const OfPool& each) {
    return each.put.refused_count() + each.get_reserve.refused_count();
  });
}

bool TransferMemory::is_any_upload_waiting() const {
  return sum([](const OfPool& each) { return each.put.is_short() ? 1U : 0U; }) > 0;
}

}  // namespace predastore::object
