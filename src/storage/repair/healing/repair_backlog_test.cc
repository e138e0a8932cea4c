#include "repair/healing/repair_backlog.h"

#include <gtest/gtest.h>

#include "repair/testing/stored_chunks.h"

namespace predastore::repair {
namespace {

// RS(1,2) on three nodes. The clock stands still, so no survey becomes due by itself.
class BacklogTest : public testing::StoredChunksTest {
 protected:
  BacklogTest() : StoredChunksTest{3, {1, 2}, 100} {
    options_.page_items = 4;
    options_.list_max = 8;
    options_.feed = &meta_.state().repair_feed();
    planner_.up = {NodeId{1}, NodeId{2}, NodeId{3}};
  }
  void report(const ChunkLayout& layout, std::uint64_t node) {
    std::uint8_t role = 0;
    while (layout.places[role].node != NodeId{node}) ++role;
    std::vector<ShardKey> keys{{layout.object_id, layout.chunk_index, ShardRole{role}}};
    ASSERT_TRUE(run(meta().report_damage(keys, soon())));
  }
  std::vector<ChunkLayout> queue(std::size_t count, std::uint64_t node) {
    std::vector<ChunkLayout> layouts;
    for (std::size_t i = 0; i < count; ++i) {
      layouts.push_back(put("k" + std::to_string(++key_count_), i));
      report(layouts.back(), node);
    }
    return layouts;
  }
  void update() {
    const meta::ClusterState state = run(meta().cluster_state(soon())).value();
    ASSERT_TRUE(run(backlog_.update(state.repair_pending)));
  }
  void repair(PendingChunk chunk) {
    const auto answer = run(repairer_.repair(planner_.order_for(chunk.item)));
    backlog_.note(std::move(chunk), NodeId{1}, answer);
  }

