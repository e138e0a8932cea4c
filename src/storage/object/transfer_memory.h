#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <vector>

#include "model/pool.h"
#include "object/memory_budget.h"
#include "object/options.h"

namespace predastore::object {

// The memory budgets of uploads and downloads. They are divided equally among the pools that the
// node has served, because requests that wait for slow drives would otherwise take all memory.
// One for each loop; the const methods are thread-safe.
class TransferMemory {
 public:
  // The shared part of each budget of OfPool.
  struct Counts {
    Counts(const ObjectOptions& options, const std::atomic<std::size_t>& divisor);
    MemoryBudget::Shared put;
    MemoryBudget::Shared put_batches;
    MemoryBudget::Shared put_kept;
    MemoryBudget::Shared get_reserve;
    MemoryBudget::Shared get_ahead;
    MemoryBudget::Shared get_unproven;
  };
  struct OfPool {
    OfPool(Environment env, Counts& counts, MemoryBudget::Patience patience);
    MemoryBudget put;
    MemoryBudget put_batches;  // the part of `put` that BatchReader may use
    MemoryBudget put_kept;     // the part that chunk::OverflowWriter may use
    MemoryBudget get_reserve;
    MemoryBudget get_ahead;
    MemoryBudget get_unproven;  // the part of these two that is in flight on slow or new paths
  };

  // Of all loops.
  class Shared {
   public:
    explicit Shared(const ObjectOptions& options);

   private:
    friend class TransferMemory;
    std::size_t slot_of(Pool pool);

    std::atomic<std::size_t> slots_used_ = 1;
    std::vector<std::unique_ptr<Counts>> slots_;
    std::mutex mutex_;  // guards `pools_`
    std::map<Pool, std::size_t> pools_;
  };

  TransferMemory(Environment env, const ObjectOptions& options, std::shared_ptr<Shared> shared);

  OfPool& of(Pool pool);

  // Of all pools.
  std::uint64_t put_bytes_in_use() const;
  std::uint64_t get_bytes_in_use() const;
  std::uint64_t refused_count() const;
  bool is_any_upload_waiting() const;

 private:
  template <class Measure>
  std::uint64_t sum(Measure measure) const;

  std::shared_ptr<Shared> shared_;
  std::vector<std::unique_ptr<OfPool>>
      slots_;  // all exist from the start, so that other threads may read them
  std::map<Pool, OfPool*> pools_;
};

}  // namespace predastore::object
