// Elections after a start, when disks may have lost entries that they had acknowledged.
#include <gtest/gtest.h>

#include "raft/testing/core_cluster.h"

namespace predastore::raft {
namespace {

// Voters exchange every message within a millisecond. The election timeout is one second.
class ColdStart : public ::testing::Test {
 protected:
  void start(std::uint64_t id, std::uint64_t entries, std::size_t voter_count = 3) {
    TermLog log;
    while (log.last_index() < entries) log.append(1);
    const CoreOptions options{.self = VoterId{id}, .seed = seed_, .is_cold_start = true};
    StoredState stored{{1, {}}, std::move(log), 0, {{0, raft::testing::voters_up_to(voter_count)}}};
    cores_.emplace(VoterId{id}, Core{options, std::move(stored), now_});
  }
  // The first leader within that time, or 0.
  std::uint64_t leader_within(Duration time) {
    for (const Instant until = now_ + time; now_ < until; now_ += 1ms) {
      for (auto& [id, core] : cores_) {
        core.tick(now_);
        if (core.role() == ReplicaRole::leader) return id.value();
        Output output = core.take_output();
        if (output.save_number != 0) core.saved(output.save_number, now_);
        for (Message& message : output.messages) {
          if (cores_.contains(message.to)) cores_.at(message.to).receive(std::move(message), now_);
        }
      }
    }
    return 0;
  }

  std::uint64_t seed_ = 0;
  Instant now_{};
  std::map<VoterId, Core> cores_;
};

TEST_F(ColdStart, the_newest_log_wins_and_no_later_than_an_ordinary_election) {
  for (seed_ = 0; seed_ < 50; ++seed_) {
    cores_.clear();
    start(1, 5);
    start(2, 7);
    start(3, 9);
    EXPECT_EQ(leader_within(1510ms), 3U) << seed_;
  }
}

TEST_F(ColdStart, outdated_voters_wait_for_one_that_starts_seconds_later) {
  start(1, 5);
  start(2, 7);
  EXPECT_EQ(leader_within(4s), 0U);
  start(3, 9);
  EXPECT_EQ(leader_within(700ms), 3U);
}

TEST_F(ColdStart, a_voter_that_was_alone_for_a_minute_still_waits_for_the_newest) {
  start(1, 7);
  start(2, 5);
  EXPECT_EQ(leader_within(3s), 0U);
  cores_.erase(VoterId{2});
  EXPECT_EQ(leader_within(60s), 0U);
  start(2, 5);
  EXPECT_EQ(leader_within(3s), 0U);
  start(3, 9);
  EXPECT_EQ(leader_within(700ms), 3U);
}

TEST_F(ColdStart, a_minority_with_the_newest_log_wins_when_outdated_voters_start_late) {
  for (seed_ = 0; seed_ < 10; ++seed_) {
    cores_.clear();
    start(1, 7, 5);
    start(2, 9, 5);
    EXPECT_EQ(leader_within(30s), 0U);
    for (const std::uint64_t id : {3U, 4U}) start(id, 5, 5);
    EXPECT_EQ(leader_within(8s), 2U) << seed_;
  }
}

TEST_F(ColdStart, a_majority_elects_a_leader_after_the_wait) {
  start(1, 5);
  start(2, 7);
  EXPECT_EQ(leader_within(6s), 2U);
}

TEST_F(ColdStart, outdated_voters_yield_while_the_newest_waits_for_an_absent_one) {
  for (seed_ = 0; seed_ < 20; ++seed_) {
    cores_.clear();
    for (const std::uint64_t id : {1U, 2U, 3U}) start(id, 5, 5);
    EXPECT_EQ(leader_within(4s), 0U);
    start(4, 9, 5);
    EXPECT_EQ(leader_within(5500ms), 4U) << seed_;
  }
}

TEST_F(ColdStart, a_newer_voter_that_cannot_lead_delays_the_election_for_a_bounded_time) {
  start(1, 5);
  start(2, 7);
  start(3, 9);
  cores_.at(VoterId{3}).set_may_lead(false, now_);
  EXPECT_EQ(leader_within(10s), 0U);
  EXPECT_EQ(leader_within(3s), 2U);
}

}  // namespace
}  // namespace predastore::raft
