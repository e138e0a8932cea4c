// The rebuild of nodes that stay down.
#include "repair/healing/outages.h"

#include <gtest/gtest.h>

#include "repair/jobs/ring_change.h"
#include "repair/testing/stored_chunks.h"

namespace predastore::repair {
namespace {

class OutageTest : public testing::StoredChunksTest {
 protected:
  static constexpr std::size_t kChunks = 12;
  static constexpr std::size_t kChunkBytes = 70'000;

  explicit OutageTest(std::uint32_t nodes = 5, RsConfig rs = {2, 1})
      : StoredChunksTest{nodes, rs, kChunkBytes, nodes} {
    for (std::size_t i = 0; i < kChunks; ++i) written_.push_back(put("k" + std::to_string(i), i));
  }
  std::vector<ChunkLayout> layouts() { return run(meta().layouts_after({}, 100, soon())).value(); }
  std::size_t shards_on(std::uint64_t node) {
    std::size_t count = 0;
    for (const ChunkLayout& layout : layouts()) {
      for (const ShardPlace& place : layout.places) count += place.node == NodeId{node} ? 1U : 0U;
    }
    return count;
  }
  void stop(std::uint64_t node) {
    cluster_.node(node).faults.is_down = true;
    heal_after(0s);
  }
  void heal_after(Duration time) {
    cluster_.advance(time);
    for (int round = 0; round < 5; ++round) ASSERT_TRUE(run(repairer_.repair_once()));
  }
  std::optional<OutageState> state_of(std::uint64_t node) {
    const auto outages = run(fetch_repair_settings(&meta(), soon())).value().outages.nodes;
    if (!outages.contains(NodeId{node})) return std::nullopt;
    return outages.at(NodeId{node}).state;
  }
  void expect_readable() {
    cluster_.advance(10s);
    for (std::size_t i = 0; i < kChunks; ++i) {
      const auto layout = run(meta().get_layout(written_[i].object_id, ChunkIndex{0}, soon()));
      const auto read = run(chunks_.read(layout.value(), 0, kChunkBytes, soon()));
      ASSERT_TRUE(read) << read.error().to_string();
      EXPECT_TRUE(chunk::testing::joined(*read) == chunk::testing::bytes_of(kChunkBytes, i));
    }
  }

