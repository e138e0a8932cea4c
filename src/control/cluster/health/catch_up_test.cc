#include "cluster/health/catch_up.h"

#include <gtest/gtest.h>

#include "cluster/health/voter_check.h"

namespace predastore::cluster {
namespace {

TEST(CatchUp, only_the_first_node_takes_the_clients_and_only_while_none_is_ready) {
  std::vector<NodeRecord> nodes;
  NodeStatuses responses;
  for (const std::uint64_t number : {10U, 2U, 3U}) {
    NodeRecord& node = nodes.emplace_back();
    node.node = NodeId{number};
    node.name = "store-" + std::to_string(number);
    responses[node.node].is_catching_up = true;
  }
  for (const NodeRecord& node : nodes)
    EXPECT_EQ(is_fallback_node(node.node, nodes, responses), node.node == NodeId{2});
  responses[NodeId{10}].is_catching_up = false;
  EXPECT_FALSE(is_fallback_node(NodeId{2}, nodes, responses));
  responses[NodeId{10}].is_catching_up = true;
  responses.erase(NodeId{2});
  EXPECT_TRUE(is_fallback_node(NodeId{3}, nodes, responses));
  responses.erase(NodeId{10});
  EXPECT_FALSE(is_fallback_node(NodeId{3}, nodes, responses)) << "the silent nodes may be ready";
}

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