  int key_count_ = 0;
  HealOptions options_;
  PoolPlanners planners_;
  RepairPlanner& planner_ = planners_.by_pool[Pool{}];
  StopSignal stop_{cluster_.clock()};
  HealProgress progress_;
  RepairBacklog backlog_{cluster_.clock(), options_, meta(), planners_, stop_, progress_};
};

TEST_F(BacklogTest, new_work_is_found_without_reading_the_chunks_that_wait) {
  planner_.up.erase(NodeId{2});
  queue(30, 2);
  update();
  EXPECT_EQ(backlog_.entries_read(), 30U);
  EXPECT_FALSE(backlog_.pop());
  queue(5, 2);
  const ChunkLayout damaged = queue(1, 1).front();
  for (int round = 0; round < 10; ++round) update();
  EXPECT_EQ(backlog_.entries_read(), 30U);
  EXPECT_EQ(progress_.chunks_left, 36U);
  EXPECT_EQ(progress_.chunks_waiting, 35U);
  EXPECT_EQ(backlog_.pop().value().item.layout, damaged);
  EXPECT_FALSE(backlog_.pop());
}

TEST_F(BacklogTest, a_long_queue_is_read_once_for_each_level_and_the_most_urgent_comes_first) {
  const std::vector<ChunkLayout> layouts = queue(60, 2);
  for (std::size_t i = 0; i < layouts.size(); i += 3) report(layouts[i], 1);
  std::vector<int> order;
  for (int round = 0; round < 60; ++round) {
    update();
    while (auto chunk = backlog_.pop()) {
      order.push_back(chunk->redundancy);
      repair(*std::move(chunk));
    }
  }
  EXPECT_EQ(order.size(), 60U);
  EXPECT_TRUE(std::ranges::is_sorted(order));
  EXPECT_EQ(run(meta().cluster_state(soon()))->repair_pending, 0U);
  EXPECT_LE(backlog_.entries_read(), 3 * 60U);
}

TEST_F(BacklogTest, a_failed_chunk_is_retried_between_surveys) {
  options_.retry_min = 1ms;
  planner_.up.erase(NodeId{2});
  queue(30, 2);
  queue(1, 1);
  update();
  const Result<RepairAnswer> failure = make_error(ErrorCode::Unavailable, "no response");
  backlog_.note(backlog_.pop().value(), NodeId{3}, failure);
  update();
  EXPECT_FALSE(backlog_.pop());
  EXPECT_EQ(progress_.chunks_waiting, 31U);
  cluster_.advance(1ms);
  update();
  EXPECT_EQ(backlog_.failed_worker(backlog_.pop().value().item.layout), NodeId{3});
  EXPECT_EQ(progress_.chunks_waiting, 30U);
  EXPECT_EQ(backlog_.entries_read(), 31U);
}

TEST_F(BacklogTest, repairable_chunks_wait_behind_few_that_seem_lost_and_none_that_are) {
  options_.list_max = 200;
  for (const ChunkLayout& layout : queue(kDamagedChunksMax + 50, 1)) {
    report(layout, 2);
    report(layout, 3);
  }
  queue(1, 1);
  const auto lost_before_repairable = [this] {
    update();
    std::size_t count = 0;
    std::size_t before = 0;
    while (auto chunk = backlog_.pop()) {
      if (chunk->redundancy >= 0) before = count;
      ++count;
      const auto outcome =
          chunk->redundancy < 0 ? RepairOutcome::unrepairable : RepairOutcome::waiting;
      backlog_.note(*std::move(chunk), NodeId{1}, RepairAnswer{outcome, 0, 1});
    }
    EXPECT_EQ(count, kDamagedChunksMax + 51);
    return before;
  };
  EXPECT_EQ(lost_before_repairable(), kDamagedChunksMax);
  backlog_.doubt_losses();
  EXPECT_EQ(progress_.chunks_unconfirmed, kDamagedChunksMax + 50);
  EXPECT_EQ(lost_before_repairable(), 0U);
  EXPECT_EQ(progress_.chunks_unconfirmed, 0U);
}

TEST_F(BacklogTest, any_number_of_lost_chunks_rest_until_a_drive_returns) {
  constexpr std::uint32_t kCount = 150'000;
  LossLog log{cluster_.clock(), meta()};
  LostChunks lost{cluster_.clock(), options_, progress_, log};
  ChunkLayout layout = queue(1, 1).front();
  const auto count_due = [&] {
    std::uint32_t due = 0;
    for (std::uint32_t i = 0; i < kCount; ++i) {
      layout.chunk_index = ChunkIndex{i};
      if (lost.observe(layout, false) == LostChunks::Standing::resting) continue;
      ++due;
      lost.record(layout, {RepairOutcome::unrepairable, 0, 1}, false);
    }
    return due;
  };
  EXPECT_EQ(count_due(), kCount);
  cluster_.advance(1h);
  EXPECT_FALSE(lost.start_periodic_retry());
  EXPECT_EQ(count_due(), 0U);
  lost.doubt_all();
  EXPECT_EQ(count_due(), kCount);
  EXPECT_EQ(progress_.chunks_unrepairable, kCount);
  EXPECT_EQ(progress_.chunks_unconfirmed, 0U);
}

TEST_F(BacklogTest, unreadable_chunks_rest_while_a_holder_is_down) {
  options_.retry_min = options_.retry_max = 1ms;
  planner_.up.erase(NodeId{3});
  for (const ChunkLayout& layout : queue(3, 1)) report(layout, 2);
  update();
  const Result<RepairAnswer> failure = make_error(ErrorCode::Unavailable, "no response");
  while (auto chunk = backlog_.pop()) backlog_.note(*std::move(chunk), NodeId{1}, failure);
  cluster_.advance(10ms);
  update();
  EXPECT_FALSE(backlog_.pop());
  EXPECT_EQ(progress_.chunks_waiting, 3U);
  EXPECT_EQ(progress_.chunks_unrepairable, 0U);
  planner_.up.insert(NodeId{3});
  update();
  EXPECT_FALSE(backlog_.pop().value().is_hopeless);
}

TEST_F(BacklogTest, an_unrepairable_chunk_stays_reported_while_it_is_retried) {
  queue(2, 1);
  const Result<RepairAnswer> unrepairable = RepairAnswer{RepairOutcome::unrepairable, 0, 1};
  const auto expect_reported = [this](std::size_t count) {
    EXPECT_EQ(progress_.chunks_unrepairable, count);
    EXPECT_EQ(progress_.damaged.size(), count);
  };
  update();
  while (auto chunk = backlog_.pop()) backlog_.note(*std::move(chunk), NodeId{1}, unrepairable);
  expect_reported(2);
  backlog_.doubt_losses();
  update();
  expect_reported(2);
  PendingChunk first = backlog_.pop().value();
  PendingChunk second = backlog_.pop().value();
  expect_reported(2);
  repair(std::move(first));
  backlog_.note(second, NodeId{1}, unrepairable);
  expect_reported(1);
  // The chunk leaves the queue without a result that the backlog hears of.
  ASSERT_TRUE(run(repairer_.repair(planner_.order_for(second.item))));
  update();
  expect_reported(0);
}

TEST_F(BacklogTest, damage_is_no_longer_reported_when_the_layout_has_changed) {
  queue(1, 1);
  update();
  PendingChunk chunk = backlog_.pop().value();
  chunk.item.layout.generation = next(chunk.item.layout.generation);
  backlog_.note(std::move(chunk), NodeId{1}, RepairAnswer{RepairOutcome::unrepairable, 0, 1});
  EXPECT_EQ(progress_.chunks_unrepairable, 1U);
  update();
  EXPECT_EQ(progress_.chunks_unrepairable, 0U);
  EXPECT_TRUE(progress_.damaged.empty());
  EXPECT_TRUE(backlog_.pop());
}

TEST_F(BacklogTest, a_survey_finds_what_the_feed_has_dropped) {
  planner_.up.erase(NodeId{2});
  queue(30, 2);
  update();
  options_.feed->close();
  queue(1, 1);
  cluster_.advance(5ms);  // longer than the pause of an urgent survey, shorter than the normal one
  update();
  EXPECT_TRUE(backlog_.pop());
}

}  // namespace
}  // namespace predastore::repair
