// A voter that has missed 150 entries, which take 1.2 MB in the log and 450 KB in a snapshot.
#include <gtest/gtest.h>

#include "raft/testing/test_cluster.h"

namespace predastore::raft {
namespace {

class ReturningVoter : public ::testing::Test, public raft::testing::TestCluster {
 public:
  ReturningVoter() : TestCluster(3) {
    raft::testing::keep_little(*this);
    options.snapshot_bytes_per_second = 10'000;
    start_all();
    raft::testing::propose_some(*this, 0, 1);
    EXPECT_TRUE(await_equal());
    source = await_leader();
    away = raft::testing::other_than(source, 0);
    other = raft::testing::other_than(source, 1);
    stop(away);
  }

  void miss_entries(std::uint64_t state_bytes = 0) {
    for (const NodeId id : voters) at(id).machine.state_bytes = state_bytes;
    raft::testing::leave_behind(*this, away, 1);
  }
  void leave_little_space() { at(away).disk.capacity_bytes = at(away).disk.used_bytes() + 100'000; }
  // Returns the number of snapshots that it needs.
  std::size_t catch_up() {
    EXPECT_TRUE(runs(away) || start(away).has_value());
    EXPECT_TRUE(raft::testing::await_caught_up(*this, away, 151));
    check_equal_prefixes();
    return at(away).machine.installs;
  }

  NodeId source;  // the first leader
  NodeId away;
  NodeId other;
};

TEST_F(ReturningVoter, replays_a_log_that_is_smaller_than_the_state) {
  miss_entries(2'000'000);
  EXPECT_EQ(catch_up(), 0U);
}

TEST_F(ReturningVoter, fetches_a_state_that_is_smaller_than_the_log) {
  miss_entries(500'000);
  EXPECT_EQ(catch_up(), 1U);
  EXPECT_EQ(at(away).machine.state_bytes, 500'000U) << "both states fit";
}

TEST_F(ReturningVoter, is_not_awaited_with_more_than_a_quarter_of_the_free_space) {
  at(source).disk.capacity_bytes = 3'000'000;
  miss_entries(2'000'000);
  EXPECT_LT(at(source).disk.used_bytes(), 900'000U);
  EXPECT_EQ(catch_up(), 1U);
}

TEST_F(ReturningVoter, deletes_its_state_if_the_snapshot_does_not_fit_and_survives_a_crash) {
  miss_entries(500'000);
  leave_little_space();
  ASSERT_TRUE(start(away));
  world.run_for(10s);
  EXPECT_TRUE(at(away).machine.live.empty());
  EXPECT_FALSE(read(away));
  crash(away);
  EXPECT_EQ(catch_up(), 1U);
  EXPECT_TRUE(read(away));
}

TEST_F(ReturningVoter, keeps_its_state_until_a_majority_of_intact_ones_exists_without_it) {
  miss_entries(500'000);
  leave_little_space();
  ASSERT_TRUE(start(away));
  crash(other);
  world.run_for(30s);
  EXPECT_EQ(at(away).machine.live.size(), 1U);
  at(other).machine.is_damaged = true;
  ASSERT_TRUE(start(other));
  world.run_for(30s);  // its repair takes longer
  EXPECT_EQ(at(away).machine.live.size(), 1U);
  EXPECT_EQ(catch_up(), 1U);
}

TEST_F(ReturningVoter, repairs_a_damaged_state_without_space_for_a_second_one) {
  miss_entries(2'000'000);
  ASSERT_EQ(catch_up(), 0U);
  leave_little_space();
  at(away).machine.is_damaged = true;
  EXPECT_TRUE(world.run_until([&] { return at(away).machine.installs == 1; }, 120s));
  EXPECT_EQ(catch_up(), 1U);
}

TEST_F(ReturningVoter, continues_its_transfer_after_both_sides_restart_under_a_new_leader) {
  miss_entries();
  ASSERT_TRUE(start(away));
  world.run_for(25s);
  crash(source);
  ASSERT_EQ(await_leader(source), other);
  world.run_for(10s);
  ASSERT_TRUE(start(source));
  world.run_for(8s);
  ASSERT_EQ(at(away).machine.installs, 0U);
  crash(away);
  EXPECT_EQ(catch_up(), 1U);
  EXPECT_EQ(at(source).machine.checkpoints + at(other).machine.checkpoints, 1U);
}

TEST_F(ReturningVoter, turns_to_the_new_leader_if_its_source_stays_down) {
  miss_entries();
  ASSERT_TRUE(start(away));
  world.run_for(5s);
  crash(source);
  world.run_for(60s);
  EXPECT_EQ(catch_up(), 1U);
}

}  // namespace
}  // namespace predastore::raft
