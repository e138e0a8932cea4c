#include <gtest/gtest.h>

#include "meta/feed.h"
#include "standby/follow/change_window.h"
#include "standby/records.h"

namespace predastore::standby {
namespace {

using Kind = meta::ChangeKind;
using Row = s3::origin::Change;

// Round N has the time N seconds. It is read then, and applied half a second later.
class StandbyRounds : public ::testing::Test {
 protected:
  static Row row(Kind kind, std::string key, std::string etag = "e", std::int64_t time_ms = 0) {
    return {.kind = static_cast<std::uint32_t>(kind),
            .key = std::move(key),
            .time_ms = time_ms,
            .etag = std::move(etag)};
  }
  Instant now() const { return Instant{} + time_ms_ * 1ms; }

  void read(const std::vector<Row>& rows, bool reaches_end = true) {
    time_ms_ += 1000;
    sequence_ += rows.size();
    window_.add({sequence_, time_ms_, reaches_end ? now() : Instant::min()}, rows, 0);
  }
  // Keys that start with "gone" have vanished. Returns the complete time.
  std::int64_t apply() {
    while (window_.has_batch()) {
      for (const auto& task : window_.take_batch())
        window_.finish(task.version, task.version.key.starts_with("gone"));
    }
    const std::optional<Round> applied = window_.take_applied();
    return applied ? hold_.apply(*applied, now() + 500ms) : 0;
  }
  std::int64_t round(const std::vector<Row>& rows, bool reaches_end = true) {
    read(rows, reaches_end);
    return apply();
  }

