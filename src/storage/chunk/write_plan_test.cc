#include "chunk/write_plan.h"

#include <gmock/gmock.h>

#include "chunk/testing/test_cluster.h"

namespace predastore::chunk {
namespace {

using ::testing::ElementsAre;

class SlowNodePlan : public ::testing::Test {
 protected:
  SlowNodePlan() {
    target_.rs = {2, 1};
    target_.candidates = {NodeId{1}, NodeId{2}, NodeId{3}, NodeId{4}};
    health_.set_drives(NodeId{2}, {.is_slow = true});
  }
  std::vector<std::uint64_t> holders() {
    const WritePlan plan{health_, target_, {}};
    EXPECT_EQ(plan.skipped_count(), 0U);
    std::vector<std::uint64_t> nodes;
    for (const WritePlan::Place& place : plan.places()) nodes.push_back(place.node.value());
    return nodes;
  }

  testing::TestCluster cluster_{1};
  NodeHealth health_{cluster_.env().clock, 1s, 10s};
  ChunkTarget target_;
};

TEST_F(SlowNodePlan, a_spare_node_takes_the_shard_until_the_node_is_fast_again) {
  EXPECT_THAT(holders(), ElementsAre(1U, 4U, 3U));
  health_.set_drives(NodeId{2}, {});
  EXPECT_THAT(holders(), ElementsAre(1U, 2U, 3U));
}

TEST_F(SlowNodePlan, equally_slow_nodes_keep_their_shards) {
  for (const NodeId node : target_.candidates) health_.set_drives(node, {.is_slow = true});
  EXPECT_THAT(holders(), ElementsAre(1U, 2U, 3U));
}

TEST_F(SlowNodePlan, redundancy_takes_precedence) {
  target_.zones = {1, 2, 3, 1};
  EXPECT_THAT(holders(), ElementsAre(1U, 2U, 3U));
  target_.zones.clear();
  health_.failed(NodeId{4}, NodeUse::write);
  EXPECT_THAT(holders(), ElementsAre(1U, 2U, 3U));
  target_.candidates.back() = NodeId{1};  // its second drive
  EXPECT_THAT(holders(), ElementsAre(1U, 2U, 3U));
}

TEST_F(SlowNodePlan, free_space_takes_precedence) {
  health_.set_drives(NodeId{4}, {.space = ring::Space::low});
  EXPECT_THAT(holders(), ElementsAre(1U, 2U, 3U));
}

TEST_F(SlowNodePlan, a_job_follows_the_ring) {
  target_.needs_all_shards = true;
  EXPECT_THAT(holders(), ElementsAre(1U, 2U, 3U));
}

using FullZonePlan = SlowNodePlan;

TEST_F(FullZonePlan, only_an_outage_or_lenient_zones_overfill_another_zone) {
  target_.zones = {1, 2, 3, 1};
  health_.set_drives(NodeId{2}, {.space = ring::Space::none});
  EXPECT_THAT(holders(), ElementsAre(1U, 4U, 3U));
  target_.has_strict_zones = true;
  EXPECT_THAT(holders(), ElementsAre(1U, 2U, 3U));
  const Error full = make_error(ErrorCode::NoSpace);
  EXPECT_FALSE(WritePlan(health_, target_, {}).substitute(1, full));
  EXPECT_TRUE(WritePlan(health_, target_, {{NodeId{2}, full}}).obstacle());
  health_.failed(NodeId{2}, NodeUse::write);
  EXPECT_THAT(holders(), ElementsAre(1U, 4U, 3U));
}

}  // namespace
}  // namespace predastore::chunk
