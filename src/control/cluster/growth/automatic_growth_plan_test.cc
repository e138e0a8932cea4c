#include "cluster/growth/automatic_growth_plan.h"

#include <gtest/gtest.h>

#include <utility>
#include <vector>

#include "model/rs_scheme.h"

namespace predastore::cluster {
namespace {

meta::Topology cluster_of(std::uint64_t node_count, std::uint64_t holders) {
  meta::Topology topology;
  for (std::uint64_t id = 1; id <= node_count; ++id) {
    NodeRecord node;
    node.node = NodeId{id};
    topology.nodes.push_back(std::move(node));
    if (id > holders) continue;
    RingSlot slot;
    slot.slot = SlotId{static_cast<std::uint32_t>(id)};
    slot.node = NodeId{id};
    topology.ring.slots.push_back(std::move(slot));
  }
  return topology;
}

TEST(AutomaticGrowth, nodes_wait_for_a_place_until_the_ring_has_three) {
  EXPECT_TRUE(waiting_nodes(cluster_of(1, 1)).empty());
  EXPECT_EQ(waiting_nodes(cluster_of(3, 1)), (std::vector<NodeId>{NodeId{2}, NodeId{3}}));
  EXPECT_TRUE(waiting_nodes(cluster_of(5, 3)).empty());
  meta::Topology topology = cluster_of(4, 1);
  topology.nodes[1].is_departed = true;
  topology.draining.insert(NodeId{3});
  EXPECT_EQ(waiting_nodes(topology), std::vector<NodeId>{NodeId{4}});
}

TEST(AutomaticGrowth, nodes_enter_the_ring_in_the_order_of_their_joins) {
  const NodeId first{9};
  const NodeId second{5};
  const NodeId third{2};
  std::vector<RingCandidate> all{
      {third, "a", 3000, true}, {second, "b", 2000, true}, {first, "c", 1000, true}};
  EXPECT_EQ(admitted_nodes(all, 2, 4000), (std::vector{first, second}));
  // A node that is still starting keeps its place, but not forever.
  all.back().is_ready = false;
  EXPECT_EQ(admitted_nodes(all, 2, 4000), std::vector{second});
  EXPECT_EQ(admitted_nodes(all, 2, 1000 + kPlaceKeptMs), (std::vector{second, third}));
  // An unused token keeps no place.
  all.back().joined_ms.reset();
  EXPECT_EQ(admitted_nodes(all, 2, 4000), (std::vector{second, third}));
  // Without tokens, the names decide.
  all = {{third, "n10", {}, true}, {second, "n9", {}, true}, {first, "n8", {}, true}};
  EXPECT_EQ(admitted_nodes(all, 2, 4000), (std::vector{first, second}));
}

TEST(AutomaticGrowth, drives_take_the_place_of_nodes_where_one_node_is_alone) {
  const RingRecord alone = cluster_of(1, 1).ring;
  EXPECT_EQ(place_count(alone), 1U);
  EXPECT_FALSE(with_drives(alone, {{NodeId{1}, 1}}));
  EXPECT_FALSE(with_drives(alone, {}));
  const auto three = with_drives(alone, {{NodeId{1}, 3}});
  ASSERT_TRUE(three);
  EXPECT_EQ(place_count(*three), 3U);
  EXPECT_FALSE(with_drives(*three, {{NodeId{1}, 3}}));
  EXPECT_EQ(place_count(with_drives(*three, {{NodeId{1}, 2}}).value()), 2U);
  // Any of these two may fail, and that is worth more than a wider scheme.
  EXPECT_FALSE(with_drives(cluster_of(2, 2).ring, {{NodeId{1}, 3}, {NodeId{2}, 2}}));
}

NodeStatus node_with(const std::vector<std::uint64_t>& capacities, std::uint64_t live,
                     std::uint64_t unit_bytes = 1U << 30) {
  NodeStatus status;
  for (const std::uint64_t capacity : capacities) {
    shard::DriveInfo& drive = status.drives.emplace_back();
    drive.status.capacity_bytes = capacity * unit_bytes;
    drive.status.used_bytes = drive.status.live_bytes = std::exchange(live, 0) * unit_bytes;
  }
  return status;
}

TEST(AutomaticGrowth, a_wider_scheme_waits_for_room) {
  const RingRecord alone = cluster_of(1, 1).ring;
  const RingRecord two = with_drives(alone, {{NodeId{1}, 2}}).value();
  const auto fits = [&](const RingRecord& ring, const NodeStatus& status, RsConfig now) {
    return has_room_to_grow(ring, {{NodeId{1}, status}}, {1, 0}, now, 0.8);
  };
  EXPECT_TRUE(fits(two, node_with({100, 100}, 0), {1, 1}));
  EXPECT_TRUE(fits(two, node_with({100, 100}, 80), {1, 1}));
  EXPECT_FALSE(fits(two, node_with({100, 100}, 81), {1, 1}));
  // A drive keeps 64 MiB free.
  EXPECT_TRUE(fits(two, node_with({1000, 100}, 36, 1U << 20), {1, 1}));
  EXPECT_FALSE(fits(two, node_with({1000, 100}, 37, 1U << 20), {1, 1}));
  // Each of the two takes all of it, so the smaller one counts.
  EXPECT_FALSE(fits(two, node_with({1000, 50}, 81), {1, 1}));
  const RingRecord three = with_drives(alone, {{NodeId{1}, 3}}).value();
  EXPECT_TRUE(fits(three, node_with({100, 100, 100}, 160), {2, 1}));
  EXPECT_FALSE(fits(three, node_with({100, 100, 100}, 161), {2, 1}));
  // On one file system they share what is free.
  NodeStatus shared = node_with({100, 100}, 40);
  for (shard::DriveInfo& drive : shared.drives) drive.status.file_system = 7;
  EXPECT_TRUE(fits(two, shared, {1, 1}));
  shared.drives[0].status.live_bytes = shared.drives[0].status.used_bytes = 60ULL << 30;
  shared.drives[1].status.capacity_bytes = 40ULL << 30;
  EXPECT_FALSE(fits(two, shared, {1, 1}));
}

TEST(AutomaticGrowth, a_small_drive_does_not_reduce_the_capacity) {
  const RingRecord ring = with_drives(cluster_of(1, 1).ring, {{NodeId{1}, 3}}).value();
  const auto mirrors = [&ring](const std::vector<std::uint64_t>& sizes) {
    return is_mirroring_larger(ring, {{NodeId{1}, node_with(sizes, 0)}});
  };
  EXPECT_EQ(mirrors({1000, 1000, 200}), true);
  EXPECT_EQ(mirrors({490, 1000, 1000}), true);
  EXPECT_EQ(mirrors({510, 1000, 1000}), false);
  EXPECT_EQ(mirrors({1000, 1000, 1000}), false);
  EXPECT_EQ(mirrors({1000, 1000, 9000}), false);
  EXPECT_EQ(mirrors({1000, 1000, 200, 1000}), false);
  EXPECT_EQ(mirrors({1000, 1000, 0}), std::nullopt);
  EXPECT_EQ(is_mirroring_larger(ring, {}), std::nullopt);
}

TEST(AutomaticGrowth, three_nodes_need_no_drives) {
  RingRecord ring = cluster_of(3, 3).ring;
  ring.algorithm_version = 2;
  ring.slots[0].drives = 3;
  EXPECT_EQ(place_count(ring), 5U);
  EXPECT_EQ(by_node(ring), cluster_of(3, 3).ring);
}

TEST(AutomaticGrowth, only_what_a_smaller_cluster_had_is_outgrown) {
  EXPECT_TRUE(is_outgrown({1, 0}, {1, 1}));
  EXPECT_TRUE(is_outgrown({1, 0}, {2, 1}));
  EXPECT_TRUE(is_outgrown({1, 1}, {2, 1}));
  EXPECT_FALSE(is_outgrown({2, 1}, {2, 1}));
  EXPECT_FALSE(is_outgrown({1, 2}, {2, 1}));
  EXPECT_FALSE(is_outgrown({3, 2}, {2, 1}));
  EXPECT_FALSE(is_outgrown({2, 1}, {1, 1}));  // a cluster that has shrunk lowers nothing
}

TEST(AutomaticGrowth, chunks_of_a_scheme_that_a_bucket_has_are_no_leftovers) {
  meta::Topology topology = cluster_of(3, 3);
  topology.schemes = {{1, 0}, {2, 1}};
  BucketRecord bucket;
  bucket.rs = {2, 1};
  std::vector<BucketRecord> buckets{bucket};
  EXPECT_TRUE(has_outgrown_chunks(topology, buckets, {2, 1}));
  topology.classes = {{"ONEZONE_IA", RsConfig{1, 0}}};
  EXPECT_FALSE(has_outgrown_chunks(topology, buckets, {2, 1}));
  topology.classes.clear();
  bucket.rs = {1, 0};  // somebody chose it
  buckets.push_back(bucket);
  EXPECT_FALSE(has_outgrown_chunks(topology, buckets, {2, 1}));
}

}  // namespace
}  // namespace predastore::cluster
