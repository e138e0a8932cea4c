// Chunks of which more than one thing is wrong, and garbage behind a node that is away for long.
#include "meta/testing/test_objects.h"
#include "repair/testing/stored_chunks.h"

namespace predastore::repair {
namespace {

using chunk::testing::bytes_of;
using chunk::testing::joined;

// Four nodes with RS(2,2). A chunk lacks the shard of node 4, and a parity on another is damaged.
class SeveralFaults : public testing::StoredChunksTest {
 protected:
  SeveralFaults() : StoredChunksTest{4, {2, 2}, 300'000, 4} {
    cluster_.node(4).faults.is_down = true;
    layout_ = put("key", 1);
    std::uint8_t damaged = 3;
    while (layout_.places[damaged].is_missing) --damaged;
    damaged_ = {layout_.object_id, layout_.chunk_index, ShardRole{damaged}};
    cluster_.damage(layout_.places[damaged].node, damaged_);
    std::vector<ShardKey> reported{damaged_};
    EXPECT_TRUE(run(meta().report_damage(std::move(reported), soon())));
  }
  ChunkLayout now() {
    return run(meta().get_layout(layout_.object_id, layout_.chunk_index, soon())).value();
  }
  bool is_good(std::uint8_t role) {
    const ShardKey key{layout_.object_id, layout_.chunk_index, ShardRole{role}};
    return run(cluster_.node(now().places[role].node).store->verify(key, soon())).has_value();
  }
  std::uint64_t pending() { return run(meta().cluster_state(soon())).value().repair_pending; }
  std::uint64_t fetched() {
    std::uint64_t count = 0;
    for (std::uint64_t id = 1; id <= 4; ++id) count += cluster_.node(id).fetched_segment_count;
    return count;
  }
  void heal() {
    cluster_.advance(60s);
    while (run(repairer_.repair_once()).value() > 0) {
    }
  }

  ChunkLayout layout_;
  ShardKey damaged_;
};

TEST_F(SeveralFaults, health_is_said_when_all_of_them_are_gone) {
  cluster_.heal();
  heal();
  EXPECT_EQ(pending(), 0U);
  for (std::uint8_t role = 0; role < 4; ++role) EXPECT_TRUE(is_good(role)) << int{role};
  cluster_.node(now().places[0].node).faults.is_down = true;
  cluster_.node(now().places[1].node).faults.is_down = true;
  cluster_.advance(10s);
  const auto read = run(chunks_.read(now(), 0, size_bytes_, soon()));
  ASSERT_TRUE(read) << read.error().to_string();
  EXPECT_TRUE(joined(*read) == bytes_of(size_bytes_, 1));
}

TEST_F(SeveralFaults, what_is_repaired_is_not_read_again_while_another_node_is_away) {
  heal();
  EXPECT_TRUE(is_good(damaged_.role.value()));
  EXPECT_EQ(pending(), 1U);
  const std::uint64_t before = fetched();
  for (int i = 0; i < 5; ++i) heal();
  EXPECT_EQ(fetched(), before);
}

TEST_F(SeveralFaults, a_false_report_is_settled_while_another_node_is_away) {
  heal();
  std::vector<ShardKey> reported{damaged_};
  ASSERT_TRUE(run(meta().report_damage(std::move(reported), soon())));
  heal();
  const std::uint64_t before = fetched();
  heal();
  EXPECT_EQ(fetched(), before);
}

TEST_F(SeveralFaults, damage_on_a_node_that_is_away_waits_for_it_and_is_not_forgotten) {
  const NodeId node = layout_.places[damaged_.role.value()].node;
  cluster_.node(4).faults.is_down = false;
  cluster_.node(node).faults.is_down = true;
  heal();
  EXPECT_EQ(pending(), 1U);  // though nothing is missing
  const std::uint64_t before = fetched();
  heal();
  EXPECT_EQ(fetched(), before);
  cluster_.heal();
  heal();
  EXPECT_EQ(pending(), 0U);
  EXPECT_TRUE(is_good(damaged_.role.value()));
}

class LongGarbage : public testing::StoredChunksTest {
 protected:
  LongGarbage() : StoredChunksTest{3, {2, 1}, 9000} {}
  void erase(const std::string& key) {
    std::vector<std::string> keys{key};
    ASSERT_TRUE(run(meta().delete_objects("b", std::move(keys), {}, soon())));
  }
  void collect(int rounds) {
    for (int i = 0; i < rounds; ++i) {
      ASSERT_TRUE(run(repairer_.collect_once()));
      cluster_.advance(10s);
    }
  }
};

// More chunks than an answer of the queue holds wait for node 3.
TEST_F(LongGarbage, behind_a_node_that_is_away_is_removed_from_the_others) {
  cluster_.node(3).faults.is_down = true;
  meta::TestObjects names{1};  // of which there are no shards
  for (int i = 0; i < 6; ++i) {
    const std::string key = "many" + std::to_string(i);
    const auto context = run(meta().write_context("b", soon())).value();
    ASSERT_TRUE(run(meta().put_object(names.put("b", key, 1000, context), soon())));
    erase(key);
  }
  put("last", 1);
  erase("last");
  run(meta_.advance(3));
  collect(3);
  EXPECT_EQ(cluster_.shard_count(NodeId{1}), 1U);  // the absence is short so far
  collect(10);
  EXPECT_EQ(cluster_.shard_count(NodeId{1}), 0U);
  EXPECT_EQ(cluster_.shard_count(NodeId{2}), 0U);
  const std::uint64_t waiting = run(meta().cluster_state(soon()))->garbage_pending;
  EXPECT_GT(waiting, 0U);
  EXPECT_LT(waiting, 4U);  // the youngest; the sweep of node 3 finds the rest
  const auto requests = run(meta().list_settings("upkeep/sweep/", {}, 10, soon())).value().settings;
  EXPECT_EQ(requests, (decltype(requests){{"upkeep/sweep/0000000000000003", "1"}}));
  cluster_.heal();
  collect(2);
  EXPECT_EQ(run(meta().cluster_state(soon()))->garbage_pending, 0U);
}

}  // namespace
}  // namespace predastore::repair
