#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "env/clock.h"

// S3 requests, counted in slots of wall time.
namespace predastore::activity {

inline constexpr std::chrono::milliseconds kSlotDuration = 2s;
inline constexpr std::size_t kSlotCount = 300;

using SlotNumber = std::int64_t;  // since 1970
inline SlotNumber slot_at(WallTime time) { return time.time_since_epoch() / kSlotDuration; }

enum class RequestClass : std::uint8_t { read, write, other };
inline constexpr std::size_t kRequestClassCount = 3;

// Four buckets for each power of two, from 16 us to 19 h. Unlike percentiles, the histograms of
// several nodes can be added.
struct LatencyHistogram {
  static constexpr std::size_t kBucketCount = 128;

  std::array<std::uint32_t, kBucketCount> buckets{};

  void add(Duration latency);
  // The middle of the bucket that holds the percentile. 0 if the histogram is empty.
  std::uint64_t percentile_us(unsigned percent) const;
  friend bool operator==(const LatencyHistogram&, const LatencyHistogram&) = default;
};

struct Counters {
  std::uint64_t requests = 0;
  std::uint64_t bytes = 0;
  std::uint64_t client_errors = 0;
  std::uint64_t server_errors = 0;
  LatencyHistogram latency{};

  void add(const Counters& other);
  friend bool operator==(const Counters&, const Counters&) = default;
};

struct Slot {
  SlotNumber number = -1;
  std::array<Counters, kRequestClassCount> classes{};

  Counters& of(RequestClass type) { return classes[static_cast<std::size_t>(type)]; }
  const Counters& of(RequestClass type) const { return classes[static_cast<std::size_t>(type)]; }
  friend bool operator==(const Slot&, const Slot&) = default;
};

// The most recent slots. Allocates nothing until the first write.
class SlotRing {
 public:
  // Reuses the memory of an older slot.
  Slot& at(SlotNumber number);
  const Slot* find(SlotNumber number) const;  // null: nothing was counted

 private:
  std::vector<Slot> slots_;
};

}  // namespace predastore::activity
