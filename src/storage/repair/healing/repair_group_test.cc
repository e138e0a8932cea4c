// The repair of small chunks in batches.
#include <gtest/gtest.h>

#include "meta/settings.h"
#include "repair/testing/stored_chunks.h"

namespace predastore::repair {
namespace {

// Node 2 lacks its shard of every chunk.
class BatchedRepair : public testing::StoredChunksTest {
 protected:
  static constexpr std::size_t kBatched = 100;

  BatchedRepair() : StoredChunksTest{3, {1, 2}, 500} {
    cluster_.node(2).faults.is_down = true;
    for (std::size_t i = 0; i < kBatched; ++i) layouts_.push_back(put("k" + std::to_string(i), i));
    cluster_.heal();
    cluster_.advance(10s);
    // Reads end at different times, so that no commits coincide by chance.
    cluster_.node(1).faults.delay = cluster_.node(3).faults.delay = 5ms;
  }
  std::size_t heal() { return run(repairer_.repair_once()).value(); }
  std::uint64_t pending() { return run(meta().cluster_state(soon())).value().repair_pending; }
  void expect_all_on_node_2() {
    EXPECT_EQ(pending(), 0U);
    cluster_.node(1).faults.is_down = cluster_.node(3).faults.is_down = true;
    for (std::size_t i = 0; i < kBatched; ++i) {
      const auto layout = run(meta().get_layout(layouts_[i].object_id, ChunkIndex{0}, soon()));
      const auto read = run(chunks_.read(layout.value(), 0, size_bytes_, soon()));
      ASSERT_TRUE(read) << read.error().to_string();
      EXPECT_TRUE(chunk::testing::joined(*read) == chunk::testing::bytes_of(size_bytes_, i));
    }
  }

  std::vector<ChunkLayout> layouts_;
};

TEST_F(BatchedRepair, twenty_shards_cost_at_most_one_sync_and_one_command) {
  const std::uint64_t before = cluster_.node(2).store->status().sync_count;
  EXPECT_EQ(heal(), kBatched);
  EXPECT_LE(cluster_.node(2).store->status().sync_count - before, kBatched / 20);
  EXPECT_EQ(repairer_.status().command_count, 1U);
  expect_all_on_node_2();
}

TEST_F(BatchedRepair, a_lost_chunk_does_not_fail_the_others) {
  for (std::uint8_t role = 0; role < 3; ++role) {
    const NodeId node = layouts_[5].places[role].node;
    if (node != NodeId{2})
      cluster_.damage(node, {layouts_[5].object_id, ChunkIndex{0}, ShardRole{role}});
  }
  EXPECT_EQ(heal(), kBatched - 1);
  EXPECT_EQ(repairer_.status().progress.chunks_unrepairable, 1U);
  EXPECT_EQ(pending(), 1U);
}

TEST_F(BatchedRepair, no_layout_references_a_shard_of_a_full_or_dying_destination) {
  cluster_.node(2).faults.is_full = true;
  EXPECT_EQ(heal(), 0U);
  cluster_.node(2).faults = {};
  cluster_.node(2).faults.dies_after = 2 * kBatched + 30;  // during the commits
  const std::size_t repaired = heal();
  EXPECT_LT(repaired, kBatched);
  EXPECT_EQ(cluster_.shard_count(NodeId{2}), repaired);
  cluster_.heal();
  cluster_.advance(10s);
  EXPECT_EQ(heal(), kBatched - repaired);
  expect_all_on_node_2();
}

TEST_F(BatchedRepair, other_nodes_take_over_from_a_destination_that_cannot_repair) {
  nodes_.dead_workers.insert(NodeId{2});
  EXPECT_EQ(heal(), 0U);
  EXPECT_EQ(heal(), kBatched);
  expect_all_on_node_2();
}

TEST_F(BatchedRepair, two_leaders_can_order_the_same_batch) {
  Healer deposed{cluster_.env(), HealOptions{}, meta(), nodes_, [] { return true; }, {}};
  TaskGroup tasks{cluster_.env().executor, cluster_.clock()};
  tasks.spawn(deposed.run());
  (void)heal();
  deposed.stop();
  (void)run(tasks.join());
  EXPECT_GE(nodes_.orders.size(), 2 * kBatched);
  expect_all_on_node_2();
}

TEST_F(BatchedRepair, each_swap_of_a_command_has_its_own_result) {
  std::vector<meta::SwapLayout> swaps(3);
  for (std::size_t i = 0; i < swaps.size(); ++i) {
    swaps[i].layout = layouts_[i];
    swaps[i].write_epoch = layouts_[i].write_epoch;
    if (i > 0) swaps[i].layout.generation = next(layouts_[i].generation);
  }
  const std::vector<std::string> deleted{"k1"};
  ASSERT_TRUE(run(meta().delete_objects("b", deleted, {}, soon())));
  const auto results = run(meta().swap_layouts(swaps, soon())).value();
  EXPECT_EQ(results[0].error().code, ErrorCode::Conflict);
  EXPECT_EQ(results[1].error().code, ErrorCode::NotFound);
  EXPECT_TRUE(results[2]);
  EXPECT_EQ(run(meta().get_layout(layouts_[2].object_id, ChunkIndex{0}, soon()))->generation,
            swaps[2].layout.generation);
}

TEST_F(BatchedRepair, a_new_leader_continues_the_progress) {
  ASSERT_TRUE(run(meta::settings::kHealRate.put(meta(), 2 * size_bytes_, soon())));
  const std::size_t first = heal();  // a round of 30 s
  EXPECT_GT(first, 0U);
  EXPECT_LT(first, kBatched);
  ASSERT_TRUE(run(meta::settings::kHealRate.put(meta(), 0, soon())));
  Healer successor{cluster_.env(), HealOptions{}, meta(), nodes_, [] { return true; }, {}};
  EXPECT_EQ(run(successor.heal_once()).value(), kBatched - first);
  EXPECT_EQ(successor.progress().chunks_done, kBatched);
  EXPECT_EQ(run(successor.heal_once()).value(), 0U);
  EXPECT_EQ(run(meta().get_setting("pass/heal", soon())).value(), std::string{});
}

}  // namespace
}  // namespace predastore::repair
