#include "cluster/health/voter_check.h"

#include <algorithm>

#include "cluster/members/member_replica.h"
#include "meta/settings.h"

namespace predastore::cluster {

Task<Result<VoterFacts>> fetch_voter_facts(MemberReplica* members, meta::SettingsService* settings,
                                           Instant deadline) {
  VoterFacts facts;
  PREDA_CO_TRY(facts.group, co_await members->list(deadline));
  for (const raft::MemberStatus& each : facts.group.members) {
    if (each.member.is_voter) continue;
    PREDA_CO_TRY(const auto promotion,
                 co_await meta::settings::kPromotion.get(*settings, deadline,
                                                         meta::settings::id_of(each.member.node)));
    if (promotion) facts.awaiting_vote.insert(each.member.node);
  }
  co_return facts;
}

bool has_vote(const raft::GroupStatus& group, NodeId node) {
  return std::ranges::any_of(group.members, [node](const raft::MemberStatus& each) {
    return each.member.node == node && each.member.is_voter;
  });
}

std::string voter_problem(const VoterFacts& facts, NodeId node,
                          const raft::ReplicaStatus& replica) {
  if (!replica.failure.empty()) return replica.failure;
  if (facts.awaiting_vote.contains(node)) return "its new metadata replica does not vote yet";
  if (!has_vote(facts.group, node)) return {};
  for (const raft::MemberStatus& each : facts.group.members) {
    if (each.member.node != node) continue;
    if (!each.member.is_voter) return "its metadata replica was lost and is being rebuilt";
    if (!each.is_heard) return "its metadata replica does not respond to the leader";
    if (each.needs_snapshot) return "its metadata replica is fetching a snapshot";
  }
  // The leader's last contact may have been with the process before a restart.
  if (!replica.leader || replica.applied_index == 0)
    return "its metadata replica has not caught up with the leader";
  return {};
}

}  // namespace predastore::cluster
