#include "cluster/health/cluster_time.h"

#include <gtest/gtest.h>

#include "cluster/testing/wrong_clock.h"

namespace predastore::cluster {
namespace {

class ClusterTimeTest : public ::testing::Test {
 protected:
  ClusterTimeTest() { time_.set_others({NodeId{2}, NodeId{3}}); }
  // The right time, but for what this node's clock is wrong by.
  WallTime right() const { return clock_.wall_now() - clock_.wrong_by; }
  void hear(std::uint64_t node, std::chrono::milliseconds wrong_by = 0ms) {
    time_.hear(NodeId{node}, right() + wrong_by, clock_.now());
  }

  WrongClock clock_;
  ClusterTime time_{clock_, NodeId{1}};
};

TEST_F(ClusterTimeTest, a_clock_that_jumps_is_corrected_at_once_by_what_was_heard_before) {
  hear(2);
  hear(3, 500ms);
  clock_.pass(10min);
  for (const std::chrono::milliseconds wrong_by : {3h, -3h, -24h * 365 * 30}) {
    clock_.wrong_by = wrong_by;
    EXPECT_LE(time_.now() - right(), 2s);
    EXPECT_GE(time_.now() - right(), -2s);
    EXPECT_GT(std::chrono::abs(time_.ahead(NodeId{1}).value()), 2h);
    EXPECT_LT(std::chrono::abs(time_.ahead(NodeId{2}).value()), 2s);
  }
}

TEST_F(ClusterTimeTest, one_wrong_clock_of_another_node_changes_nothing) {
  hear(2, 3h);
  hear(3);
  EXPECT_EQ(time_.now(), right());
  EXPECT_EQ(time_.ahead(NodeId{2}), Duration{3h});
}

TEST_F(ClusterTimeTest, a_minority_agrees_on_nothing) {
  EXPECT_FALSE(time_.ahead(NodeId{1}).has_value());
  clock_.wrong_by = 3h;
  EXPECT_EQ(time_.now(), clock_.wall_now());
}

TEST_F(ClusterTimeTest, of_two_clocks_that_differ_the_earlier_possible_one_counts) {
  hear(2);
  clock_.wrong_by = 3h;
  EXPECT_EQ(time_.now(), right());
  time_.hear(NodeId{2}, WallTime{}, clock_.now());  // in 1970
  EXPECT_EQ(time_.now(), clock_.wall_now());
}

TEST_F(ClusterTimeTest, is_confirmed_by_a_majority_that_agrees) {
  EXPECT_FALSE(time_.is_confirmed());
  hear(2);
  EXPECT_TRUE(time_.is_confirmed());
  clock_.wrong_by = -3h;
  EXPECT_FALSE(time_.is_confirmed());
  hear(3);
  EXPECT_TRUE(time_.is_confirmed());
  EXPECT_EQ(time_.now(), right());
}

}  // namespace
}  // namespace predastore::cluster
