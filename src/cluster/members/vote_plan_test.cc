#include "cluster/members/vote_plan.h"

#include <gtest/gtest.h>

#include <map>
#include <random>

namespace predastore::cluster {
namespace {

using Kind = raft::MemberChange::Kind;

VoteNode voter(std::uint64_t id) {
  VoteNode node;
  node.node = NodeId{id};
  node.is_up = node.has_replica = node.votes = true;
  return node;
}
VoteNode spare(std::uint64_t id) {
  VoteNode node;
  node.node = NodeId{id};
  node.is_up = true;
  return node;
}

// As the leader does it; false when a change is refused for ever.
void apply(std::vector<VoteNode>& nodes, const VoteStep& step) {
  for (VoteNode& node : nodes) {
    if (node.node != step.node) continue;
    if (step.kind == Kind::add_learner) node.has_replica = true;
    if (step.kind == Kind::promote) node.votes = true;
    if (step.kind == Kind::demote) node.votes = false;
    if (step.kind == Kind::remove) node.votes = node.has_replica = false;
  }
}

TEST(VotePlan, a_draining_voter_goes_when_another_one_has_taken_its_place) {
  std::vector<VoteNode> nodes{voter(1), voter(2), voter(3), spare(4)};
  EXPECT_EQ(next_vote_step(nodes, 3), std::nullopt);
  nodes[0].is_draining = true;
  const std::vector<VoteStep> steps{
      {Kind::add_learner, NodeId{4}}, {Kind::promote, NodeId{4}}, {Kind::demote, NodeId{1}}};
  for (const VoteStep& step : steps) {
    EXPECT_EQ(next_vote_step(nodes, 3), step);
    apply(nodes, step);
  }
  EXPECT_EQ(next_vote_step(nodes, 3), std::nullopt);
}

TEST(VotePlan, what_is_down_keeps_its_vote_and_what_departed_does_not) {
  std::vector<VoteNode> nodes{voter(1), voter(2), voter(3), spare(4)};
  nodes[2].is_up = false;
  EXPECT_EQ(next_vote_step(nodes, 3), std::nullopt);
  nodes[2].has_departed = true;
  EXPECT_EQ(next_vote_step(nodes, 3), (VoteStep{Kind::add_learner, NodeId{4}}));
  nodes.pop_back();  // nobody can take its place
  EXPECT_EQ(next_vote_step(nodes, 3), (VoteStep{Kind::remove, NodeId{3}}));
}

TEST(VotePlan, without_a_spare_node_a_draining_one_votes_until_it_is_removed) {
  std::vector<VoteNode> nodes{voter(1), voter(2), voter(3)};
  nodes[1].is_draining = true;
  EXPECT_EQ(next_vote_step(nodes, 3), std::nullopt);
}

TEST(VotePlan, a_second_node_does_not_vote_and_a_third_brings_two_votes) {
  std::vector<VoteNode> nodes{voter(1), spare(2)};
  const VoteStep copy{Kind::add_learner, NodeId{2}};
  EXPECT_EQ(next_vote_step(nodes, 3), copy);
  apply(nodes, copy);
  EXPECT_EQ(next_vote_step(nodes, 3), std::nullopt);
  nodes.push_back(spare(3));
  const std::vector<VoteStep> steps{
      {Kind::add_learner, NodeId{3}}, {Kind::promote, NodeId{2}}, {Kind::promote, NodeId{3}}};
  for (const VoteStep& step : steps) {
    EXPECT_EQ(next_vote_step(nodes, 3), step);
    apply(nodes, step);
  }
  EXPECT_EQ(next_vote_step(nodes, 3), std::nullopt);
}

TEST(VotePlan, a_zone_without_a_voter_comes_first) {
  std::vector<VoteNode> nodes{voter(1), voter(2), spare(3), spare(4)};
  nodes[0].zone = nodes[2].zone = "a";
  nodes[1].zone = "b";
  nodes[3].zone = "c";
  EXPECT_EQ(next_vote_step(nodes, 3), (VoteStep{Kind::add_learner, NodeId{4}}));
}

// For any mix of nodes the plan comes to an end, takes no vote from a node that stays, and there
// are never fewer voters that stay than before.
TEST(VotePlan, any_cluster_comes_to_an_end) {
  std::mt19937 random{7};
  const auto is_drawn = [&random](unsigned one_of) { return random() % one_of == 0; };
  for (int round = 0; round < 20'000; ++round) {
    std::vector<VoteNode> nodes;
    for (std::uint64_t id = 1; id <= 1 + random() % 8; ++id) {
      VoteNode node = is_drawn(2) ? voter(id) : spare(id);
      node.is_up = !is_drawn(4);
      node.is_draining = is_drawn(4);
      node.has_departed = is_drawn(6);
      node.has_replica = node.votes || is_drawn(3);
      node.zone = is_drawn(2) ? "a" : "b";
      nodes.push_back(node);
    }
    const std::size_t wanted = 1 + random() % 5;
    int steps = 0;
    for (; steps < 40; ++steps) {
      const auto step = next_vote_step(nodes, wanted);
      if (!step) break;
      const std::size_t before = staying_voters(nodes);
      apply(nodes, *step);
      ASSERT_GE(staying_voters(nodes), before);
    }
    ASSERT_LT(steps, 40) << round;
  }
}

}  // namespace
}  // namespace predastore::cluster
