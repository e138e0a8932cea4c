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
    ASSERT_TRUE(run(backlog_.update(state.repair_pending, state.feature_level)));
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

// One pass over the lost chunks takes longer than their backoff, so one of them is always due.
TEST_F(BacklogTest, retries_of_lost_chunks_do_not_starve_other_work) {
  for (const ChunkLayout& layout : queue(12, 1)) report(layout, 2);
  const auto work = [this](int attempts) {
    for (int i = 0; i < attempts; ++i) {
      update();
      PendingChunk chunk = backlog_.pop().value();
      if (chunk.redundancy > 0) {
        repair(std::move(chunk));
      } else {
        backlog_.note(std::move(chunk), NodeId{1}, RepairAnswer{RepairOutcome::unrepairable, 0, 1});
      }
      cluster_.advance(20s);
    }
  };
  queue(1, 1);
  work(40);
  EXPECT_EQ(progress_.chunks_unrepairable, 12U);
  EXPECT_EQ(progress_.chunks_left, 12U);
  backlog_.invalidate();
  EXPECT_EQ(progress_.chunks_unconfirmed, 12U);
  work(3 * 12);
  EXPECT_EQ(progress_.chunks_unconfirmed, 0U);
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
  backlog_.invalidate();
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
