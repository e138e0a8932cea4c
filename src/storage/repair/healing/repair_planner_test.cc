#include "repair/healing/repair_planner.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>

#include "repair/jobs/ring_change.h"

namespace predastore::repair {
namespace {

// A random ring with zones, full nodes and outages, and one chunk on arbitrary nodes.
class RandomCluster {
 public:
  explicit RandomCluster(std::uint64_t seed) : random_(seed) {
    layout().rs = {static_cast<std::uint8_t>(1 + below(4)),
                   static_cast<std::uint8_t>(1 + below(2))};
    layout().size_bytes = 1000;
    layout().placement_hash = random_();
    const std::uint64_t node_count = layout().rs.width() + below(6);
    const std::uint64_t zone_count = 1 + below(4);
    RingRecord record;
    record.epoch = RingEpoch{1};
    record.vnodes_per_slot = 4;
    for (std::uint64_t id = 1; id <= node_count; ++id) {
      const NodeId node{id};
      const std::string zone = below(8) == 0 ? "" : std::to_string(below(zone_count));
      zones_[node] = zone.empty() ? "node " + std::to_string(id) : zone;
      record = with_node(record, node, 100, zone).value();
      const std::uint64_t state = below(10);
      if (state == 0) planner_.out.insert(node);
      if (state > 1) planner_.up.insert(node);
      if (state == 2) planner_.capacities[node] = {.open_drives = 0};
      if (state == 3)
        planner_.capacities[node] = {.rooms = {{ShortDriveId{id}, 1U << 20}}, .is_near_full = true};
    }
    EXPECT_TRUE(planner_.set_ring(record));
    while (layout().places.size() < layout().rs.width()) {
      const NodeId node{1 + below(node_count)};
      if (holds(node)) continue;
      layout().places.push_back(
          {.node = node, .write_id = WriteId{1}, .is_missing = below(6) == 0});
    }
  }

  // Executes the next order as a worker would. False if nothing changes.
  bool step() {
    const RepairOrder order = planner_.order_for(item_);
    const ChunkLayout before = layout();
    if (redundancy() < 0) return false;
    for (const Relocation& relocation : order.relocations) {
      EXPECT_TRUE(can_store(relocation.to) && !holds(relocation.to));
      layout().places[relocation.role.value()] = {.node = relocation.to, .write_id = WriteId{2}};
    }
    for (std::size_t role = 0; role < layout().places.size(); ++role) {
      ShardPlace& place = layout().places[role];
      if ((order.buildable_roles >> role & 1U) != 0 && can_store(place.node))
        place.is_missing = false;
    }
    return layout() != before;
  }
  int redundancy() const { return planner_.redundancy_of(item_); }

  // Tries every single move.
  void expect_no_better_placement() {
    if (redundancy() < 0) return;
    const std::size_t limit = ring::zone_limit(planner_.ring().drives(), layout().rs);
    for (const ShardPlace& place : layout().places) {
      const bool is_up = planner_.up.contains(place.node);
      const bool is_owed =
          planner_.out.contains(place.node) || (place.is_missing && (is_up || redundancy() == 0));
      EXPECT_FALSE(place.is_missing && can_store(place.node));
      for (const auto& [node, zone] : zones_) {
        if (!can_store(node) || holds(node)) continue;
        EXPECT_FALSE(is_owed);
        const std::size_t crowd = shards_in(zones_.at(place.node));
        EXPECT_FALSE(!place.is_missing && crowd > limit && shards_in(zone) + 1 < crowd);
      }
    }
  }

 private:
  std::uint64_t below(std::uint64_t end) { return random_() % end; }
  ChunkLayout& layout() { return item_.layout; }
  bool holds(NodeId node) {
    return std::ranges::count(layout().places, node, &ShardPlace::node) > 0;
  }
  bool can_store(NodeId node) const {
    const auto capacity = planner_.capacities.find(node);
    return planner_.up.contains(node) &&
           (capacity == planner_.capacities.end() || capacity->second.open_drives > 0);
  }
  std::size_t shards_in(const std::string& zone) {
    return static_cast<std::size_t>(std::ranges::count_if(layout().places, [&](const auto& place) {
      return !place.is_missing && zones_.at(place.node) == zone;
    }));
  }

  std::mt19937_64 random_;
  RepairPlanner planner_;
  std::map<NodeId, std::string> zones_;
  meta::RepairItem item_;
};

TEST(RepairPlanner, repair_converges_on_a_placement_that_no_move_improves) {
  std::size_t changed = 0;
  for (std::uint64_t seed = 1; seed <= 3000 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    RandomCluster cluster{seed};
    int steps = 0;
    for (int redundancy = cluster.redundancy(); cluster.step(); ++steps) {
      ASSERT_GE(cluster.redundancy(), redundancy);
      ASSERT_LT(steps, 12);
      redundancy = cluster.redundancy();
    }
    changed += steps > 0 ? 1U : 0U;
    cluster.expect_no_better_placement();
  }
  EXPECT_GT(changed, 500U);
}

// A chunk of 2+1 has lost its first shard, of 500 bytes.
class LostShard : public ::testing::Test {
 protected:
  void use_nodes(std::uint64_t count) {
    RingRecord record;
    record.epoch = RingEpoch{1};
    record.vnodes_per_slot = 4;
    for (std::uint64_t id = 1; id <= count; ++id) {
      record = with_node(record, NodeId{id}, 100, "").value();
      planner_.up.insert(NodeId{id});
      planner_.capacities[NodeId{id}].rooms[ShortDriveId{id}] = 0;
      if (id <= 3) item_.layout.places.push_back({.node = NodeId{id}, .write_id = WriteId{1}});
    }
    ASSERT_TRUE(planner_.set_ring(record));
    item_.layout.rs = {2, 1};
    item_.layout.size_bytes = 1000;
    item_.damaged = {ShardRole{0}};
  }
  NodeCapacity& node(std::uint64_t id) { return planner_.capacities.at(NodeId{id}); }

  RepairPlanner planner_;
  meta::RepairItem item_;
};

TEST_F(LostShard, of_a_dead_drive_waits_for_space_but_other_damage_uses_the_reserve) {
  use_nodes(3);
  EXPECT_TRUE(planner_.is_workable(item_));
  node(2).offline_drives = 1;
  EXPECT_TRUE(planner_.is_workable(item_));
  node(1).offline_drives = 1;
  EXPECT_FALSE(planner_.is_workable(item_));
  item_.layout.places[0].drive = ShortDriveId{1};  // which works
  EXPECT_TRUE(planner_.is_workable(item_));
}

TEST_F(LostShard, of_a_dead_drive_goes_to_another_node_that_has_space) {
  use_nodes(4);
  node(1).offline_drives = 1;
  EXPECT_FALSE(planner_.is_workable(item_));
  node(4).rooms[ShortDriveId{4}] = 600;
  EXPECT_EQ(planner_.order_for(item_).relocations.at(0).to, NodeId{4});
}

TEST_F(LostShard, counts_against_the_space_until_the_node_has_reported_again) {
  use_nodes(3);
  node(1).offline_drives = 1;
  node(1).rooms[ShortDriveId{1}] = 1200;
  planner_.expire_charges(Instant{});
  for (int i = 0; i < 2; ++i) {
    ASSERT_TRUE(planner_.is_workable(item_));
    planner_.charge(item_, planner_.order_for(item_));
  }
  planner_.expire_charges(Instant{3s});
  EXPECT_FALSE(planner_.is_workable(item_));
  planner_.expire_charges(Instant{6s});
  EXPECT_TRUE(planner_.is_workable(item_));
}

}  // namespace
}  // namespace predastore::repair
