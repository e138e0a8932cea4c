#include "activity/recorder.h"

#include <algorithm>

namespace predastore::activity {

void Recorder::count_bytes(RequestClass type, std::uint64_t bytes) {
  const std::lock_guard lock{mutex_};
  slots_.at(slot_at(clock_.wall_now())).of(type).bytes += bytes;
}

void Recorder::count_request(RequestClass type, unsigned status, Duration latency,
                             std::uint64_t bytes) {
  const std::lock_guard lock{mutex_};
  Counters& counters = slots_.at(slot_at(clock_.wall_now())).of(type);
  ++counters.requests;
  counters.bytes += bytes;
  if (status >= 400) ++(status >= 500 ? counters.server_errors : counters.client_errors);
  if (latency > 0s) counters.latency.add(latency);
}

SlotReport Recorder::report(std::size_t count) const {
  const std::lock_guard lock{mutex_};
  SlotReport result{slot_at(clock_.wall_now())};
  for (auto age = static_cast<SlotNumber>(std::min(count, kSlotCount)); age > 0; --age) {
    if (const Slot* slot = slots_.find(result.current - age)) result.slots.push_back(*slot);
  }
  return result;
}

}  // namespace predastore::activity
