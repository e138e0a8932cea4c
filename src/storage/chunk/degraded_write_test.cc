// Writes while a node is down or full.
#include <gtest/gtest.h>

#include "chunk/testing/test_cluster.h"
#include "telemetry/node_names.h"

namespace predastore::chunk {
namespace {

class DegradedWrite : public ::testing::Test {
 protected:
  void make(std::uint32_t node_count, RsConfig rs, DegradedWrites policy) {
    cluster_ = std::make_unique<testing::TestCluster>(node_count);
    ChunkOptions options;
    options.write_window_stripes = 2;
    service_ = std::make_unique<ChunkService>(cluster_->env(), *cluster_, options);
    target_ = testing::target_of(*cluster_, rs, 1);
    target_.degraded_writes = policy;
  }
  void TearDown() override { cluster_->run(service_->stop()); }

  testing::NodeFaults& faults(std::size_t candidate) {
    return cluster_->node(target_.candidates[candidate]).faults;
  }
  Result<ChunkLayout> write() {
    target_.chunk_index = next(target_.chunk_index);
    return cluster_->run(testing::write_chunk(*service_, target_, bytes_));
  }
  // The chunk has this scheme, and any one of its nodes may fail.
  void expect_complete(const Result<ChunkLayout>& layout, RsConfig rs) {
    ASSERT_TRUE(layout) << layout.error().to_string();
    EXPECT_EQ(layout->rs, rs);
    for (const ShardPlace& place : layout->places) {
      ASSERT_FALSE(place.is_missing);
      ChunkService reader{cluster_->env(), *cluster_, ChunkOptions{}};
      cluster_->node(place.node).faults.is_down = true;
      const auto read = cluster_->run(reader.read(*layout, 0, bytes_.size(), cluster_->in(1min)));
      cluster_->run(reader.stop());
      cluster_->node(place.node).faults.is_down = false;
      EXPECT_TRUE(read && testing::joined(*read) == bytes_);
    }
  }
  std::size_t stored_shards() {
    cluster_->run(service_->stop());
    std::size_t count = 0;
    for (const NodeId node : target_.candidates) count += cluster_->shard_count(node);
    return count;
  }

