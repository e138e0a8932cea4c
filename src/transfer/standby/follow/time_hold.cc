#include "standby/follow/time_hold.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/utf8.h"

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

// The row of a state that the task found early is in a round up to `now_ms`.
void GapHold::note(const copy::VersionTask& task, const copy::TaskResult& result,
                   std::int64_t now_ms) {
  Gap gap{task.version.key, task.sync->first_row_ms, task.sync->last_row_ms};
  if (result.is_ahead) gap.until_ms = std::max(gap.until_ms, now_ms) + 1;
  if (gap.from_ms == 0 || gap.from_ms >= gap.until_ms) return;
  if (gaps_.size() < kGapsMax) return gaps_.push_back(std::move(gap));
  if (!overflow_) overflow_ = gap;
  overflow_->from_ms = std::min(overflow_->from_ms, gap.from_ms);
  overflow_->until_ms = std::max(overflow_->until_ms, gap.until_ms);
}

void GapHold::suspend(std::int64_t now_ms) {
  overflow_ = Gap{.until_ms = std::max(now_ms, overflow_ ? overflow_->until_ms : 0)};
}

std::optional<InexactKeys> GapHold::admit(std::int64_t time_ms, Instant now) {
  std::erase_if(gaps_, [time_ms](const Gap& gap) { return gap.until_ms <= time_ms; });
  if (overflow_ && overflow_->until_ms <= time_ms) overflow_.reset();
  InexactKeys keys = keys_at(time_ms);
  wait_until_ = keys.empty() ? kNever : std::min(wait_until_, now + kWaitMax);
  is_holding_ = !keys.empty() && now < wait_until_;
  if (is_holding_) return std::nullopt;
  return keys;
}

InexactKeys GapHold::keys_at(std::int64_t time_ms) const {
  constexpr std::size_t kListedMaxBytes = 8000;  // of a document of 64 KiB
  std::set<std::string> listed;
  std::size_t bytes = 0;
  for (const Gap& gap : gaps_) {
    if (gap.from_ms > time_ms) continue;
    std::string key = to_valid_utf8(gap.key);
    if (listed.contains(key)) continue;
    bytes += encode_json(key).size() + 1;
    if (bytes > kListedMaxBytes) break;
    listed.insert(std::move(key));
  }
  return {.listed = {listed.begin(), listed.end()},
          .has_more = bytes > kListedMaxBytes || (overflow_ && overflow_->from_ms <= time_ms)};
}

}  // namespace predastore::standby
