#pragma once

#include <set>
#include <string>

#include "cluster/health/report.h"
#include "meta/settings_service.h"
#include "raft/replica.h"

namespace predastore::cluster {

class MemberReplica;

// The metadata group as its leader reports it.
struct VoterFacts {
  raft::GroupStatus group{};
  std::set<NodeId> awaiting_vote{};  // nodes whose new replica replaces a voter
  bool wants_three_voters = false;   // and has fewer
};

// `members` and `settings` must outlive the task.
Task<Result<VoterFacts>> fetch_voter_facts(MemberReplica* members, meta::SettingsService* settings,
                                           Instant deadline);

bool has_vote(const raft::GroupStatus& group, NodeId node);

// Why a running node that should vote cannot be counted towards a majority; empty if it can, or if
// it is not meant to vote. `replica` is the node's own report.
std::string voter_problem(const VoterFacts& facts, NodeId node, const raft::ReplicaStatus& replica);

// Sets the fields of a running node that describe its replica. `facts` is empty without a leader.
void note_replica(const VoterFacts& facts, const raft::ReplicaStatus& replica, NodeReport& node);

// The leader is about to promote nodes that have joined.
bool are_votes_pending(const VoterFacts& facts, const ClusterReport& report,
                       const std::set<NodeId>& draining);

}  // namespace predastore::cluster
