#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <vector>

#include "env/clock.h"

namespace predastore {

// Timers by time, then in the order in which they were added. Made for those that are nearly all
// cancelled long before they are due: adding one late and taking it out costs a few steps and no
// memory.
class TimerHeap {
 public:
  using Id = Clock::TimerId;

  Id add(Instant when, std::function<void()> callback);  // never 0
  void cancel(Id id);                                    // ignored when it is no longer there
  bool empty() const { return heap_.empty(); }
  Instant earliest() const { return heap_.empty() ? kNever : heap_.front().when; }
  std::function<void()> take_earliest();  // of at least one

 private:
  // An id is a number that only grows, and in its lowest bits the slot: what is older is smaller,
  // and an id that is past finds another one in its slot.
  static constexpr unsigned kSlotBits = 20;
  struct Entry {
    Instant when;
    Id id = 0;
    auto operator<=>(const Entry&) const = default;
  };
  struct Slot {
    std::function<void()> callback;
    Id id = 0;
    std::size_t place = 0;  // in the heap
  };

  static std::size_t slot_of(Id id) { return id & ((Id{1} << kSlotBits) - 1); }
  void put(std::size_t place, Entry entry);
  void move_up(std::size_t place, Entry entry);
  void move_down(std::size_t place, Entry entry);
  std::function<void()> remove(Id id);

  std::vector<Entry> heap_;  // no entry is before that at (its place - 1) / 2
  std::vector<Slot> slots_;
  std::vector<std::size_t> free_slots_;
  Id added_count_ = 0;
};

}  // namespace predastore
