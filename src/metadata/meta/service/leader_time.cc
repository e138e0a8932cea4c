#include "meta/service/leader_time.h"

#include <utility>

namespace predastore::meta {

Task<void> LeaderTime::wait() {
  if (!options_.wait_for_time || replica_.status().role != raft::ReplicaRole::leader) co_return;
  TimeBasis known = basis();
  co_await options_.wait_for_time(std::move(known));
}

EntryTime LeaderTime::now() {
  const bool has_safe_time = state_.feature_level() >= feature::kSafeTime;
  if (has_safe_time && options_.agree_time) return options_.agree_time(basis());
  return {options_.stamp_time ? options_.stamp_time() : clock_.wall_now(), has_safe_time};
}

TimeBasis LeaderTime::basis() const {
  TimeBasis basis;
  basis.term = replica_.status().term;
  for (const raft::MemberStatus& each : replica_.group().members) {
    if (each.member.is_voter) basis.voters.push_back(each.member.node);
  }
  if (const std::int64_t safe_time_ms = state_.safe_time_ms(); safe_time_ms != 0)
    basis.safe_time = WallTime{std::chrono::milliseconds{safe_time_ms}};
  return basis;
}

}  // namespace predastore::meta
