// What a change costs, and how it is made, on metadata whose shards nobody has written.
#include "repair/shape/shape_looks.h"

#include "meta/testing/meta_fixture.h"
#include "repair/jobs/ring_change.h"
#include "repair/shape/shape_steps.h"

namespace predastore::repair {
namespace {

class ShapeLooksTest : public meta::MetaTest {
 protected:
  void put_node(std::uint64_t id) {
    NodeRecord node;
    node.node = NodeId{id};
    node.name = "n" + std::to_string(id);
    node.cluster_address = "127.0.0.1:1";
    EXPECT_TRUE(run(service().put_node(node, soon())));
  }
  meta::Topology topology() { return run(service().topology(soon())).value(); }
  DataLeft loss(std::uint64_t gone, std::set<NodeId> away) {
    return run(count_loss(host_.loop.clock(), service(), NodeId{gone}, std::move(away))).value();
  }
  Result<JobId> make(meta::ShapeChange change) {
    return run(make_change(host_.loop.clock(), service(), std::move(change)));
  }
};

// Each chunk is on nodes 1, 2 and 3 under RS(2,1).
TEST_F(ShapeLooksTest, a_node_may_go_unless_another_one_with_the_same_chunks_is_away) {
  put_node(4);
  ASSERT_TRUE(put("k", 2500));  // three chunks
  EXPECT_EQ(loss(3, {}).chunks_short, 0U);
  EXPECT_EQ(loss(3, {NodeId{4}}).chunks_short, 0U);
  EXPECT_EQ(loss(3, {NodeId{2}}).chunks_short, 3U);
  EXPECT_EQ(loss(4, {NodeId{2}}).chunks_short, 0U);
  ASSERT_TRUE(erase("k"));
  EXPECT_EQ(loss(3, {NodeId{2}}).chunks_short, 0U);
}

TEST_F(ShapeLooksTest, a_damaged_shard_counts_as_one_that_is_not_there) {
  const ObjectRecord stored = put("k", 2500).value();
  std::vector<ShardKey> damaged{{stored.parts.front().object_id, ChunkIndex{1}, ShardRole{0}}};
  ASSERT_TRUE(run(service().report_damage(damaged, soon())));
  EXPECT_EQ(loss(3, {}).chunks_short, 1U);
  EXPECT_EQ(loss(1, {}).chunks_short, 0U);  // the damaged one is its own
  EXPECT_EQ(loss(3, {NodeId{2}}).chunks_short, 3U);
}

TEST_F(ShapeLooksTest, what_there_is_no_time_for_is_not_known) {
  ASSERT_TRUE(put("k", 2500));
  ShapeLookOptions options;
  options.loss_for = -1s;
  const DataLeft left =
      run(count_loss(host_.loop.clock(), service(), NodeId{3}, {NodeId{2}}, options)).value();
  EXPECT_FALSE(left.is_known);
}

TEST_F(ShapeLooksTest, a_part_of_the_chunks_tells_for_all_what_moves) {
  put_node(4);
  for (int i = 0; i < 40; ++i) ASSERT_TRUE(put("k" + std::to_string(i), 1000));
  const RingRecord ring = with_node(topology().ring, NodeId{4}, 100, "").value();
  ShapeLookOptions options;
  const auto count = [&](std::uint64_t used_bytes) {
    return run(count_moves(host_.loop.clock(), service(), ring, used_bytes, options)).value();
  };
  const ShapeMoves all = count(1 << 20);
  EXPECT_FALSE(all.is_estimate);
  EXPECT_GT(all.shards, 0U);
  EXPECT_EQ(all.bytes, all.shards * 500);
  EXPECT_EQ(count(30'000).bytes, all.bytes / 2);  // 60,000 bytes in shards, and half on the drives
  options.page_layouts = 10;
  options.counted_max = 20;
  const ShapeMoves part = count(1 << 20);
  EXPECT_TRUE(part.is_estimate);
  EXPECT_LE(part.chunks, 40U);
  // The chunks outside the sample may be much larger, so bytes follow the used space.
  EXPECT_EQ(count(600'000).bytes, count(60'000).bytes * 10);
}

TEST_F(ShapeLooksTest, a_change_stores_the_ring_and_the_node_states_and_resumes_the_rebalance) {
  put_node(4);
  const JobRecord paused = run(service().start_job(JobKind::rebalance, "", soon())).value();
  ASSERT_TRUE(run(service().set_job_state(paused.id, JobState::paused, soon())));
  ASSERT_TRUE(run(service().put_setting(meta::kStagedRing, "json", soon())));
  meta::ShapeChange change;
  change.from = topology().ring.epoch;
  change.ring = with_replaced(topology().ring, NodeId{3}, NodeId{4}).value();
  change.nodes.push_back({NodeId{3}, meta::NodeState::active, meta::NodeState::draining});
  change.staged = "json";
  const auto job = make(change);
  ASSERT_TRUE(job) << job.error().to_string();
  EXPECT_EQ(*job, paused.id);
  EXPECT_EQ(run(service().jobs(soon()))->front().state, JobState::running);
  EXPECT_TRUE(names(topology().ring, NodeId{4}));
  EXPECT_EQ(topology().draining, (std::set<NodeId>{NodeId{3}}));
  EXPECT_EQ(run(service().get_setting(meta::kStagedRing, soon())).value(), std::string{});
}

}  // namespace
}  // namespace predastore::repair
