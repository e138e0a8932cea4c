#include "env/timer_heap.h"

#include <utility>

#include "base/assert.h"

namespace predastore {

TimerHeap::Id TimerHeap::add(Instant when, std::function<void()> callback) {
  if (free_slots_.empty()) {
    PREDA_ASSERT(slots_.size() < std::size_t{1} << kSlotBits);
    free_slots_.push_back(slots_.size());
    slots_.emplace_back();
  }
  const std::size_t index = free_slots_.back();
  free_slots_.pop_back();
  const Id id = ++added_count_ << kSlotBits | index;
  slots_[index].id = id;
  slots_[index].callback = std::move(callback);
  heap_.emplace_back();
  move_up(heap_.size() - 1, Entry{when, id});
  return id;
}

// What the callback holds is destroyed last, for that may cancel other timers.
void TimerHeap::cancel(Id id) {
  const std::size_t index = slot_of(id);
  if (index < slots_.size() && slots_[index].id == id && id != 0) (void)remove(id);
}

std::function<void()> TimerHeap::take_earliest() {
  PREDA_ASSERT(!heap_.empty());
  return remove(heap_.front().id);
}

std::function<void()> TimerHeap::remove(Id id) {
  Slot& slot = slots_[slot_of(id)];
  const std::size_t place = slot.place;
  std::function<void()> callback = std::exchange(slot.callback, nullptr);
  slot.id = 0;
  free_slots_.push_back(slot_of(id));
  const Entry last = heap_.back();
  heap_.pop_back();
  if (place < heap_.size()) {
    if (place > 0 && last < heap_[(place - 1) / 2]) {
      move_up(place, last);
    } else {
      move_down(place, last);
    }
  }
  return callback;
}

void TimerHeap::put(std::size_t place, Entry entry) {
  heap_[place] = entry;
  slots_[slot_of(entry.id)].place = place;
}

void TimerHeap::move_up(std::size_t place, Entry entry) {
  while (place > 0 && entry < heap_[(place - 1) / 2]) {
    put(place, heap_[(place - 1) / 2]);
    place = (place - 1) / 2;
  }
  put(place, entry);
}

void TimerHeap::move_down(std::size_t place, Entry entry) {
  while (true) {
    std::size_t child = 2 * place + 1;
    if (child + 1 < heap_.size() && heap_[child + 1] < heap_[child]) ++child;
    if (child >= heap_.size() || entry < heap_[child]) break;
    put(place, heap_[child]);
    place = child;
  }
  put(place, entry);
}

}  // namespace predastore
