#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "env/clock.h"
#include "model/ids.h"

namespace predastore::meta {

// The time that the leader gives a log entry (docs/invariants.md, "Safe time").
struct EntryTime {
  WallTime time;
  bool is_agreed = false;  // apply then sets the safe time to `time`
};

// What the leader's replica knows when the time of an entry is chosen.
struct TimeBasis {
  std::uint64_t term = 0;
  std::vector<NodeId> voters;
  std::optional<WallTime> safe_time;  // at the last applied entry; none before any agreement
};

}  // namespace predastore::meta