  std::vector<ChunkLayout> written_;
};

TEST_F(OutageTest, a_node_is_rebuilt_after_an_hour_and_then_another_one_may_fail) {
  const std::size_t held = shards_on(2);
  ASSERT_GT(held, 0U);
  stop(2);
  heal_after(59min);
  EXPECT_EQ(state_of(2), OutageState::waiting);
  EXPECT_EQ(shards_on(2), held);
  heal_after(1min);
  EXPECT_EQ(state_of(2), OutageState::rebuilt);
  EXPECT_EQ(shards_on(2), 0U);
  EXPECT_EQ(nodes_.orders.size(), held);
  stop(4);
  expect_readable();
  heal_after(1h);
  EXPECT_EQ(state_of(4), OutageState::rebuilt);
  cluster_.node(1).faults.is_down = true;
  expect_readable();
}

TEST_F(OutageTest, a_new_leader_continues_the_scan_and_misses_no_chunk) {
  HealOptions options;
  options.page_items = 1;
  options.list_max = 1;
  cluster_.node(2).faults.is_down = true;
  const auto rounds = [&](int count, Duration pause) {
    Healer leader{cluster_.env(), options, meta(), nodes_, [] { return true; }, {}};
    for (int i = 0; i < count; ++i) {
      EXPECT_TRUE(run(leader.heal_once()));
      cluster_.advance(pause);
    }
    return leader.progress().chunks_done;
  };
  const auto position = [this] {
    const auto text = run(meta().get_setting("pass/evacuate/default/0000000000000002", soon()));
    return PassRecord::decode(text.value().value_or("")).value_or(PassRecord{});
  };
  EXPECT_EQ(rounds(4, 1h), 3U);  // the first round of a leader only observes
  const PassRecord first = position();
  ASSERT_FALSE(first.cursor.empty());
  EXPECT_EQ(rounds(3, 11s), 5U);
  EXPECT_GT(position().cursor, first.cursor);
  EXPECT_EQ(position().counts[3], first.counts[3] + 1);  // repaired chunks
  rounds(20, 11s);
  EXPECT_EQ(shards_on(2), 0U);
  EXPECT_EQ(position().cursor, "");
}

TEST_F(OutageTest, a_return_restarts_the_delay_and_a_new_leader_does_not) {
  stop(2);
  heal_after(50min);
  cluster_.heal();
  heal_after(1s);
  EXPECT_EQ(state_of(2), std::nullopt);
  stop(2);
  heal_after(50min);
  EXPECT_EQ(state_of(2), OutageState::waiting);
  Healer next_leader{cluster_.env(), HealOptions{}, meta(), nodes_, {}, {}};
  EXPECT_EQ(run(next_leader.heal_once()).value(), 0U);
  cluster_.advance(10min);
  EXPECT_GT(run(next_leader.heal_once()).value(), 0U);
  EXPECT_EQ(shards_on(2), 0U);
}

TEST_F(OutageTest, maintenance_mode_and_the_setting_suspend_the_rebuild) {
  const std::string id = meta::settings::id_of(NodeId{2});
  const std::vector<ChunkLayout> before = layouts();
  ASSERT_TRUE(run(meta::settings::kMaintenance.put(meta(), 1, soon(), id)));
  stop(2);
  heal_after(2h);
  EXPECT_EQ(state_of(2), OutageState::maintenance);
  ASSERT_TRUE(run(meta::settings::kMaintenance.clear(meta(), soon(), id)));
  ASSERT_TRUE(run(meta::settings::kRebuildAfter.put(meta(), 0, soon())));
  heal_after(1s);
  EXPECT_EQ(state_of(2), OutageState::disabled);
  EXPECT_EQ(layouts(), before);
  ASSERT_TRUE(run(meta::settings::kRebuildAfter.put(meta(), 7000, soon())));
  heal_after(1s);
  EXPECT_EQ(shards_on(2), 0U);
}

TEST_F(OutageTest, a_longer_delay_does_not_undo_a_finished_rebuild) {
  stop(2);
  heal_after(1h);
  ASSERT_TRUE(run(meta::settings::kRebuildAfter.put(meta(), 86400, soon())));
  heal_after(1s);
  EXPECT_EQ(state_of(2), OutageState::rebuilt);
}

TEST_F(OutageTest, every_readable_chunk_is_rebuilt_however_many_nodes_are_down) {
  stop(2);
  stop(3);
  heal_after(2h);
  heal_after(1s);
  EXPECT_EQ(state_of(2), OutageState::incomplete);
  for (const ChunkLayout& layout : layouts()) {
    const auto lost = std::ranges::count_if(layout.places, [](const ShardPlace& place) {
      return place.node == NodeId{2} || place.node == NodeId{3};
    });
    EXPECT_NE(lost, 1);
  }
  cluster_.node(3).faults.is_down = false;
  heal_after(10s);
  EXPECT_EQ(state_of(2), OutageState::rebuilt);
}

TEST_F(OutageTest, a_returned_node_is_refilled_again_after_its_sweep) {
  stop(2);
  heal_after(1h);
  cluster_.heal();
  heal_after(10s);
  ASSERT_TRUE(run(meta().set_job_state(JobId{1}, JobState::cancelled, soon())));
  heal_after(10s);
  EXPECT_EQ(run(meta().jobs(soon())).value().size(), 1U);
  nodes_.capacity_of[NodeId{2}].swept_bytes = 1000;
  heal_after(10s);
  EXPECT_EQ(run(meta().jobs(soon())).value().size(), 2U);
}

TEST_F(OutageTest, shards_that_would_take_the_reserve_wait_for_space) {
  const std::size_t held = shards_on(2);
  for (std::uint64_t id = 1; id <= 5; ++id) nodes_.capacity_of[NodeId{id}] = {};
  nodes_.capacity_of[NodeId{5}].rooms[ShortDriveId{5}] = kChunkBytes * 3 / 4;  // one shard
  stop(2);
  heal_after(2h);
  EXPECT_EQ(shards_on(2), held - 1);
  nodes_.capacity_of[NodeId{5}].rooms.clear();
  heal_after(1min);
  EXPECT_EQ(state_of(2), OutageState::no_space);
  for (auto& [node, capacity] : nodes_.capacity_of)
    capacity.rooms[ShortDriveId{node.value()}] = 1U << 20;
  heal_after(1min);
  EXPECT_EQ(state_of(2), OutageState::rebuilt);
}

TEST_F(OutageTest, a_failed_rebuild_keeps_the_old_shards_valid) {
  const std::vector<ChunkLayout> before = layouts();
  stop(2);
  for (std::uint64_t id = 1; id <= 5; ++id) cluster_.node(id).faults.is_full = true;
  heal_after(2h);
  EXPECT_EQ(state_of(2), OutageState::incomplete);
  EXPECT_EQ(layouts(), before);
  EXPECT_EQ(run(meta().cluster_state(soon()))->repair_pending, 0U);
  cluster_.heal();
  stop(3);
  expect_readable();
}

TEST_F(OutageTest, a_node_that_returns_loses_only_the_replaced_shards) {
  stop(2);
  heal_after(1h);
  cluster_.heal();
  heal_after(10s);
  EXPECT_EQ(run(meta().jobs(soon())).value().size(), 1U);  // the rebalance that refills it
  run(meta_.advance(3));
  ASSERT_TRUE(run(repairer_.collect_once()));
  EXPECT_EQ(cluster_.shard_count(NodeId{2}), 0U);
  stop(1);
  expect_readable();
}

class WideOutageTest : public OutageTest {
 protected:
  WideOutageTest() : OutageTest{6, {2, 2}} {}
};

TEST_F(WideOutageTest, chunks_on_both_failed_nodes_come_first) {
  stop(2);
  stop(3);
  heal_after(1h);
  heal_after(1s);
  EXPECT_EQ(shards_on(2) + shards_on(3), 0U);
  ASSERT_FALSE(nodes_.orders.empty());
  EXPECT_EQ(nodes_.orders.front().relocations.size(), 2U);
  EXPECT_TRUE(std::ranges::is_sorted(nodes_.orders, std::greater{}, [](const RepairOrder& order) {
    return order.relocations.size();
  }));
  cluster_.node(1).faults.is_down = cluster_.node(4).faults.is_down = true;
  expect_readable();
}

TEST_F(WideOutageTest, chunks_regain_a_spare_shard_if_too_few_nodes_are_up_for_all_shards) {
  for (const std::uint64_t node : {1U, 2U, 3U}) stop(node);
  const auto lacks_spare = [](const ChunkLayout& layout) {
    const auto is_up = [](const ShardPlace& place) { return place.node > NodeId{3}; };
    return std::ranges::count_if(layout.places, is_up) == 2;
  };
  ASSERT_GT(std::ranges::count_if(layouts(), lacks_spare), 0);
  heal_after(1h);
  heal_after(1s);
  EXPECT_EQ(std::ranges::count_if(layouts(), lacks_spare), 0);
}

class SmallOutageTest : public OutageTest {
 protected:
  SmallOutageTest() : OutageTest{3} {}
};

TEST_F(SmallOutageTest, a_cluster_without_a_spare_node_waits) {
  stop(2);
  heal_after(2h);
  EXPECT_EQ(state_of(2), OutageState::too_few_nodes);
  EXPECT_TRUE(nodes_.orders.empty());
}

TEST_F(SmallOutageTest, a_replaced_drive_starts_a_rebalance_on_a_ring_by_drive) {
  RingRecord ring = run(meta().cluster_state(soon())).value().ring;
  ring.algorithm_version = ring::kByDriveVersion;
  for (RingSlot& slot : ring.slots) slot.drives = 2;
  ASSERT_TRUE(run(meta().new_ring(ring.epoch, ring, soon())));
  nodes_.capacity_of[NodeId{2}].drives = 1;
  heal_after(10s);
  EXPECT_TRUE(run(meta().jobs(soon())).value().empty());
  nodes_.capacity_of[NodeId{2}].drives = 2;
  heal_after(10s);
  EXPECT_EQ(run(meta().jobs(soon())).value().size(), 1U);
}

TEST(RepairPlanner, a_relocated_shard_stays_in_a_zone_of_its_own) {
  RingRecord record;
  record.epoch = RingEpoch{1};
  RepairPlanner planner;
  for (std::uint64_t id = 1; id <= 9; ++id) {
    record = with_node(record, NodeId{id}, 100, std::to_string(id % 3)).value();
    if (id != 4) planner.up.insert(NodeId{id});
  }
  planner.out = {NodeId{4}};
  ASSERT_TRUE(planner.set_ring(record));
  const ring::Ring ring = ring::Ring::make(record).value();
  std::size_t relocated = 0;
  for (int i = 0; i < 100; ++i) {
    meta::RepairItem item;
    item.layout.placement_hash = ring::placement_hash("b", std::to_string(i), ChunkIndex{0});
    for (const NodeId node : ring.candidates(item.layout.placement_hash, 3))
      item.layout.places.push_back({.node = node, .write_id = WriteId{1}});
    const RepairOrder order = planner.order_for(item);
    EXPECT_EQ(decode_repair_order(as_bytes(encode(order))).value(), order);
    for (const Relocation& relocation : order.relocations) {
      EXPECT_EQ(relocation.to.value() % 3, 1U);
      ++relocated;
    }
  }
  EXPECT_GT(relocated, 10U);
}

}  // namespace
}  // namespace predastore::repair
