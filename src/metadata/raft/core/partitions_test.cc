// Networks that are cut in part, and voters that come back from elsewhere.
#include <gtest/gtest.h>

#include "raft/testing/core_cluster.h"

namespace predastore::raft {
namespace {

using raft::testing::CoreCluster;

// Everything that is proposed now is committed.
void expect_commits(CoreCluster& cluster, int count = 1) {
  for (int i = 0; i < count; ++i) {
    const auto leader = cluster.leader();
    ASSERT_TRUE(leader.has_value());
    const std::size_t committed = cluster.committed().size();
    ASSERT_TRUE(cluster.propose(*leader, std::to_string(i)));
    cluster.settle(50);
    EXPECT_GT(cluster.committed().size(), committed);
  }
  cluster.check();
}

// The follower that it still reaches connects a majority without it.
TEST(RaftPartitions, a_leader_that_keeps_one_follower_does_not_stop_a_connected_majority) {
  CoreCluster cluster(5, 3);
  cluster.settle(300);
  const VoterId old = cluster.leader().value();
  std::vector<VoterId> others;
  for (const VoterId id : cluster.voters()) {
    if (id != old) others.push_back(id);
  }
  const VoterId alone = others[3];
  for (std::size_t i = 1; i < 4; ++i) cluster.cut_between(old, others[i]);
  for (std::size_t i = 0; i < 3; ++i) cluster.cut_between(alone, others[i]);
  cluster.settle(1000);
  expect_commits(cluster);
}

TEST(RaftPartitions, one_lost_link_changes_no_leader) {
  CoreCluster cluster(3, 4);
  cluster.settle(300);
  const VoterId leader = cluster.leader().value();
  const std::uint64_t term = cluster.at(leader).core->term();
  cluster.cut_between(leader, VoterId{leader.value() % 3 + 1});
  expect_commits(cluster, 50);
  EXPECT_EQ(cluster.leader(), leader);
  EXPECT_EQ(cluster.at(leader).core->term(), term);
}

TEST(RaftPartitions, a_leader_that_is_heard_and_hears_nobody_gives_up) {
  CoreCluster cluster(3, 5);
  cluster.settle(300);
  const VoterId old = cluster.leader().value();
  for (const VoterId id : cluster.voters()) {
    if (id != old) cluster.cut_links.insert({id, old});
  }
  cluster.settle(500);
  EXPECT_NE(cluster.leader(), old);
  expect_commits(cluster);
}

// It still believes that it votes.
TEST(RaftPartitions, a_voter_that_was_removed_while_away_does_not_disturb) {
  CoreCluster cluster(3, 6);
  cluster.settle(300);
  const VoterId leader = cluster.leader().value();
  const VoterId removed{leader.value() % 3 + 1};
  cluster.cut(removed);
  cluster.settle(100);
  ASSERT_TRUE(cluster.change(leader, MemberChange::Kind::remove, removed));
  cluster.settle(100);
  const std::uint64_t term = cluster.at(leader).core->term();
  cluster.heal();
  expect_commits(cluster, 50);
  EXPECT_EQ(cluster.at(leader).core->term(), term);
  // With its old log it follows when it is added again.
  ASSERT_TRUE(cluster.change(leader, MemberChange::Kind::add_learner, removed));
  cluster.settle(200);
  EXPECT_EQ(cluster.at(removed).applied.size(), cluster.committed().size());
  EXPECT_EQ(cluster.at(leader).core->term(), term);
}

TEST(RaftPartitions, a_voter_of_a_much_higher_term_is_taken_in_again) {
  CoreCluster cluster(3, 8);
  for (const VoterId id : cluster.voters()) cluster.crash(id);
  cluster.at(VoterId{3}).disk_state = {50, VoterId{3}};
  cluster.start(VoterId{1});
  cluster.start(VoterId{2});
  cluster.settle(200);
  expect_commits(cluster);
  cluster.start(VoterId{3});
  cluster.settle(300);
  expect_commits(cluster);
  EXPECT_GT(cluster.at(cluster.leader().value()).core->term(), 50u);
  for (const VoterId id : cluster.voters())
    EXPECT_EQ(cluster.at(id).applied.size(), cluster.committed().size()) << id.value();
}

}  // namespace
}  // namespace predastore::raft
