// What becomes of a node when one of its drives does not answer at all.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>

#include "shard/testing/drive_set_support.h"
#include "shard/testing/hanging_drive.h"

namespace predastore::shard {
namespace {

using testing::DriveMachine;
using ::testing::ElementsAre;
using testing::Gate;
using testing::GatedAccess;
using ::testing::HasSubstr;
using testing::kAnswersWithin;

constexpr std::uint32_t kCount = 30;

class DriveHang : public ::testing::Test {
 protected:
  DriveHang() {
    machine_.options.make_access = [this](const std::string& directory) {
      auto& gate = gates_[directory];
      gate = std::make_shared<Gate>(machine_.clock);
      return std::make_shared<GatedAccess>(gate, machine_.files, machine_.blocking);
    };
  }
  DriveInfo info(std::size_t drive) { return machine_.set->drives().at(drive); }
  // Returns how many of `kCount` new shards the second drive got.
  std::uint32_t put_batch(std::uint32_t batch) {
    std::uint32_t count = 0;
    for (std::uint32_t i = batch * kCount; i < (batch + 1) * kCount; ++i) {
      EXPECT_TRUE(machine_.put(i, 1 + i, 3000));
      if (machine_.is_on(1, i)) ++count;
    }
    return count;
  }

  DriveMachine machine_;
  std::map<std::string, std::shared_ptr<Gate>> gates_;
};

TEST_F(DriveHang, it_is_taken_out_and_the_others_go_on_without_it) {
  ASSERT_TRUE(machine_.open());
  std::vector<std::uint32_t> on_one;
  for (std::uint32_t i = 0; i < kCount; ++i) {
    ASSERT_TRUE(machine_.put(i, 1 + i, 3000));
    if (machine_.is_on(1, i)) on_one.push_back(i);
  }
  ASSERT_GT(on_one.size(), 3U);
  gates_.at("/d1")->hang();
  const auto first = std::make_shared<std::optional<Result<std::vector<Segment>>>>();
  machine_.start(machine_.set->fetch(testing::key_of(on_one[0]), WriteId{1 + on_one[0]},
                                     SegmentIndex{0}, 16, machine_.soon()),
                 first);
  machine_.run_for(2 * kStalledAfter);
  EXPECT_FALSE(*first);
  // New shards go elsewhere at once, and nobody waits for the silent one.
  const Instant begun = machine_.clock.now();
  for (std::uint32_t i = kCount; i < 2 * kCount; ++i) {
    ASSERT_TRUE(machine_.put(i, 1 + i, 3000));
    EXPECT_NE(machine_.drive_of(i), 1U);
    machine_.expect_holds(i, 1 + i, 3000);
  }
  EXPECT_LT(machine_.clock.now() - begun, 1s);
  EXPECT_EQ(info(1).state, DriveState::ok);
  ASSERT_TRUE(machine_.run_until([this] { return info(1).state == DriveState::failed; }, 60s));
  EXPECT_THAT(info(1).problem, HasSubstr("has not completed"));
  EXPECT_THAT(machine_.failed, ElementsAre("d1"));
  machine_.settle();
  ASSERT_TRUE(*first);
  EXPECT_EQ((*first)->error().code, ErrorCode::Unavailable);
  ASSERT_TRUE(machine_.run_until([this] { return info(1).is_given_up; }, 60s));
  EXPECT_EQ(machine_.get(on_one[1]).error().code, ErrorCode::NotFound);  // to be made again
  EXPECT_TRUE(machine_.close());
}

TEST_F(DriveHang, a_write_that_is_under_way_goes_to_another_drive) {
  ASSERT_TRUE(machine_.open());
  gates_.at("/d1")->hang();
  std::vector<std::uint32_t> moved;
  for (std::uint32_t i = 0; i < 4; ++i) {
    // Long enough ago for the drive to count as one that answers, so that it gets the shard first.
    const Instant begun = machine_.clock.now();
    ASSERT_TRUE(machine_.put(i, 1 + i, i == 0 ? 3000 : 200'000));
    EXPECT_LT(machine_.clock.now() - begun, 1s);
    EXPECT_NE(machine_.drive_of(i), 1U);
    machine_.expect_holds(i, 1 + i, i == 0 ? 3000 : 200'000);
    if (machine_.clock.now() - begun >= kStalledAfter) moved.push_back(i);
  }
  EXPECT_FALSE(moved.empty());  // else none of them was for the drive
  gates_.at("/d1")->answer_again();
  machine_.run_for(1s);
  for (std::uint32_t i = 0; i < 4; ++i) {
    EXPECT_FALSE(machine_.is_on(1, i));  // one drive keeps it
    machine_.expect_holds(i, 1 + i, i == 0 ? 3000 : 200'000);
  }
  EXPECT_TRUE(machine_.close());
}

TEST_F(DriveHang, a_disk_that_spins_up_for_20_seconds_is_neither_failed_nor_slow) {
  machine_.options.drives.resize(1);
  ASSERT_TRUE(machine_.open());
  const auto access = machine_.set->access_of(info(0).id);
  for (std::uint32_t round = 1; round <= 4; ++round) {
    machine_.run_for(3min);
    gates_.at("/d0")->hang();
    const auto written = std::make_shared<std::optional<Result<void>>>();
    machine_.start(machine_.write(testing::key_of(round), testing::stamp_of(round),
                                  testing::segments_of(round, 3000), machine_.clock.now() + 40s),
                   written);
    for (int second = 0; second < 30; ++second) {
      if (second == 20) gates_.at("/d0")->answer_again();
      machine_.run_for(1s);
      ASSERT_EQ(info(0).state, DriveState::ok);
      ASSERT_FALSE(info(0).is_slow || info(0).has_slow_syncs);
      ASSERT_FALSE(is_unresponsive(*access, info(0).status));
    }
    ASSERT_TRUE(*written && **written);
  }
  gates_.at("/d0")->hang();  // it has just been written to
  machine_.run_for(10s);
  EXPECT_TRUE(is_unresponsive(*access, info(0).status));
  gates_.at("/d0")->answer_again();
  EXPECT_TRUE(machine_.close());
}

TEST_F(DriveHang, a_write_that_hangs_is_answered_when_the_drive_is_taken_out) {
  machine_.options.drives.resize(1);
  ASSERT_TRUE(machine_.open());
  ASSERT_TRUE(machine_.put(1, 1, 3000));
  gates_.at("/d0")->hang();
  const Instant begun = machine_.clock.now();
  const auto written =
      machine_.run(machine_.write(testing::key_of(2), testing::stamp_of(2),
                                  testing::segments_of(2, 3000), machine_.clock.now() + 1h));
  EXPECT_EQ(written.error().code, ErrorCode::Unavailable);
  EXPECT_LT(machine_.clock.now() - begun, 2 * kAnswersWithin);
  EXPECT_TRUE(machine_.close());
}

TEST_F(DriveHang, closing_does_not_wait_for_it) {
  ASSERT_TRUE(machine_.open());
  for (std::uint32_t i = 0; i < kCount; ++i) ASSERT_TRUE(machine_.put(i, 1 + i, 3000));
  gates_.at("/d2")->hang();
  const Instant begun = machine_.clock.now();
  (void)machine_.close();
  EXPECT_LT(machine_.clock.now() - begun, 3 * kClosesWithin);
}

TEST_F(DriveHang, a_start_goes_on_without_it) {
  ASSERT_TRUE(machine_.open());
  for (std::uint32_t i = 0; i < kCount; ++i) ASSERT_TRUE(machine_.put(i, 1 + i, 3000));
  ASSERT_TRUE(machine_.close());
  auto make = machine_.options.make_access;
  machine_.options.make_access = [this, make](const std::string& directory) {
    auto access = make(directory);
    if (directory == "/d1") gates_.at(directory)->hang();
    return access;
  };
  ASSERT_TRUE(machine_.open());
  EXPECT_EQ(info(0).state, DriveState::ok);
  EXPECT_EQ(info(1).state, DriveState::failed);
  EXPECT_EQ(info(2).state, DriveState::ok);
}

TEST_F(DriveHang, a_drive_with_slow_syncs_is_avoided_until_it_is_fast_again) {
  ASSERT_TRUE(machine_.open());
  Gate& gate = *gates_.at("/d1");
  gate.sync_delay = 1s;
  (void)put_batch(0);
  ASSERT_TRUE(machine_.run_until([this] { return info(1).has_slow_syncs; }, 15s));
  ASSERT_TRUE(machine_.run_until([this] { return info(1).is_slow; }, 60s));
  ASSERT_TRUE(machine_.run_until([&gate] { return gate.waiting() == 0s; }, 5s));
  const Instant started = machine_.clock.now();
  EXPECT_EQ(put_batch(1), 0U);
  EXPECT_LT(machine_.clock.now() - started, kStalledAfter);
  gate.sync_delay = {};
  ASSERT_TRUE(machine_.run_until([this] { return !info(1).has_slow_syncs; }, 10s));
  EXPECT_GT(put_batch(2), 0U);
  EXPECT_TRUE(machine_.close());
}

TEST_F(DriveHang, one_long_stall_does_not_make_a_drive_slow) {
  ASSERT_TRUE(machine_.open());
  gates_.at("/d1")->hang();
  (void)put_batch(0);
  machine_.run_for(20s);
  gates_.at("/d1")->answer_again();
  EXPECT_FALSE(machine_.run_until([this] { return info(1).has_slow_syncs; }, 20s));
  EXPECT_TRUE(machine_.close());
}

}  // namespace
}  // namespace predastore::shard
