#include "meta/state/timeline.h"

#include <gtest/gtest.h>

#include <memory>

#include "kv/memory_store.h"

namespace predastore::meta {
namespace {

// Two of these with the same entries are a cluster and its snapshot.
class TimelineOwner {
 public:
  explicit TimelineOwner(FeatureLevel level = feature::kTimeline) {
    txn_.system.set_feature_level(static_cast<std::uint32_t>(level));
    txn_.time_ms = 1'800'000'000'000;
    write(3);
  }

  void apply(const pb::Command& command) {
    pb::Entry entry;
    entry.set_time_ms(txn_.time_ms);
    *entry.add_proposals()->mutable_command() = command;
    extend_timeline(txn_, entry, entry.SerializeAsString(), term_);
  }
  void write(std::uint64_t count, Duration interval = 1ms) {
    pb::Command command;
    command.mutable_put_setting();
    for (; count > 0; --count) {
      txn_.time_ms += interval / 1ms;
      txn_.system.set_log_time_ms(txn_.system.log_time_ms() +
                                  static_cast<std::uint64_t>(interval / 1ms));
      apply(command);
    }
  }
  void elect() { ++term_; }
  void step_clock(Duration step) { txn_.time_ms += step / 1ms; }

  std::string position() const { return timeline_position(txn_.system.timeline()); }
  bool contains(const std::string& known) {
    return timeline_contains(view_, txn_.system.timeline(), known);
  }

 private:
  std::unique_ptr<kv::KeyValueStore> store_ =
      kv::open_memory(std::make_shared<kv::MemoryDisk>(kFamilyCount));
  StateView view_{*store_};
  StateCache cache_;
  State state_{view_, cache_};
  Transaction txn_{state_};
  std::uint64_t term_ = 1;
};

class MetaTimeline : public ::testing::Test {
 protected:
  // Before, at and beyond the length that the original had reached.
  void expect_rollback_is_detected(Duration interval = 1ms) {
    for (int count = 0; count < 30; ++count) {
      EXPECT_TRUE(restored_.contains(common_)) << count;
      EXPECT_FALSE(restored_.contains(original_.position())) << count;
      restored_.write(1, interval);
    }
  }

  TimelineOwner original_;
  TimelineOwner restored_;
  const std::string common_ = original_.position();
};

TEST_F(MetaTimeline, a_restart_from_a_snapshot_loses_the_later_positions) {
  original_.write(10);
  restored_.elect();
  expect_rollback_is_detected();
}

TEST_F(MetaTimeline, a_snapshot_that_is_restored_twice_has_two_histories) {
  original_.elect();
  original_.write(10);
  restored_.elect();
  restored_.step_clock(1s);
  expect_rollback_is_detected();
}

TEST_F(MetaTimeline, a_recovery_branches_without_a_new_term) {
  original_.write(10);
  pb::Command command;
  command.mutable_recover();
  restored_.apply(command);
  expect_rollback_is_detected();
}

TEST_F(MetaTimeline, a_snapshot_with_memory_is_detected_although_its_clock_stays_behind) {
  original_.write(10, 2s);
  expect_rollback_is_detected(2001ms);
}

TEST_F(MetaTimeline, branches_decide_once_the_periods_are_overwritten) {
  original_.write(10);
  restored_.step_clock(1h);
  restored_.write(kTimelineSpansMax + 2, 10s);
  expect_rollback_is_detected();
}

TEST_F(MetaTimeline, elections_and_clock_steps_lose_no_position) {
  for (const Duration step : {Duration{0s}, Duration{1h}, Duration{-2h}}) {
    const std::string before = original_.position();
    original_.step_clock(step);
    original_.write(5, 4s);
    original_.elect();
    original_.write(1);
    for (const std::string& known : {common_, before, original_.position()})
      EXPECT_TRUE(original_.contains(known));
  }
}

TEST_F(MetaTimeline, an_idle_cluster_keeps_its_position) {
  pb::Command command;
  command.mutable_tick();
  original_.elect();
  original_.apply(command);
  EXPECT_EQ(original_.position(), common_);
}

TEST_F(MetaTimeline, an_earlier_feature_level_has_no_timeline) {
  TimelineOwner earlier{FeatureLevel::twenty_second};
  EXPECT_EQ(earlier.position(), "");
  EXPECT_FALSE(earlier.contains(common_));
}

TEST_F(MetaTimeline, a_malformed_position_is_not_contained) {
  for (std::size_t index = 0; index < common_.size(); ++index) {
    std::string changed = common_;
    changed[index] = changed[index] == 'f' ? 'x' : 'f';
    EXPECT_FALSE(original_.contains(changed)) << index;
    EXPECT_FALSE(original_.contains(common_.substr(0, index))) << index;
  }
}

}  // namespace
}  // namespace predastore::meta