  std::unique_ptr<testing::TestCluster> cluster_;
  std::unique_ptr<ChunkService> service_;
  ChunkTarget target_;
  const std::string bytes_ = testing::bytes_of(1'500'001, 1);
};

TEST_F(DegradedWrite, the_scheme_is_narrowed_whether_or_not_the_outage_is_known) {
  make(4, {3, 1}, DegradedWrites::protect);
  faults(1).is_down = true;
  expect_complete(write(), {2, 1});
  expect_complete(write(), {2, 1});
  EXPECT_EQ(stored_shards(), 6U);
  cluster_->heal();
  cluster_->advance(5s);
  expect_complete(write(), {3, 1});
}

TEST_F(DegradedWrite, a_node_that_dies_during_the_write_costs_no_spare_shard) {
  make(3, {2, 1}, DegradedWrites::protect);
  faults(0).dies_after = 3;
  expect_complete(write(), {1, 1});
  EXPECT_EQ(stored_shards(), 2U);
}

TEST_F(DegradedWrite, a_node_that_has_just_returned_stands_in_for_one_that_stops) {
  make(3, {2, 1}, DegradedWrites::protect);
  service_->health().failed(target_.candidates[0], NodeUse::write);
  faults(1).is_down = true;
  expect_complete(write(), {1, 1});
  EXPECT_EQ(stored_shards(), 2U);
}

TEST_F(DegradedWrite, a_read_names_the_nodes_that_it_lacks) {
  make(3, {2, 1}, DegradedWrites::protect);
  const ChunkLayout layout = write().value();
  faults(0).is_down = faults(2).is_down = true;
  const auto read = cluster_->run(service_->read(layout, 0, bytes_.size(), cluster_->in(1min)));
  for (std::size_t role = 0; role < 3; ++role) {
    const std::string name = "node " + telemetry::node_name(layout.places[role].node);
    EXPECT_EQ(read.error().detail.find(name) != std::string::npos, faults(role).is_down);
  }
}

TEST_F(DegradedWrite, a_full_node_counts_as_down_only_while_it_has_a_failed_drive) {
  make(3, {2, 1}, DegradedWrites::protect);
  faults(1).is_full = true;
  EXPECT_EQ(write().error().code, ErrorCode::NoSpace);
  cluster_->advance(5s);
  service_->health().set_drives(target_.candidates[1], {.working = 1});
  expect_complete(write(), {1, 1});  // the node has not reported that it is full
  expect_complete(write(), {1, 1});
  faults(2).is_full = true;
  EXPECT_EQ(write().error().code, ErrorCode::NoSpace);
}

TEST_F(DegradedWrite, a_full_node_counts_as_down_only_by_its_report) {
  make(3, {2, 1}, DegradedWrites::protect);
  faults(1).is_full = true;
  PoolHealth& health = service_->pool_health();
  health.expect_reports();
  const Instant started_at = cluster_->clock().now();
  EXPECT_FALSE(health.lacked_report_of_full_node({}, started_at));
  EXPECT_EQ(write().error().code, ErrorCode::NoSpace);
  cluster_->advance(1ms);
  health.set_drives(target_.candidates[1], {{Pool{}, {.space = ring::Space::none}}});
  EXPECT_TRUE(health.lacked_report_of_full_node({}, started_at));
  EXPECT_FALSE(health.lacked_report_of_full_node({}, cluster_->clock().now()));
}

TEST_F(DegradedWrite, a_restart_beside_a_node_that_a_rebuild_has_filled_invites_a_retry) {
  make(3, {2, 1}, DegradedWrites::protect);
  faults(1).is_full = true;
  faults(2).is_down = true;
  for (const ring::Space space : {ring::Space::low, ring::Space::none}) {
    service_->health().set_drives(target_.candidates[1], {.space = space, .working = 1});
    for (int i = 0; i < 3; ++i) EXPECT_EQ(write().error().code, ErrorCode::Unavailable) << i;
  }
}

TEST_F(DegradedWrite, a_substitute_is_preferred_to_a_narrower_scheme) {
  make(4, {2, 1}, DegradedWrites::protect);
  faults(2).dies_after = 3;
  expect_complete(write(), {2, 1});
}

TEST_F(DegradedWrite, two_parity_shards_are_narrowed_only_without_a_spare_one) {
  make(5, {3, 2}, DegradedWrites::protect);
  faults(0).is_down = true;
  EXPECT_EQ(write().value().rs, (RsConfig{3, 2}));
  faults(4).is_down = true;
  expect_complete(write(), {2, 1});
}

TEST_F(DegradedWrite, two_mirrored_nodes_keep_writing_unless_that_is_rejected) {
  make(2, {1, 1}, DegradedWrites::protect);
  faults(1).is_down = true;
  EXPECT_TRUE(write().value().places[1].is_missing);
  EXPECT_TRUE(write().value().places[1].is_missing);
  target_.degraded_writes = DegradedWrites::reject;
  EXPECT_EQ(write().error().code, ErrorCode::Unavailable);
}

TEST_F(DegradedWrite, a_full_node_is_not_an_outage) {
  make(5, {3, 2}, DegradedWrites::protect);
  faults(3).is_full = true;
  for (const auto policy : {DegradedWrites::protect, DegradedWrites::allow}) {
    target_.degraded_writes = policy;
    for (int i = 0; i < 2; ++i) EXPECT_EQ(write().error().code, ErrorCode::NoSpace);
  }
  EXPECT_EQ(stored_shards(), 0U);
}

TEST_F(DegradedWrite, a_full_node_whose_substitute_is_down_counts_as_the_outage) {
  make(4, {2, 1}, DegradedWrites::protect);
  faults(0).is_full = true;
  faults(3).is_down = true;
  expect_complete(write(), {1, 1});
}

TEST_F(DegradedWrite, a_job_writes_all_shards_within_the_zones_or_names_the_node) {
  make(5, {2, 1}, DegradedWrites::allow);
  target_.needs_all_shards = true;
  target_.zones = {1, 2, 3, 1, 2};
  faults(1).is_down = true;
  EXPECT_EQ(write().value().places[1].node, target_.candidates[4]);
  faults(2).is_down = true;
  for (int i = 0; i < 2; ++i) {
    const Error error = write().error();
    EXPECT_EQ(error.code, ErrorCode::Unavailable);
    EXPECT_TRUE(error.detail.starts_with("node ")) << error.detail;
  }
  EXPECT_EQ(stored_shards(), 3U);
}

TEST_F(DegradedWrite, a_job_does_not_crowd_the_drives_of_the_remaining_nodes) {
  make(2, {1, 1}, DegradedWrites::allow);
  cluster_->set_drives(2);
  target_.candidates = cluster_->candidates(target_.placement_hash);
  target_.needs_all_shards = true;
  faults(1).is_down = true;
  for (int i = 0; i < 2; ++i) EXPECT_EQ(write().error().code, ErrorCode::Unavailable);
}

}  // namespace
}  // namespace predastore::chunk
