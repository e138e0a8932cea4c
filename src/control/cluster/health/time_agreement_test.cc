#include "cluster/health/time_agreement.h"

#include <gtest/gtest.h>

#include "cluster/testing/wrong_clock.h"

namespace predastore::cluster {
namespace {

constexpr std::chrono::milliseconds k200Days = 4800h;

// Node 1 leads.
class TimeAgreementTest : public ::testing::Test {
 protected:
  void form(std::uint64_t node_count, std::uint64_t voter_count) {
    std::vector<NodeId> others;
    for (std::uint64_t i = 2; i <= node_count; ++i) others.emplace_back(i);
    time_.set_others(others);
    for (std::uint64_t i = 1; i <= voter_count; ++i) basis_.voters.emplace_back(i);
  }
  WallTime correct() const { return clock_.wall_now() - clock_.wrong_by; }
  void hear(std::uint64_t node, std::chrono::milliseconds wrong_by = 0ms) {
    time_.hear(NodeId{node}, correct() + wrong_by, clock_.now());
  }
  // Stamps an entry and applies it.
  meta::EntryTime stamp() {
    const meta::EntryTime entry = agreement_.entry_time(basis_, true);
    if (entry.is_agreed) basis_.safe_time = entry.time;
    return entry;
  }
  void expect_correct_time(bool is_agreed) {
    const meta::EntryTime entry = stamp();
    EXPECT_EQ(entry.time, correct());
    EXPECT_EQ(entry.is_agreed, is_agreed);
  }

  WrongClock clock_;
  ClusterTime time_{clock_, NodeId{1}};
  TimeAgreement agreement_{clock_, time_};
  meta::TimeBasis basis_;
};

TEST_F(TimeAgreementTest, needs_a_majority_of_all_voters_within_five_seconds) {
  form(7, 5);
  for (const std::uint64_t node : {2U, 6U, 7U}) hear(node);
  expect_correct_time(false);
  hear(3, 5001ms);
  expect_correct_time(false);
  hear(3, 5s);
  expect_correct_time(true);
}

TEST_F(TimeAgreementTest, voters_outvote_a_wrong_leader_while_most_nodes_are_down) {
  form(9, 3);
  hear(2);
  hear(3);
  clock_.wrong_by = k200Days;
  expect_correct_time(true);
}

TEST_F(TimeAgreementTest, a_jump_between_comparisons_is_not_agreed) {
  form(3, 3);
  hear(2);
  expect_correct_time(true);
  for (const auto wrong_by : {k200Days, -k200Days}) {
    clock_.wrong_by = wrong_by;
    expect_correct_time(false);
  }
}

TEST_F(TimeAgreementTest, old_readings_do_not_count) {
  form(3, 3);
  hear(2);
  clock_.pass(1min);
  expect_correct_time(false);
}

TEST_F(TimeAgreementTest, after_downtime_the_safe_time_shows_which_of_two_clocks_is_wrong) {
  form(3, 3);
  basis_.safe_time = correct() - 240h;
  for (const auto wrong_by : {k200Days, -k200Days}) {
    clock_.wrong_by = wrong_by;
    hear(2);
    expect_correct_time(false);
    clock_.wrong_by = 0ms;
    hear(2, wrong_by);
    expect_correct_time(false);
  }
}

TEST_F(TimeAgreementTest, without_a_safe_time_the_later_of_two_clocks_is_used) {
  form(3, 3);
  hear(2);
  clock_.wrong_by = -k200Days;
  expect_correct_time(false);
}

TEST_F(TimeAgreementTest, a_single_voter_needs_the_clocks_of_other_nodes) {
  form(2, 1);
  expect_correct_time(false);
  hear(2);
  expect_correct_time(true);
  clock_.wrong_by = k200Days;
  expect_correct_time(false);
}

TEST_F(TimeAgreementTest, a_node_does_not_trust_itself_before_it_has_read_the_node_list) {
  form(1, 1);
  EXPECT_FALSE(agreement_.entry_time(basis_, false).is_agreed);
  expect_correct_time(true);
}

TEST_F(TimeAgreementTest, a_single_node_distrusts_a_jump_until_it_is_undone) {
  form(1, 1);
  for (const auto wrong_by : {k200Days, -k200Days}) {
    expect_correct_time(true);
    EXPECT_FALSE(agreement_.distrusted_step().has_value());
    clock_.wrong_by = wrong_by;
    EXPECT_FALSE(stamp().is_agreed);
    clock_.pass(2400h);
    EXPECT_FALSE(stamp().is_agreed);
    EXPECT_EQ(agreement_.distrusted_step(), Duration{wrong_by});
    clock_.wrong_by = 0ms;
  }
}

TEST_F(TimeAgreementTest, a_single_node_trusts_a_jump_that_has_lasted_as_long_as_it_is_large) {
  form(1, 1);
  expect_correct_time(true);
  for (const auto wrong_by : {10min, 0min}) {
    clock_.wrong_by = wrong_by;
    EXPECT_FALSE(stamp().is_agreed);
    clock_.pass(9min);
    EXPECT_FALSE(stamp().is_agreed);
    clock_.pass(1min);
    EXPECT_TRUE(stamp().is_agreed);
    EXPECT_TRUE(stamp().is_agreed);
  }
}

TEST_F(TimeAgreementTest, a_single_node_that_starts_behind_the_safe_time_waits_an_hour) {
  form(1, 1);
  basis_.safe_time = correct() + k200Days;
  expect_correct_time(false);
  clock_.pass(59min);
  expect_correct_time(false);
  clock_.pass(1min);
  expect_correct_time(true);
  expect_correct_time(true);
}

}  // namespace
}  // namespace predastore::cluster
