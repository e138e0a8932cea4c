#pragma once

#include <cstdint>
#include <mutex>
#include <vector>

#include "activity/counters.h"

namespace predastore::activity {

// The finished slots of one node, oldest first. Slots without activity are omitted.
struct SlotReport {
  SlotNumber current = 0;  // by the node's clock; not finished
  std::vector<Slot> slots{};
};

// Counts the S3 requests of this node. Any thread.
class Recorder {
 public:
  explicit Recorder(const Clock& clock) : clock_(clock) {}

  // For a transfer in flight, so that a large object is not one peak at its end.
  void count_bytes(RequestClass type, std::uint64_t bytes);
  // `bytes` excludes those already counted. A zero latency marks a request that was never executed.
  void count_request(RequestClass type, unsigned status, Duration latency, std::uint64_t bytes);

  // The last `count` finished slots. A finished slot never changes.
  SlotReport report(std::size_t count) const;

 private:
  const Clock& clock_;
  mutable std::mutex mutex_;  // the time is read under it, so no count reaches a reported slot
  SlotRing slots_;
};

}  // namespace predastore::activity