  std::int64_t time_ms_ = 0;
  std::uint64_t sequence_ = 0;
  ChangeWindow window_{0};
  TimeHold hold_;
};

TEST_F(StandbyRounds, a_vanished_version_holds_the_time_until_the_end_of_the_feed_is_read_again) {
  EXPECT_EQ(round({row(Kind::put, "a")}), 1000);
  EXPECT_EQ(round({row(Kind::put, "gone")}), 0);
  EXPECT_EQ(round({row(Kind::put, "b")}, false), 0);
  EXPECT_EQ(round({}), 4000);
}

TEST_F(StandbyRounds, the_hold_follows_a_chain_of_moves) {
  EXPECT_EQ(round({row(Kind::put, "gone1")}), 0);
  EXPECT_EQ(round({row(Kind::copy, "gone2"), row(Kind::removal, "gone1")}), 0);
  EXPECT_EQ(round({row(Kind::copy, "final"), row(Kind::removal, "gone2")}), 1000);
  EXPECT_EQ(round({}), 4000);
}

TEST_F(StandbyRounds, temporary_files_delay_the_time_by_one_round) {
  for (int i = 0; i < 5; ++i)
    EXPECT_EQ(round({row(Kind::put, "gone"), row(Kind::copy, "gone2", std::to_string(i))}),
              i * 1000);
}

TEST_F(StandbyRounds, a_removal_holds_the_time_only_if_an_earlier_round_created_the_version) {
  EXPECT_EQ(round({row(Kind::put, "gone"), row(Kind::removal, "gone")}), 1000);
  read({row(Kind::put, "gone")});
  EXPECT_EQ(round({row(Kind::removal, "gone")}), 0);
}

TEST_F(StandbyRounds, too_many_vanished_versions_discard_the_held_time) {
  std::vector<Row> rows(kVanishedMax + 1);
  for (std::size_t i = 0; i < rows.size(); ++i)
    rows[i] = row(Kind::put, "gone" + std::to_string(i), std::to_string(i));
  EXPECT_EQ(round(rows), 0);
  EXPECT_EQ(round({row(Kind::copy, "gone", rows.back().etag)}), 0);
  EXPECT_EQ(round({}), 3000);
}

TEST_F(StandbyRounds, a_slow_version_holds_the_time_but_neither_other_keys_nor_memory) {
  read({row(Kind::put, "slow")});
  const auto slow = window_.take_batch();
  EXPECT_FALSE(window_.claim(slow.at(0).version));
  for (int i = 0; i < 100; ++i) {
    EXPECT_EQ(round({row(Kind::put, "slow"), row(Kind::put, std::to_string(i))}), 0);
    EXPECT_EQ(window_.waiting_count() + window_.running_count(), 2U);
  }
  window_.finish(slow.at(0).version, false);
  EXPECT_EQ(window_.take_applied().value().end_sequence, 1U);
  EXPECT_EQ(apply(), time_ms_);
}

TEST_F(StandbyRounds, a_row_waits_for_the_task_of_a_pass) {
  ASSERT_TRUE(window_.claim({"a", "null"}));
  EXPECT_EQ(round({row(Kind::removal, "a")}), 0);
  window_.finish({"a", "null"}, false);
  EXPECT_EQ(apply(), 1000);
}

TEST_F(StandbyRounds, the_source_cannot_date_a_change_outside_its_round) {
  round({});
  read({row(Kind::removal, "a", "e", 5), row(Kind::put, "b", "e", 1500),
        row(Kind::put, "c", "e", 9000)});
  const auto tasks = window_.take_batch();
  EXPECT_EQ(tasks.at(0).sync->removed_ms, 1001);
  EXPECT_EQ(tasks.at(1).sync->last_ms, 1500);
  EXPECT_EQ(tasks.at(2).sync->last_ms, 2000);
}

TEST(StandbyDelays, a_rewind_into_an_outage_is_complete_only_until_its_start) {
  State state;
  for (std::int64_t i = 1; i <= std::int64_t{kDelaysMax}; ++i) {
    state.complete_until_ms = i * 100'000;
    note_delay(state, state.complete_until_ms + (i == 7 ? 90'000 : 60'000), 0);
  }
  state.complete_until_ms += 100'000;
  note_delay(state, state.complete_until_ms + 60'000, 0);
  EXPECT_EQ(state.delays.size(), kDelaysMax);
  EXPECT_EQ(complete_after_rewind(state, 150'000), 100'000);
  EXPECT_EQ(complete_after_rewind(state, 170'000), 170'000);
  EXPECT_EQ(complete_after_rewind(state, 795'000), 705'000);  // between the closest two
  note_delay(state, state.complete_until_ms, state.complete_until_ms);
  EXPECT_EQ(state.delays.size(), 1U);
}

TEST_F(StandbyRounds, no_time_between_two_writes_that_were_copied_as_one_is_complete) {
  read({row(Kind::put, "k", "first", 500)});
  read({row(Kind::put, "k", "second", 1500)});
  GapHold gaps;
  gaps.note(window_.take_batch().at(0), {}, 2100);
  EXPECT_TRUE(gaps.admit(499, now()).value().empty());
  EXPECT_FALSE(gaps.admit(1000, now()));
  EXPECT_TRUE(gaps.admit(2000, now()).value().empty());
}

TEST_F(StandbyRounds, a_copy_that_is_ahead_of_its_row_holds_the_time_briefly_and_is_then_named) {
  read({row(Kind::put, "hot", "e", 500)});
  copy::VersionTask task = window_.take_batch().at(0);
  GapHold gaps;
  gaps.note(task, {.is_ahead = true}, 5000);
  EXPECT_FALSE(gaps.admit(1000, now()));
  const Instant later = now() + GapHold::kWaitMax;
  EXPECT_EQ(gaps.admit(2000, later).value().listed, std::vector<std::string>{"hot"});
  for (std::size_t i = 0; i < GapHold::kGapsMax; ++i) {
    task.version.key = std::to_string(i);
    gaps.note(task, {.is_ahead = true}, 5000);
  }
  const InexactKeys many = gaps.admit(5000, later).value();
  EXPECT_TRUE(many.has_more);
  EXPECT_LT(encode_json(many).size(), 9000U);
  EXPECT_TRUE(gaps.admit(5001, later).value().empty());
  gaps.suspend(6000);
  EXPECT_FALSE(gaps.admit(5999, later));
}

TEST(StandbyClusterHold, waits_until_all_buckets_have_reached_the_end_of_a_hold) {
  ClusterHold hold;
  EXPECT_EQ(hold.apply({10, 0}), 10);
  EXPECT_EQ(hold.apply({20, 40}), 10);
  EXPECT_EQ(hold.apply({30, 50}), 0);
  EXPECT_EQ(hold.apply({40, 60}), 20);
  EXPECT_EQ(hold.apply({60, 60}), 60);
}

}  // namespace
}  // namespace predastore::standby
