#include "activity/counters.h"

#include <algorithm>
#include <bit>
#include <numeric>

namespace predastore::activity {
namespace {

constexpr std::uint64_t kLatencyMinUs = 16;
// The current slot and slots of slightly faster clocks must not replace the oldest visible ones.
constexpr std::size_t kRingSize = kSlotCount + 4;

std::size_t ring_index(SlotNumber number) { return static_cast<std::size_t>(number) % kRingSize; }

}  // namespace

void LatencyHistogram::add(Duration latency) {
  const auto us = static_cast<std::uint64_t>(std::max<std::int64_t>(latency / 1us, kLatencyMinUs));
  const auto octave = static_cast<std::size_t>(std::bit_width(us / kLatencyMinUs)) - 1;
  const std::size_t quarter = (us >> (octave + 2)) & 3U;
  ++buckets[std::min(4 * octave + quarter, kBucketCount - 1)];
}

std::uint64_t LatencyHistogram::percentile_us(unsigned percent) const {
  const std::uint64_t total = std::accumulate(buckets.begin(), buckets.end(), std::uint64_t{0});
  if (total == 0) return 0;
  const std::uint64_t rank = (total * percent + 99) / 100;
  std::size_t index = 0;
  for (std::uint64_t seen = buckets[0]; seen < rank;) seen += buckets[++index];
  const std::uint64_t octave_start = kLatencyMinUs << (index / 4);
  return octave_start + octave_start / 8 * (2 * (index % 4) + 1);
}

void Counters::add(const Counters& other) {
  requests += other.requests;
  bytes += other.bytes;
  client_errors += other.client_errors;
  server_errors += other.server_errors;
  for (std::size_t i = 0; i < LatencyHistogram::kBucketCount; ++i)
    latency.buckets[i] += other.latency.buckets[i];
}

Slot& SlotRing::at(SlotNumber number) {
  if (slots_.empty()) slots_.resize(kRingSize);
  Slot& slot = slots_[ring_index(number)];
  if (slot.number != number) slot = Slot{number};
  return slot;
}

const Slot* SlotRing::find(SlotNumber number) const {
  if (slots_.empty()) return nullptr;
  const Slot& slot = slots_[ring_index(number)];
  return slot.number == number ? &slot : nullptr;
}

}  // namespace predastore::activity
