#include "cluster/members/leader_wait.h"

#include <fmt/format.h>

#include <algorithm>

namespace predastore::cluster {
namespace {

constexpr Duration kLeaderRetryInterval = 100ms;
constexpr Duration kGroupListTimeout = 3s;  // a stalled leader has been replaced by then
constexpr Duration kGroupChangeTimeout = 10s;

template <class T>
bool may_be_failover(const Result<T>& result) {
  if (result) return false;
  const ErrorCode code = result.error().code;
  return code == ErrorCode::NotLeader || code == ErrorCode::Unavailable ||
         code == ErrorCode::TimedOut || code == ErrorCode::Cancelled;
}

NodeId leader_of_group(const GroupReport& group) {
  const auto leader = std::ranges::find_if(group.members, &MemberReport::is_leader);
  return leader == group.members.end() ? NodeId{} : leader->node;
}

bool is_change_applied(const GroupReport& group, MemberVerb verb, NodeId node) {
  const bool is_member = std::ranges::count(group.members, node, &MemberReport::node) > 0;
  const bool is_voter = std::ranges::any_of(group.members, [node](const MemberReport& each) {
    return each.node == node && each.is_voter;
  });
  switch (verb) {
    case MemberVerb::add: return is_member;
    case MemberVerb::promote: return is_voter;
    case MemberVerb::demote: return is_member && !is_voter;
    case MemberVerb::remove: return !is_member;
    case MemberVerb::transfer: break;
  }
  return leader_of_group(group) == node;
}

}  // namespace

Error make_no_leader_error(const Error& cause) {
  return make_error(ErrorCode::Unavailable,
                    fmt::format("this node reaches no metadata leader with a quorum ({}). Start "
                                "the stopped voters, or check the network between them",
                                cause.detail.empty() ? "no leader is known" : cause.detail));
}

Task<Result<GroupReport>> fetch_group(Clock& clock, Membership& membership) {
  const Instant deadline = clock.now() + kLeaderWaitMax;
  for (;;) {
    const Instant until = std::min(deadline, clock.now() + kGroupListTimeout);
    auto group = co_await membership.group(until);
    if (!may_be_failover(group)) co_return group;
    if (clock.now() + kLeaderRetryInterval >= deadline)
      co_return make_no_leader_error(group.error());
    co_await sleep_for(clock, kLeaderRetryInterval);
  }
}

// A lost connection and a rejection are both Unavailable, so the member list decides the outcome.
// A new leader lists the members only after it has committed an entry. A change by its predecessor
// is therefore either in that list, or can never be committed.
Task<Result<void>> change_group(Clock& clock, Membership& membership, MemberVerb verb, NodeId node,
                                Instant deadline) {
  PREDA_CO_TRY(GroupReport before, co_await fetch_group(clock, membership));
  while (clock.now() < deadline) {
    auto changed = co_await membership.change(verb, node, clock.now() + kGroupChangeTimeout);
    if (!may_be_failover(changed)) co_return changed;
    const bool was_rejected = changed.error().code == ErrorCode::NotLeader;
    co_await sleep_for(clock, kLeaderRetryInterval);
    auto after = co_await fetch_group(clock, membership);
    if (!after && was_rejected) co_return after.error();
    const bool has_new_leader = after && leader_of_group(*after) != leader_of_group(before);
    const bool is_applied = after && is_change_applied(*after, verb, node);
    if (is_applied && has_new_leader) co_return Result<void>{};
    // A leader also lists its own changes that it has not committed yet.
    if (!after || (is_applied && !was_rejected && !is_change_applied(before, verb, node)))
      co_return make_error(
          ErrorCode::TimedOut,
          "the outcome of the membership change is unknown; check `predastore meta ls`");
    if (!was_rejected && !has_new_leader) co_return changed;
    before = *std::move(after);
  }
  co_return make_error(ErrorCode::Unavailable,
                       "the metadata leader changed before it applied the request; retry it");
}

}  // namespace predastore::cluster
