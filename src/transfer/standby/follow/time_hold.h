#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>

#include "env/clock.h"

// Decides when the time of an applied round becomes the complete time. Without I/O.
namespace predastore::standby {

// The contents that the source deleted before they could be copied, by fingerprint. The value
// tells whether a copy or a rename had created one.
using Vanished = std::map<std::uint64_t, bool>;
inline constexpr std::size_t kVanishedMax = 10'000;  // a set of this size is incomplete

// Consecutive rows of a bucket's feed.
struct Round {
  std::uint64_t end_sequence = 0;
  std::int64_t time_ms = 0;
  // If the round reached the end of the feed: it has all rows from before this moment.
  Instant read_at = Instant::min();
  Vanished vanished{};

  void add_vanished(std::uint64_t content, bool is_copy);
  void append(const Round& later);
};

// A version that has vanished may have been moved. The time of its round therefore waits for a
// round that was read later, and has the new name.
class TimeHold {
 public:
  // Rounds are applied in order. Returns the time that is now complete, or 0.
  std::int64_t apply(const Round& round, Instant now);
  // Any version may have vanished until `now`.
  void suspend(Instant now);

  bool is_holding() const { return held_.has_value(); }
  // The time of the last round that has ended a hold.
  std::int64_t settled_ms() const { return settled_ms_; }

 private:
  struct Hold {
    Round rounds{};
    Instant until{};
  };

  std::optional<Hold> held_;
  Hold next_;  // separate, so that constant churn cannot extend a hold
  std::int64_t settled_ms_ = 0;
};

// The same for moves between buckets: the earliest time of all buckets counts once each of them
// has reached the latest settled time.
class ClusterHold {
 public:
  struct Times {
    std::int64_t complete_ms = 0;
    std::int64_t settled_ms = 0;
  };
  // Returns the time that is now complete, or 0.
  std::int64_t apply(Times times);

 private:
  Times held_;
};

}  // namespace predastore::standby
