#include "cluster/health/catch_up.h"

#include <gtest/gtest.h>

#include "cluster/health/voter_check.h"

namespace predastore::cluster {
namespace {

TEST(CatchUp, a_node_waits_only_for_its_own_repairable_shards) {
  meta::RepairItem item;
  item.layout.rs = {2, 1};
  for (std::uint64_t id = 1; id <= 3; ++id)
    item.layout.places.push_back({NodeId{id}, WriteId{1}, id == 3, true});
  EXPECT_TRUE(awaits_shard_on(item, NodeId{3}));
  EXPECT_FALSE(awaits_shard_on(item, NodeId{1}));
  item.damaged.emplace_back(std::uint8_t{0});
  EXPECT_FALSE(awaits_shard_on(item, NodeId{3}));
  item.layout.places[2].is_missing = false;
  EXPECT_TRUE(awaits_shard_on(item, NodeId{1}));
}

TEST(VoterCheck, a_vote_does_not_count_at_any_step_of_replacing_its_replica) {
  const NodeId node{3};
  raft::ReplicaStatus working;
  working.leader = NodeId{1};
  working.applied_index = 9;
  VoterFacts facts;
  std::vector<raft::MemberStatus>& members = facts.group.members;
  EXPECT_EQ(voter_problem(facts, node, {}), "") << "not a member";
  members.push_back({{raft::VoterId{3}, node, true}, 9, true});
  EXPECT_EQ(voter_problem(facts, node, working), "");
  EXPECT_NE(voter_problem(facts, node, {}), "") << "wiped, and the leader has not noticed";
  members.front().is_heard = false;
  EXPECT_NE(voter_problem(facts, node, working), "");
  members.front().is_heard = true;
  members.push_back({{raft::VoterId{77}, node, false}, 9, true});
  EXPECT_NE(voter_problem(facts, node, working), "");
  members.erase(members.begin());
  facts.awaiting_vote.insert(node);
  EXPECT_NE(voter_problem(facts, node, working), "");
}

}  // namespace
}  // namespace predastore::cluster
