#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "copy/orders/order.h"
#include "env/clock.h"
#include "standby/records.h"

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

// A task copies only the latest state, so a key has a gap in its history if it changes again before
// its copy. A promotion could not return it to a time in that gap. Such a time therefore waits for
// a later one, but only briefly, because a key that is always rewritten would stop the time.
class GapHold {
 public:
  static constexpr Duration kWaitMax = 1s;
  static constexpr std::size_t kGapsMax = 10'000;

  // After a task, and before its round is applied.
  void note(const copy::VersionTask& task, const copy::TaskResult& result, std::int64_t now_ms);
  // A pass or a retry dates changes by this cluster's clock, which the rounds may not have reached.
  void suspend(std::int64_t now_ms);
  // Returns the keys with a gap at `time_ms` if that time may become complete. Times ascend.
  std::optional<InexactKeys> admit(std::int64_t time_ms, Instant now);

  bool is_holding() const { return is_holding_; }

 private:
  struct Gap {
    std::string key{};
    std::int64_t from_ms = 0;
    std::int64_t until_ms = 0;
  };

  InexactKeys keys_at(std::int64_t time_ms) const;

  std::vector<Gap> gaps_;
  std::optional<Gap> overflow_;  // covers those beyond the limit, and those of unknown keys
  Instant wait_until_ = kNever;  // kNever after a time without gaps
  bool is_holding_ = false;
};

}  // namespace predastore::standby
