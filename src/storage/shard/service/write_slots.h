#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <utility>

#include "env/clock.h"
#include "env/sync.h"

namespace predastore::shard {

class WriteSlot;

// Admission control for the shard writes on one connection. A write holds a stream and memory on
// the peer for as long as its client takes to send a chunk. Slow clients may use free slots, but
// when another write needs a slot, the newest slow write is preempted. The oldest writes, up to
// half of the slots, are never preempted: otherwise retries could keep every slow upload from
// finishing. Owned by a shared_ptr, and used on one loop.
class WriteSlots : public std::enable_shared_from_this<WriteSlots> {
 public:
  WriteSlots(Clock& clock, std::size_t capacity)
      : clock_(clock), capacity_(capacity), free_(clock, capacity) {}
  ~WriteSlots();
  WriteSlots(const WriteSlots&) = delete;
  WriteSlots& operator=(const WriteSlots&) = delete;

  bool try_acquire(WriteSlot& slot);
  // Waits in FIFO order; `slot` outlives the call. Fails with an overload error, or with plain
  // Unavailable if the slots are in use because the peer has stalled.
  Task<Result<void>> acquire(WriteSlot& slot, Instant deadline);

 private:
  friend class WriteSlot;
  void assign(WriteSlot& slot);
  bool preempt_one();
  void schedule_preemption();

  Clock& clock_;
  std::size_t capacity_;
  std::list<WriteSlot*> holders_;  // oldest first
  std::size_t waiting_count_ = 0;
  Clock::TimerId timer_ = 0;
  Semaphore free_;
};

// One write's slot and progress. A write is busy while it waits for the peer, as it does initially,
// and idle while it waits for its client. May outlive its WriteSlots.
class WriteSlot {
 public:
  // `on_preempted` must close the stream. It is called only while the write is idle.
  explicit WriteSlot(std::function<void()> on_preempted) : on_preempted_(std::move(on_preempted)) {}
  ~WriteSlot() { release(); }
  WriteSlot(const WriteSlot&) = delete;
  WriteSlot& operator=(const WriteSlot&) = delete;

  void mark_busy(Instant now);
  void mark_idle(Instant now, std::uint64_t written_bytes);

 private:
  friend class WriteSlots;
  bool is_slow(Instant now) const;
  bool is_stalled(Instant now) const;
  void release();

  std::function<void()> on_preempted_;
  std::weak_ptr<WriteSlots> owner_;
  std::list<WriteSlot*>::iterator position_;
  bool is_busy_ = true;
  Instant changed_at_{};
  Duration idle_total_{};
  std::uint64_t written_bytes_ = 0;
};

}  // namespace predastore::shard
