#include "ring/fit.h"

#include <gtest/gtest.h>

#include "ring/testing/sized_ring.h"

namespace predastore::ring {
namespace {

using testing::repeated;
using testing::SizedRing;

SizedRing nodes_of_size(const std::vector<double>& terabytes, const std::string& zones = "",
                        RsConfig rs = {2, 1}) {
  return SizedRing{rs}.with(terabytes, zones);
}

SizedRing with_drive_sizes(const std::vector<std::vector<double>>& nodes) {
  SizedRing ring = nodes_of_size(repeated({1}, nodes.size()));
  ring.record.algorithm_version = kByDriveVersion;
  for (RingSlot& slot : ring.record.slots) {
    auto& drives = ring.sizes[slot.node] = {};
    for (const double size : nodes[slot.slot.value()]) drives.push_back(SizedRing::drive(size));
    slot.drives = static_cast<std::uint32_t>(drives.size());
  }
  return ring;
}

double terabytes(std::uint64_t bytes) { return static_cast<double>(bytes) / 1e12; }

SizedRing expect_good_fit(const SizedRing& before, const SizedRing& changed) {
  SizedRing fitted = changed.fitted_after(before);
  EXPECT_GE(fitted.fill(), 0.96);
  EXPECT_GE(fitted.even_fill(), 0.93);
  EXPECT_LE(fitted.moves_since(before), 1.5);
  EXPECT_TRUE(fitted.fitted().record == fitted.record);
  return fitted;
}

TEST(RingCapacity, small_nodes_limit_a_ring_with_equal_weights) {
  const Capacity capacity = nodes_of_size({1, 1, 1, 4, 4}).capacity();
  EXPECT_NEAR(terabytes(capacity.possible_bytes), 6, 1e-6);
  EXPECT_NEAR(terabytes(capacity.writable_bytes), 0.59 * 6, 0.12);
  EXPECT_NEAR(terabytes(capacity.writable_bytes + capacity.stranded_bytes), 11 / 1.5, 1e-6);
  EXPECT_LE(capacity.limiting_node.value(), NodeId{3});
}

TEST(RingCapacity, the_smallest_zone_or_drive_limits_what_is_possible) {
  const Capacity zoned = nodes_of_size({4, 4, 4, 4, 1}, "aabbc").capacity();
  EXPECT_NEAR(terabytes(zoned.writable_bytes), 2, 1e-6);
  EXPECT_EQ(zoned.limiting_node, NodeId{5});
  EXPECT_NEAR(terabytes(with_drive_sizes({{1, 1, 1, 4, 4}}).capacity().writable_bytes), 6, 1e-6);
}

TEST(RingCapacity, nothing_is_writable_without_enough_nodes_with_space) {
  SizedRing ring = nodes_of_size({1, 0, 1});
  EXPECT_EQ(ring.capacity().writable_bytes, 0U);
  EXPECT_EQ(ring.capacity().limiting_node, NodeId{2});
  ring.sizes.erase(NodeId{2});
  EXPECT_EQ(ring.capacity().writable_bytes, 0U);
  ring.rs = {1, 1};
  EXPECT_NEAR(terabytes(ring.capacity().writable_bytes), 1, 1e-6);
}

TEST(RingFit, shares_agree_with_lookups) {
  for (SizedRing ring : {nodes_of_size(repeated({1}, 9), "aaaabbccd", {4, 2}),
                         nodes_of_size(repeated({1}, 5)), with_drive_sizes({{1, 1}, {1, 1, 1}})}) {
    ring.record.slots[0].weight = 400;
    const Ring made = Ring::make(ring.record).value();
    std::map<NodeId, double> seen;
    for (std::uint64_t i = 0; i < 16384; ++i) {
      for (const NodeId node : made.candidates(i << 50, ring.rs.width())) seen[node] += 0x1p-14;
    }
    for (const auto& [node, share] : node_shares(ring.record, ring.rs))
      EXPECT_NEAR(share, seen[node], 0.005);
  }
}

TEST(RingFit, unequal_nodes_fill_evenly) {
  for (const SizedRing& ring : {nodes_of_size({1, 1, 1, 4, 4}), nodes_of_size({2, 2, 1, 1}),
                                nodes_of_size({1, 4, 2, 3, 1, 4}, "aabbcc"),
                                nodes_of_size({1, 1, 4, 2, 2, 2, 1, 2, 3}, "aaabbbccc", {4, 2}),
                                with_drive_sizes({{2, 2}, {4, 3}})}) {
    EXPECT_LT(ring.even_fill(), 0.8);
    expect_good_fit(ring, ring);
  }
}

TEST(RingFit, a_hundred_unequal_nodes_keep_their_weights_when_one_joins) {
  const SizedRing first = nodes_of_size(repeated({4, 8, 12, 16, 20}, 100), "", {3, 2});
  const SizedRing fitted = expect_good_fit(first, first);
  SizedRing grown = expect_good_fit(fitted, fitted.with({24}));
  grown.record.slots.pop_back();
  EXPECT_TRUE(grown.record == fitted.record);
}

TEST(RingFit, equal_nodes_keep_their_ring) {
  for (const char* zones : {"", "abc"}) {
    const SizedRing ring = nodes_of_size(repeated({1, 1.02}, 32), zones);
    EXPECT_TRUE(ring.fitted().record == ring.record);
    const SizedRing grown = ring.with({1}, zones);
    EXPECT_TRUE(grown.fitted_after(ring).record == grown.record);
  }
}

TEST(RingFit, noise_in_the_sizes_and_an_equal_replacement_change_no_weight) {
  const SizedRing before = nodes_of_size({2, 3, 4, 5, 6, 7}).fitted();
  SizedRing after = before;
  after.sizes[NodeId{2}] = {SizedRing::drive(2.95)};
  after.sizes[NodeId{9}] = after.sizes[NodeId{1}];
  after.record.slots[0].node = NodeId{9};
  EXPECT_TRUE(after.fitted_after(before).record == after.record);
}

TEST(RingFit, pinned_unknown_and_empty_slots_keep_their_weights) {
  SizedRing ring = nodes_of_size({4, 4, 4, 4, 1, 2, 3, 4});
  ring.record.slots[0].weight_source = WeightSource::pinned;
  ring.record.slots[1].weight = 50;  // from an older release
  ring.record.slots[2].weight = 0;
  ring.sizes.erase(NodeId{4});
  const SizedRing fitted = ring.fitted();
  for (std::size_t i = 0; i < 4; ++i) EXPECT_EQ(fitted.record.slots[i], ring.record.slots[i]);
  EXPECT_GT(fitted.record.slots[7].weight, 3 * fitted.record.slots[4].weight);
  EXPECT_TRUE(fitted.fitted().record == fitted.record);
}

TEST(RingFit, a_tiny_node_does_not_disturb_the_others) {
  const SizedRing fitted = nodes_of_size({1, 1, 1, 4, 4, 1e-6}).fitted();
  EXPECT_EQ(fitted.record.slots.back().weight, 1U);
  EXPECT_GE(fitted.fill(), 0.96);
}

// Each node reports its own files plus the common free space, so its size follows its weight.
TEST(RingFit, nodes_on_one_file_system_come_to_rest) {
  SizedRing ring = nodes_of_size({2, 2, 2, 2, 1}).fitted();
  for (int day = 0; day < 8; ++day) {
    for (const auto& [node, share] : node_shares(ring.record, ring.rs))
      ring.sizes[node] = {SizedRing::drive(1 + share * 4 / 3)};
    const SizedRing next = ring.fitted();
    EXPECT_TRUE(day < 2 || next.record == ring.record) << day;
    ring = next;
  }
}

TEST(RingFit, the_gain_is_what_a_refit_makes_writable) {
  const SizedRing ring = nodes_of_size({1, 1, 1, 4, 4});
  EXPECT_NEAR(terabytes(refit_gain_bytes(ring.record, ring.sizes, ring.rs)), 2.4, 0.15);
  EXPECT_EQ(refit_gain_bytes(ring.fitted().record, ring.sizes, ring.rs), 0U);
}

}  // namespace
}  // namespace predastore::ring
