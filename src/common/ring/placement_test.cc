#include "ring/placement.h"

#include <gtest/gtest.h>

#include <vector>

#include "ring/ring.h"

namespace predastore::ring {
namespace {

std::uint64_t best_of(const std::vector<Candidate>& candidates, const std::vector<NodeId>& others,
                      const std::vector<NodeId>& preferred = {}) {
  return place_shard(candidates, {others, preferred}).value_or(NodeId{}).value();
}

TEST(PlaceShard, zones_come_before_space_and_space_before_the_ring_order) {
  std::vector<Candidate> candidates{
      {NodeId{1}, 1}, {NodeId{2}, 1}, {NodeId{3}, 2, Space::low}, {NodeId{4}, 2}, {NodeId{5}, 2}};
  const std::vector<NodeId> others{NodeId{1}};
  EXPECT_EQ(best_of(candidates, others), 4U);
  EXPECT_EQ(best_of(candidates, others, {NodeId{5}}), 5U);
  candidates[3].space = candidates[4].space = Space::none;
  EXPECT_EQ(best_of(candidates, others), 3U);
  candidates[2].space = Space::none;
  EXPECT_EQ(best_of(candidates, others), 2U);
  candidates[1].space = Space::none;
  EXPECT_EQ(best_of(candidates, others), 0U);
}

TEST(PlaceShard, a_node_gets_another_shard_only_on_another_drive_and_as_a_last_resort) {
  const std::vector<Candidate> candidates{{NodeId{1}}, {NodeId{2}, 0, Space::low}, {NodeId{1}}};
  EXPECT_EQ(best_of(candidates, {NodeId{1}}), 2U);
  EXPECT_EQ(best_of(candidates, {NodeId{1}, NodeId{2}}), 1U);
  EXPECT_EQ(best_of(candidates, {NodeId{1}, NodeId{2}, NodeId{1}}), 0U);
}

TEST(PlaceShard, on_healthy_nodes_it_agrees_with_the_ring) {
  RingRecord record;
  for (std::uint32_t id = 1; id <= 9; ++id)
    record.slots.push_back({SlotId{id}, NodeId{id}, 100, id == 9 ? "" : std::to_string(id % 3)});
  const Ring ring = Ring::make(record).value();
  for (std::uint64_t i = 0; i < 64; ++i) {
    const std::vector<Candidate> candidates = ring.candidate_drives(i << 58);
    std::vector<NodeId> chosen;
    while (const auto next = place_shard(candidates, {chosen})) chosen.push_back(*next);
    EXPECT_EQ(chosen, ring.candidates(i << 58, 9));
  }
}

TEST(ZoneLimit, is_the_parity_unless_the_zones_are_too_few) {
  const std::vector<Candidate> two_zones{
      {NodeId{1}, 1}, {NodeId{2}, 1}, {NodeId{3}, 1}, {NodeId{4}, 1}, {NodeId{5}, 2}};
  EXPECT_EQ(zone_limit(two_zones, {1, 1}), 1U);
  EXPECT_EQ(zone_limit(two_zones, {2, 1}), 2U);
  EXPECT_EQ(zone_limit(two_zones, {1, 2}), 2U);
  EXPECT_EQ(zone_limit(two_zones, {3, 2}), 4U);
}

}  // namespace
}  // namespace predastore::ring
