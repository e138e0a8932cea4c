#include "cluster/members/vote_plan.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <random>

namespace predastore::cluster {
namespace {

using Kind = raft::MemberChange::Kind;

VoteNode voter(std::uint64_t id) {
  VoteNode node;
  node.node = NodeId{id};
  node.is_in_ring = node.is_up = node.has_replica = node.is_caught_up = node.votes = true;
  return node;
}
VoteNode spare(std::uint64_t id) {
  VoteNode node;
  node.node = NodeId{id};
  node.is_in_ring = node.is_up = true;
  return node;
}
VoteNode learner(std::uint64_t id) {
  VoteNode node = voter(id);
  node.votes = false;
  return node;
}
VoteNode failed_voter(std::uint64_t id) {
  VoteNode node = voter(id);
  node.is_up = false;
  node.has_failed = true;
  return node;
}
// One letter for each node; a space is no zone.
std::vector<VoteNode> in_zones(std::vector<VoteNode> nodes, std::string_view zones) {
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    if (zones[i] != ' ') nodes[i].zone = zones.substr(i, 1);
  }
  return nodes;
}

void apply_step(std::vector<VoteNode>& nodes, const VoteStep& step) {
  for (VoteNode& node : nodes) {
    if (node.node != step.node) continue;
    if (step.kind == Kind::add_learner) node.has_replica = true;
    if (step.kind == Kind::promote) node.votes = true;
    if (step.kind == Kind::demote) node.votes = false;
    if (step.kind == Kind::remove) node.votes = node.has_replica = node.is_caught_up = false;
  }
}

// Plans and applies one step. Learners catch up only while the plan waits.
std::optional<VoteStep> advance(std::vector<VoteNode>& nodes, VoteGoal goal) {
  auto step = next_vote_step(nodes, goal);
  if (!step) {
    for (VoteNode& node : nodes) node.is_caught_up = node.has_replica && node.is_up;
    step = next_vote_step(nodes, goal);
  }
  if (step) apply_step(nodes, *step);
  return step;
}

// "+4" adds a learner, "^4" promotes, "v4" demotes, "-4" removes.
std::string all_steps(std::vector<VoteNode> nodes, VoteGoal goal) {
  const std::map<Kind, char> signs{
      {Kind::add_learner, '+'}, {Kind::promote, '^'}, {Kind::demote, 'v'}, {Kind::remove, '-'}};
  std::string text;
  while (text.size() < 100) {
    const auto step = advance(nodes, goal);
    if (!step) break;
    if (!text.empty()) text += ' ';
    text += signs.at(step->kind) + std::to_string(step->node.value());
  }
  return text;
}

TEST(VotePlan, a_draining_voter_goes_when_another_one_has_taken_its_place) {
  std::vector<VoteNode> nodes{voter(1), voter(2), voter(3), spare(4)};
  EXPECT_EQ(next_vote_step(nodes, {3}), std::nullopt);
  nodes[0].is_draining = true;
  const std::vector<VoteStep> steps{
      {Kind::add_learner, NodeId{4}}, {Kind::promote, NodeId{4}}, {Kind::demote, NodeId{1}}};
  for (const VoteStep& step : steps) {
    EXPECT_EQ(next_vote_step(nodes, {3}), step);
    apply_step(nodes, step);
  }
  EXPECT_EQ(next_vote_step(nodes, {3}), std::nullopt);
}

TEST(VotePlan, what_is_down_keeps_its_vote_and_what_departed_does_not) {
  std::vector<VoteNode> nodes{voter(1), voter(2), voter(3), spare(4)};
  nodes[2].is_up = false;
  EXPECT_EQ(next_vote_step(nodes, {3}), std::nullopt);
  nodes[2].has_departed = true;
  EXPECT_EQ(next_vote_step(nodes, {3}), (VoteStep{Kind::add_learner, NodeId{4}}));
  nodes.pop_back();  // nobody can take its place
  EXPECT_EQ(next_vote_step(nodes, {3}), (VoteStep{Kind::remove, NodeId{3}}));
}

TEST(VotePlan, without_a_spare_node_a_draining_one_votes_until_it_is_removed) {
  std::vector<VoteNode> nodes{voter(1), voter(2), voter(3)};
  nodes[1].is_draining = true;
  EXPECT_EQ(next_vote_step(nodes, {3}), std::nullopt);
}

TEST(VotePlan, a_second_node_does_not_vote_and_a_third_brings_two_votes) {
  std::vector<VoteNode> nodes{voter(1), spare(2)};
  const VoteStep copy{Kind::add_learner, NodeId{2}};
  EXPECT_EQ(next_vote_step(nodes, {3}), copy);
  apply_step(nodes, copy);
  EXPECT_EQ(next_vote_step(nodes, {3}), std::nullopt);
  nodes.push_back(spare(3));
  const std::vector<VoteStep> steps{
      {Kind::add_learner, NodeId{3}}, {Kind::promote, NodeId{2}}, {Kind::promote, NodeId{3}}};
  for (const VoteStep& step : steps) {
    EXPECT_EQ(next_vote_step(nodes, {3}), step);
    apply_step(nodes, step);
  }
  EXPECT_EQ(next_vote_step(nodes, {3}), std::nullopt);
}

TEST(VotePlan, a_zone_without_a_voter_comes_first) {
  std::vector<VoteNode> nodes{voter(1), voter(2), spare(3), spare(4)};
  nodes[0].zone = nodes[2].zone = "a";
  nodes[1].zone = "b";
  nodes[3].zone = "c";
  EXPECT_EQ(next_vote_step(nodes, {3}), (VoteStep{Kind::add_learner, NodeId{4}}));
}

TEST(VotePlan, a_failed_voter_is_removed_when_its_replacement_has_caught_up) {
  std::vector<VoteNode> nodes{voter(1), voter(2), failed_voter(3), spare(4), spare(5)};
  EXPECT_EQ(all_steps(nodes, {3}), "+4 -3 ^4");
  EXPECT_EQ(all_steps(nodes, {.voters = 3, .spreads_zones = false}), "+4 -3 ^4");
  nodes[3].has_replica = true;
  EXPECT_EQ(next_vote_step(nodes, {3}), std::nullopt);
  nodes[3].is_up = false;
  EXPECT_EQ(all_steps(nodes, {3}), "+5 -3 ^5");
}

TEST(VotePlan, a_failed_voter_keeps_its_vote_without_a_replacement_or_in_maintenance) {
  EXPECT_EQ(all_steps({voter(1), voter(2), failed_voter(3)}, {3}), "");
  for (const std::size_t index : {2U, 3U}) {
    std::vector<VoteNode> nodes{voter(1), voter(2), failed_voter(3), spare(4)};
    nodes[index].is_in_maintenance = true;
    EXPECT_EQ(all_steps(nodes, {3}), "");
  }
}

TEST(VotePlan, one_spare_node_replaces_one_of_two_failed_voters) {
  EXPECT_EQ(
      all_steps({voter(1), voter(2), voter(3), failed_voter(4), failed_voter(5), spare(6)}, {5}),
      "+6 -4 ^6");
}

TEST(VotePlan, a_failed_voter_is_replaced_within_its_zone) {
  const std::vector<VoteNode> nodes{voter(1), voter(2), failed_voter(3), spare(4), spare(5)};
  EXPECT_EQ(all_steps(in_zones(nodes, "abcac"), {3}), "+5 -3 ^5");
}

TEST(VotePlan, a_vote_moves_out_of_a_zone_with_a_majority_and_the_leader_keeps_its_vote) {
  auto nodes = in_zones({voter(1), voter(2), voter(3), spare(4), spare(5)}, "aabbc");
  EXPECT_EQ(all_steps(nodes, {3}), "+5 ^5 v2");
  nodes[1].leads = true;
  EXPECT_EQ(all_steps(nodes, {3}), "+5 ^5 v1");
  EXPECT_EQ(all_steps(nodes, {.voters = 3, .spreads_zones = false}), "");
}

TEST(VotePlan, votes_move_only_if_the_cluster_then_survives_any_zone) {
  const std::vector<VoteNode> nodes{voter(1), voter(2), voter(3), spare(4), spare(5)};
  EXPECT_EQ(all_steps(in_zones(nodes, "aaabb"), {3}), "");
  EXPECT_EQ(all_steps(in_zones(nodes, "aaabc"), {3}), "+4 ^4 v3 +5 ^5 v2");
  EXPECT_EQ(all_steps(in_zones(nodes, "   ab"), {3}), "");
  EXPECT_EQ(all_steps(in_zones(nodes, "aa  a"), {3}), "+4 ^4 v2");
}

TEST(VotePlan, votes_do_not_move_between_zones_during_an_outage_or_to_an_unassigned_node) {
  const auto nodes = in_zones({voter(1), voter(2), voter(3), learner(4)}, "aab ");
  EXPECT_EQ(all_steps(nodes, {3}), "^4 v2");
  auto changed = nodes;
  changed[2].is_up = false;
  EXPECT_EQ(all_steps(changed, {3}), "");
  changed = nodes;
  changed[2].is_in_maintenance = true;
  EXPECT_EQ(all_steps(changed, {3}), "");
  changed = nodes;
  changed[3].is_in_ring = false;
  EXPECT_EQ(all_steps(changed, {3}), "");
}

TEST(VotePlan, a_surplus_voter_is_demoted_and_one_that_is_down_goes_first) {
  auto nodes = in_zones({voter(1), voter(2), voter(3), voter(4)}, "aabc");
  EXPECT_EQ(all_steps(nodes, {3}), "v2");
  nodes[3].is_up = false;
  EXPECT_EQ(all_steps(nodes, {3}), "v4");
}

TEST(VotePlan, a_replica_that_inherits_a_vote_is_promoted_before_other_learners) {
  std::vector<VoteNode> nodes{voter(1), voter(2), learner(3), learner(4)};
  nodes[3].awaits_vote = nodes[3].is_in_maintenance = true;
  nodes[3].is_caught_up = false;
  EXPECT_EQ(all_steps(nodes, {3}), "^4");
}

std::vector<VoteNode> random_vote_nodes(std::mt19937& random) {
  const bool is_calm = random() % 2 == 0;
  const auto has_trouble = [&](unsigned one_of) { return !is_calm && random() % one_of == 0; };
  const std::size_t count = 1 + random() % 8;
  const std::size_t zones = 1 + random() % 5;
  std::vector<VoteNode> nodes;
  for (std::uint64_t id = 1; id <= count; ++id) {
    VoteNode node = random() % 2 == 0 ? voter(id) : spare(id);
    node.is_up = !has_trouble(4);
    node.has_failed = node.votes && !node.is_up && random() % 2 == 0;
    node.is_in_maintenance = has_trouble(8);
    node.is_draining = has_trouble(6);
    node.has_departed = has_trouble(8);
    node.has_replica = node.votes || random() % 3 == 0;
    if (random() % 8 != 0) node.zone = std::to_string(random() % zones);
    nodes.push_back(node);
  }
  return nodes;
}

// The number of running voters that may fail; negative without a quorum.
std::ptrdiff_t spare_votes(const std::vector<VoteNode>& nodes) {
  const auto running =
      std::ranges::count_if(nodes, [](const VoteNode& node) { return node.votes && node.is_up; });
  return running - (std::ranges::count_if(nodes, &VoteNode::votes) / 2 + 1);
}

bool survives_any_zone(const std::vector<VoteNode>& nodes) {
  return std::ranges::all_of(nodes, [&nodes](const VoteNode& lost) {
    std::vector<VoteNode> left = nodes;
    for (VoteNode& node : left)
      node.is_up = node.node != lost.node && (node.zone.empty() || node.zone != lost.zone);
    return spare_votes(left) >= 0;
  });
}

bool is_usable(const VoteNode& node) {
  return node.is_up && !node.is_in_maintenance && !node.is_draining && !node.has_departed;
}

// Tries every set of voters.
bool could_survive_any_zone(std::vector<VoteNode> nodes, std::size_t voters) {
  for (unsigned chosen = 0; chosen < 1U << nodes.size(); ++chosen) {
    for (std::size_t i = 0; i < nodes.size(); ++i)
      nodes[i].votes = (chosen >> i & 1U) != 0 && is_usable(nodes[i]);
    if (staying_voters(nodes) == voters && survives_any_zone(nodes)) return true;
  }
  return false;
}

void check_final_voters(const std::vector<VoteNode>& nodes, std::size_t wanted) {
  ASSERT_LE(staying_voters(nodes), wanted);
  const bool has_spare = std::ranges::any_of(
      nodes, [](const VoteNode& node) { return is_usable(node) && !node.votes; });
  bool are_voters_usable = staying_voters(nodes) == wanted;
  for (const VoteNode& node : nodes) {
    if (!node.votes) continue;
    are_voters_usable = are_voters_usable && is_usable(node);
    ASSERT_FALSE(has_spare && node.has_failed && !node.is_in_maintenance && !node.is_draining);
  }
  if (are_voters_usable && !survives_any_zone(nodes)) {
    ASSERT_FALSE(could_survive_any_zone(nodes, wanted));
  }
}

// The leader changes before every step. Only the operator's drain or removal of a running voter,
// or a lower number of voters, may reduce the number of failures that the quorum survives.
TEST(VotePlan, any_cluster_converges_keeps_its_quorum_and_spreads_its_voters) {
  std::mt19937 random{7};
  for (int round = 0; round < 10'000; ++round) {
    SCOPED_TRACE(round);
    std::vector<VoteNode> nodes = random_vote_nodes(random);
    const std::size_t wanted = 1 + random() % 5;
    for (int steps = 0;; ++steps) {
      ASSERT_LT(steps, 30);
      const NodeId leader{1 + random() % nodes.size()};
      for (VoteNode& node : nodes) node.leads = node.node == leader;
      const auto floor = std::min(spare_votes(nodes), static_cast<std::ptrdiff_t>(wanted - 1) / 2);
      const auto step = advance(nodes, {wanted});
      if (!step) break;
      const VoteNode& changed = nodes[step->node.value() - 1];
      if (changed.is_up && (changed.is_draining || changed.has_departed)) continue;
      ASSERT_GE(spare_votes(nodes), floor);
    }
    ASSERT_NO_FATAL_FAILURE(check_final_voters(nodes, wanted));
  }
}

}  // namespace
}  // namespace predastore::cluster
