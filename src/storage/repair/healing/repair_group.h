#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "env/sync.h"
#include "meta/repair_service.h"

namespace predastore::repair {

// Aligns the concurrent repairs of a batch. A few read at a time. All then commit their shards
// together, so that a drive syncs once, and their layouts are swapped by shared commands. Each
// repair still succeeds or fails alone, and a slow one delays the others by two seconds at most.
// Used on one loop.
class RepairGroup {
 public:
  // One repair. The group waits for it until finish().
  class Member {
   public:
    explicit Member(RepairGroup& group) : group_(group) {}
    Member(const Member&) = delete;
    Member& operator=(const Member&) = delete;

    // Takes a slot for reading, which wait_for_others() releases.
    Task<Result<void>> start_reading(Instant deadline);
    Task<void> wait_for_others();
    Task<Result<void>> swap_layout(meta::SwapLayout swap, Instant deadline);
    void finish();

   private:
    void stop_reading();

    RepairGroup& group_;
    bool is_reading_ = false;
  };

  // Exactly `size` members must be created. `clock` and `meta` outlive this.
  RepairGroup(Clock& clock, meta::RepairService& meta, std::size_t size, std::uint8_t reads_at_once)
      : clock_(clock),
        meta_(meta),
        free_slots_(reads_at_once),
        slot_freed_(clock),
        released_(clock),
        swapped_(clock),
        remaining_(size) {}

  std::uint64_t command_count() const { return command_count_; }

 private:
  struct PendingSwap {
    meta::SwapLayout swap;
    std::optional<Result<void>> result{};
  };

  void leave();
  void release_waiting();
  Task<void> submit_swaps(Instant deadline);

  Clock& clock_;
  meta::RepairService& meta_;
  std::size_t free_slots_;  // a Semaphore would wake all waiting members for each slot
  Signal slot_freed_;
  Signal released_;
  Signal swapped_;
  std::size_t remaining_;
  std::size_t waiting_ = 0;
  std::uint64_t release_count_ = 0;
  std::vector<PendingSwap*> swaps_;  // their members wait for the results
  std::uint64_t command_count_ = 0;
};

}  // namespace predastore::repair
