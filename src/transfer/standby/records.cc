#include "standby/records.h"

#include <algorithm>

#include "base/text.h"
#include "digest/hash.h"

namespace predastore::standby {

std::int64_t complete_until(const State& state, const BucketProgress& progress) {
  return std::max(progress.complete_until_ms, progress.is_idle ? state.idle_until_ms : 0);
}

std::int64_t complete_until(const Spec& spec, const State& state) {
  return state.scope == scope_of(spec) ? state.complete_until_ms : 0;
}

std::string scope_of(const Spec& spec) {
  std::string selection = spec.follows_identities ? "1" : "0";
  for (const std::string& bucket : spec.buckets) selection += "/" + bucket;
  return to_hex(as_bytes(digest::sha256(selection)));
}

void note_delay(State& state, std::int64_t now_ms, std::int64_t horizon_ms) {
  std::erase_if(state.delays,
                [horizon_ms](const Delay& each) { return each.until_ms < horizon_ms; });
  const Delay added{state.complete_until_ms, now_ms, now_ms - state.complete_until_ms};
  if (added.from_ms == 0 || added.lag_ms < kDelayMinMs) return;
  const auto extend = [](Delay& delay, const Delay& later) {
    delay.until_ms = std::max(delay.until_ms, later.until_ms);
    delay.lag_ms = std::max(delay.lag_ms, later.lag_ms);
  };
  std::vector<Delay>& delays = state.delays;
  if (!delays.empty() && added.from_ms <= delays.back().until_ms)
    return extend(delays.back(), added);
  delays.push_back(added);
  if (delays.size() <= kDelaysMax) return;
  // A merge also covers the time between two delays, so it takes the shortest such time.
  const auto gap_before = [](auto delay) { return delay->from_ms - (delay - 1)->until_ms; };
  auto closest = delays.begin() + 1;
  for (auto each = closest; each != delays.end(); ++each) {
    if (gap_before(each) < gap_before(closest)) closest = each;
  }
  extend(*(closest - 1), *closest);
  delays.erase(closest);
}

// A rewind includes all that had arrived at that time.
std::int64_t complete_after_rewind(const State& state, std::int64_t to_ms) {
  for (const Delay& delay : state.delays) {
    if (delay.from_ms < to_ms && to_ms < delay.until_ms)
      return std::max(delay.from_ms, to_ms - delay.lag_ms);
  }
  return to_ms;
}

bool is_selected(const VerifyRequest& request, const std::string& bucket,
                 const BucketProgress& progress) {
  if (request.id == 0) return false;
  if (request.buckets.empty()) return progress.verify_id < request.id;
  return std::ranges::count(request.buckets, bucket) > 0;
}

}  // namespace predastore::standby
