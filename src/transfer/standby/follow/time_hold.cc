#include "standby/follow/time_hold.h"

#include <algorithm>
#include <utility>

namespace predastore::standby {

void Round::add_vanished(std::uint64_t content, bool is_copy) {
  if (vanished.size() < kVanishedMax) vanished[content] |= is_copy;
}

void Round::append(const Round& later) {
  end_sequence = later.end_sequence;
  time_ms = later.time_ms;
  read_at = std::max(read_at, later.read_at);
  for (const auto& [content, is_copy] : later.vanished) add_vanished(content, is_copy);
}

std::int64_t TimeHold::apply(const Round& round, Instant now) {
  for (const auto& [content, is_copy] : round.vanished) {
    if (is_copy && held_ && held_->rounds.vanished.contains(content)) held_->until = now;
    next_.until = now;
  }
  next_.rounds.append(round);
  if (next_.rounds.vanished.size() >= kVanishedMax) suspend(now);

  std::int64_t complete_ms = 0;
  if (held_) {
    if (round.read_at <= held_->until) return 0;
    complete_ms = held_->rounds.time_ms;
    settled_ms_ = round.time_ms;
    held_.reset();
  }
  if (next_.rounds.vanished.empty()) return round.time_ms;
  held_ = std::exchange(next_, Hold{});
  return complete_ms;
}

void TimeHold::suspend(Instant now) {
  held_ = Hold{.until = now};
  next_ = Hold{};
}

std::int64_t ClusterHold::apply(Times times) {
  if (times.complete_ms < held_.settled_ms) return 0;
  const Times released = std::exchange(held_, times);
  return times.complete_ms >= times.settled_ms ? times.complete_ms : released.complete_ms;
}

}  // namespace predastore::standby
