#pragma once

#include <cstdint>

#include "object/memory_budget.h"
#include "object/object_store.h"

namespace predastore::object {

// Reads several stripes of an upload in one turn of the loop, so that the hash and each store
// receive them in one step. A batch needs an announced size, a client that keeps up, and free
// memory. Otherwise reads pass through unchanged.
class BatchReader {
 public:
  static constexpr std::size_t kBatchBytes = std::size_t{512} * 1024;

  // All outlive this. A batch is charged to `budget` before it is read. A client can stall during
  // that read, so `quota` limits the bytes of all batches.
  BatchReader(Clock& clock, BodySource& body, MemoryBudget& budget, MemoryBudget& quota)
      : clock_(clock), body_(body), budget_(budget), quota_(quota) {}

  enum class Position : std::uint8_t { stripe_start, inside_stripe };
  // As BodySource::read. At the start of a stripe, `max_bytes` is its size.
  Task<Result<Buffer>> read(std::size_t max_bytes, Position position);
  // The bytes that read() returns without waiting.
  std::size_t buffered_bytes() const { return buffered_.size(); }

 private:
  std::size_t reserve_batch(std::size_t stripe_bytes);

  Clock& clock_;
  BodySource& body_;
  MemoryBudget& budget_;
  MemoryBudget& quota_;
  Buffer buffered_;
  SemaphoreHold budget_hold_;
  SemaphoreHold quota_hold_;
  std::uint64_t received_bytes_ = 0;
  bool keeps_up_ = false;  // in the last read
};

}  // namespace predastore::object
