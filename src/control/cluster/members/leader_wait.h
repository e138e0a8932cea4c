#pragma once

#include "cluster/members/membership.h"

// Membership requests of operators, which wait up to 10 s for a leader. The status and background
// tasks do not wait: they use Membership or MemberReplica directly.
namespace predastore::cluster {

inline constexpr Duration kLeaderWaitMax = 10s;

// Unavailable, with advice for the operator.
Error make_no_leader_error(const Error& cause);

Task<Result<GroupReport>> fetch_group(Clock& clock, Membership& membership);

// Repeats the change only if it is known not to have been applied. TimedOut: outcome unknown.
// No attempt starts after `deadline`, when the operator may already have checked the outcome.
Task<Result<void>> change_group(Clock& clock, Membership& membership, MemberVerb verb, NodeId node,
                                Instant deadline);

}  // namespace predastore::cluster
