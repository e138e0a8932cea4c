// Replicas whose disk or state machine fails them while the others are well, with the driver as it
// is in production; and an orderly stop.
#include <gtest/gtest.h>

#include "raft/testing/test_cluster.h"

namespace predastore::raft {
namespace {

using raft::testing::other_than;
using raft::testing::TestCluster;

// As a client does: it asks whoever leads.
bool is_written_within(TestCluster& cluster, Duration limit) {
  const Instant end = cluster.world.clock.now() + limit;
  while (cluster.world.clock.now() < end) {
    const auto leader = cluster.leader();
    if (leader.has_value() && cluster.propose(*leader, "after", 2s)) return true;
    cluster.world.run_for(100ms);
  }
  return false;
}

TEST(Replica, a_leader_whose_disk_hangs_does_not_hold_up_the_group) {
  TestCluster cluster(3);
  cluster.start_all();
  const NodeId leader = cluster.await_leader();
  ASSERT_TRUE(cluster.propose(leader, "before"));
  cluster.at(leader).disk.sync_time = std::chrono::minutes{2};
  EXPECT_TRUE(is_written_within(cluster, 15s));
  EXPECT_NE(cluster.leader(), leader);
}

TEST(Replica, a_leader_whose_state_machine_hangs_does_not_hold_up_the_group) {
  TestCluster cluster(3);
  cluster.start_all();
  const NodeId leader = cluster.await_leader();
  ASSERT_TRUE(cluster.propose(leader, "before"));
  cluster.at(leader).machine.apply_time = std::chrono::minutes{2};
  EXPECT_TRUE(is_written_within(cluster, 15s));
  EXPECT_NE(cluster.leader(), leader);
}

// What a disk holds that said that it had synced, and had not.
std::map<std::string, std::shared_ptr<fakes::TestDisk::Inode>> copy_of(
    const fakes::TestDisk& disk) {
  auto copy = disk.live_names;
  for (auto& [name, inode] : copy) inode = std::make_shared<fakes::TestDisk::Inode>(*inode);
  return copy;
}

TEST(Replica, a_voter_that_forgot_what_it_acknowledged_stops_and_stays_stopped) {
  TestCluster cluster(3);
  cluster.start_all();
  const NodeId leader = cluster.await_leader();
  const NodeId back = other_than(leader);
  ASSERT_TRUE(cluster.propose(leader, "first"));
  ASSERT_TRUE(cluster.await_equal());
  const auto held = copy_of(cluster.at(back).disk);
  for (int i = 0; i < 10; ++i) ASSERT_TRUE(cluster.propose(leader, std::to_string(i)));
  ASSERT_TRUE(cluster.await_equal());
  cluster.crash(back);
  cluster.at(back).disk.live_names = cluster.at(back).disk.durable_names = held;
  ASSERT_TRUE(cluster.start(back));
  cluster.world.run_for(2s);
  const ReplicaStatus status = cluster.at(back).replica->status();
  EXPECT_NE(status.failure.find("lost"), std::string::npos) << status.failure;
  EXPECT_TRUE(status.is_damaged);
  // A leader of another term could not tell it any more.
  cluster.stop(back);
  const auto again = cluster.start(back);
  ASSERT_FALSE(again);
  EXPECT_EQ(again.error().code, ErrorCode::Corruption);
  EXPECT_TRUE(cluster.propose(leader, "with two of three"));
}

// The voter has acknowledged an entry with the leader alone. Without the leader nobody has it.
TEST(Replica, a_voter_that_forgot_an_entry_does_not_elect_a_leader_without_it) {
  TestCluster cluster(3);
  cluster.start_all();
  const NodeId leader = cluster.await_leader();
  const NodeId back = other_than(leader);
  const NodeId third = other_than(leader, 1);
  ASSERT_TRUE(cluster.propose(leader, "first"));
  ASSERT_TRUE(cluster.await_equal());
  cluster.crash(third);
  const auto held = copy_of(cluster.at(back).disk);
  ASSERT_TRUE(cluster.propose(leader, "acknowledged"));
  cluster.crash(back);
  cluster.at(back).disk.live_names = cluster.at(back).disk.durable_names = held;
  ASSERT_TRUE(cluster.start(back));
  cluster.world.run_for(10s);
  cluster.crash(leader);
  ASSERT_TRUE(cluster.start(third));
  cluster.world.run_for(10s);
  EXPECT_FALSE(cluster.leader().has_value());
  ASSERT_TRUE(cluster.start(leader));
  const NodeId next = cluster.await_leader();
  ASSERT_TRUE(cluster.propose(next, "another"));
  EXPECT_TRUE(cluster.at(next).machine.has("acknowledged"));
}

TEST(Replica, a_leader_that_is_stopped_in_good_order_hands_over_first) {
  TestCluster cluster(3);
  cluster.start_all();
  const NodeId leader = cluster.await_leader();
  ASSERT_TRUE(cluster.propose(leader, "before"));
  const auto under_way = cluster.begin_propose(leader, "under way");
  cluster.world.settle();
  const Instant begun = cluster.world.clock.now();
  const auto hand_over = [](Replica* replica, Instant deadline) -> Task<Result<void>> {
    co_await replica->hand_over(deadline);
    co_return Result<void>{};
  };
  ASSERT_TRUE(cluster.world.run(hand_over(cluster.at(leader).replica.get(), begun + 2s)));
  ASSERT_TRUE(under_way->has_value());
  EXPECT_TRUE((*under_way)->has_value());
  cluster.stop(leader);
  const NodeId next = cluster.await_leader(leader);
  ASSERT_TRUE(cluster.propose(next, "after"));
  EXPECT_LT(cluster.world.clock.now() - begun, 500ms);  // an election would take a second
}

}  // namespace
}  // namespace predastore::raft
