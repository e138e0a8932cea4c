#include "repair/shape/shape_plan.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "repair/jobs/ring_change.h"

namespace predastore::repair {
namespace {

using meta::NodeState;

constexpr std::uint64_t kMiB = 1 << 20;

class ShapePlanTest : public ::testing::Test {
 protected:
  // Nodes 1 to `count`, all up and in the ring.
  void start(std::uint64_t count, RsConfig rs) {
    facts_.topology.ring.epoch = RingEpoch{5};
    for (std::uint64_t id = 1; id <= count; ++id) {
      add_node(id);
      RingSlot slot;
      slot.slot = SlotId{static_cast<SlotId::raw_type>(id - 1)};
      slot.node = NodeId{id};
      facts_.topology.ring.slots.push_back(slot);
    }
    facts_.topology.pools.chunks[Pool{}][rs] = 1;
    facts_.buckets.resize(1);
    facts_.buckets[0].name = "photos";
    facts_.buckets[0].rs = rs;
  }
  void add_node(std::uint64_t id) {
    NodeRecord record;
    record.node = NodeId{id};
    record.name = "n" + std::to_string(id);
    facts_.topology.nodes.push_back(record);
    ShapeNode node;
    node.id = record.node;
    node.name = record.name;
    node.is_up = true;
    node.is_voter = id <= 3;
    node.room_bytes = 100 * kMiB;
    facts_.nodes.push_back(node);
  }
  void kill(std::uint64_t id) { facts_.nodes[id - 1].is_up = false; }
  // As the metadata are after the plan.
  void make(const ShapePlan& plan) {
    meta::Topology& topology = facts_.topology;
    if (plan.change.ring) {
      facts_.old_rings.insert(facts_.old_rings.begin(), topology.ring);
      const RingEpoch epoch = next(topology.ring.epoch);
      topology.ring = *plan.change.ring;
      topology.ring.epoch = epoch;
    }
    for (const auto& node : plan.change.nodes) {
      topology.draining.erase(node.node);
      if (node.to == NodeState::draining) topology.draining.insert(node.node);
    }
  }
  Result<ShapePlan> plan(ShapeVerb verb, std::uint64_t node, std::uint64_t with = 0,
                         bool is_dead = false) {
    ShapeWish wish;
    wish.verb = verb;
    wish.node = NodeId{node};
    wish.with = NodeId{with};
    wish.is_dead = is_dead;
    return plan_shape(facts_, wish);
  }
  static std::string why(const Result<ShapePlan>& plan) {
    return plan ? std::string{} : plan.error().detail;
  }

  ShapeFacts facts_;
};

TEST_F(ShapePlanTest, a_drain_respects_the_scheme_of_a_storage_class_without_objects) {
  start(5, {2, 1});
  EXPECT_EQ(why(plan(ShapeVerb::drain, 5)), "");
  facts_.topology.classes = {{"STANDARD_IA", RsConfig{3, 2}}};
  EXPECT_EQ(
      why(plan(ShapeVerb::drain, 5)),
      "the storage class STANDARD_IA uses 3+2, which needs 5 nodes, but the ring would have 4. "
      "Add a node first, or move the data to a new node with `predastore node replace`");
  facts_.topology.classes = {{"STANDARD_IA", RsConfig{3, 1}}};
  kill(3);
  kill(4);
  const ShapePlan drain = plan(ShapeVerb::drain, 5).value();
  EXPECT_TRUE(std::ranges::any_of(drain.objections, [](const auto& objection) {
    return objection.why.starts_with("writes to the storage class STANDARD_IA would stop");
  }));
}

TEST_F(ShapePlanTest, a_drain_takes_the_node_out_of_the_ring_and_closes_it) {
  start(4, {2, 1});
  const ShapePlan drain = plan(ShapeVerb::drain, 4).value();
  EXPECT_EQ(drain.change.from, RingEpoch{5});
  EXPECT_FALSE(names(*drain.change.ring, NodeId{4}));
  EXPECT_EQ(drain.change.nodes, (std::vector<meta::ShapeChange::NodeChange>{
                                    {NodeId{4}, NodeState::active, NodeState::draining}}));
  EXPECT_TRUE(drain.objections.empty());
  EXPECT_EQ(drain.failures_after, 1U);
  make(drain);
  // Once more: only the job is made sure of.
  const ShapePlan again = plan(ShapeVerb::drain, 4).value();
  EXPECT_FALSE(again.change.ring);
}

TEST_F(ShapePlanTest, a_ring_too_narrow_for_a_bucket_is_refused) {
  start(3, {2, 1});
  EXPECT_NE(why(plan(ShapeVerb::drain, 3)).find("nodes"), std::string::npos);
}

TEST_F(ShapePlanTest, a_drain_that_would_stop_writes_needs_force) {
  start(6, {3, 2});
  kill(5);
  kill(6);
  const ShapePlan drain = plan(ShapeVerb::drain, 4).value();
  ASSERT_EQ(drain.objections.size(), 1U);
  EXPECT_EQ(drain.objections.front().consent, Consent::force);
  EXPECT_NE(drain.objections.front().why.find("n5, n6"), std::string::npos);
  EXPECT_TRUE(plan(ShapeVerb::drain, 5)->objections.empty());  // one of those that are down
}

TEST_F(ShapePlanTest, activate_gives_back_what_the_drain_took) {
  start(5, {2, 1});
  facts_.topology.ring.slots[3].weight = 50;
  facts_.topology.ring.slots[3].zone = "west";
  const RingRecord before = facts_.topology.ring;
  make(plan(ShapeVerb::drain, 4).value());
  const ShapePlan back = plan(ShapeVerb::activate, 4).value();
  ASSERT_TRUE(back.change.ring);
  const auto slot = std::ranges::find(back.change.ring->slots, NodeId{4}, &RingSlot::node);
  ASSERT_NE(slot, back.change.ring->slots.end());
  EXPECT_EQ(*slot, before.slots[3]);
  EXPECT_EQ(back.change.nodes.front().to, NodeState::active);
  // Where no ring is left that named it, the operator is told.
  facts_.old_rings.clear();
  const ShapePlan bare = plan(ShapeVerb::activate, 4).value();
  EXPECT_FALSE(bare.change.ring);
  EXPECT_EQ(bare.notes.size(), 1U);
}

TEST_F(ShapePlanTest, a_node_that_is_replaced_drains_unless_it_is_said_to_be_dead) {
  start(3, {2, 1});
  add_node(4);
  EXPECT_EQ(plan(ShapeVerb::replace, 3, 4)->change.nodes.front().to, NodeState::draining);
  EXPECT_FALSE(plan(ShapeVerb::replace, 3, 4, true));  // it is up
  kill(3);
  EXPECT_EQ(plan(ShapeVerb::replace, 3, 4)->change.nodes.front().to, NodeState::draining);
  EXPECT_EQ(plan(ShapeVerb::replace, 3, 4, true)->change.nodes.front().to, NodeState::departed);
  EXPECT_FALSE(plan(ShapeVerb::replace, 1, 2));  // in the ring already
  EXPECT_FALSE(plan(ShapeVerb::replace, 1, 3));  // down
}

TEST_F(ShapePlanTest, the_new_node_gets_the_place_of_one_that_drains) {
  start(4, {2, 1});
  add_node(5);
  const RingSlot place = facts_.topology.ring.slots[2];
  make(plan(ShapeVerb::drain, 3).value());
  const ShapePlan replaced = plan(ShapeVerb::replace, 3, 5).value();
  ASSERT_TRUE(replaced.change.ring);
  const auto slot = std::ranges::find(replaced.change.ring->slots, NodeId{5}, &RingSlot::node);
  ASSERT_NE(slot, replaced.change.ring->slots.end());
  EXPECT_EQ(slot->slot, place.slot);
  facts_.old_rings.clear();
  EXPECT_NE(why(plan(ShapeVerb::replace, 3, 5)).find("ring assign n5"), std::string::npos);
}

TEST_F(ShapePlanTest, a_node_leaves_when_it_was_drained_or_is_dead) {
  start(5, {2, 1});
  EXPECT_FALSE(plan(ShapeVerb::remove, 4));
  EXPECT_FALSE(plan(ShapeVerb::remove, 4, 0, true));  // up
  make(plan(ShapeVerb::drain, 4).value());
  EXPECT_EQ(plan(ShapeVerb::remove, 4)->change.nodes.front().from, NodeState::draining);
  kill(5);
  const ShapePlan dead = plan(ShapeVerb::remove, 5, 0, true).value();
  EXPECT_FALSE(names(*dead.change.ring, NodeId{5}));
  EXPECT_EQ(dead.failures_during, 0U);
  EXPECT_EQ(dead.failures_after, 1U);
}

TEST_F(ShapePlanTest, a_ring_opens_the_nodes_that_it_names) {
  start(4, {2, 1});
  const RingRecord all = facts_.topology.ring;
  make(plan(ShapeVerb::drain, 4).value());
  ShapeWish wish;
  wish.ring = all;
  wish.staged = "json";
  const ShapePlan applied = plan_shape(facts_, wish).value();
  EXPECT_EQ(applied.change.nodes.front().to, NodeState::active);
  EXPECT_EQ(applied.change.staged, "json");
  kill(4);
  EXPECT_FALSE(plan_shape(facts_, wish));
}

TEST_F(ShapePlanTest, moves_that_leave_no_room_need_force) {
  start(4, {2, 1});
  ShapePlan drain = plan(ShapeVerb::drain, 4).value();
  ShapeMoves moves;
  moves.bytes_into = {{NodeId{1}, 90 * kMiB}, {NodeId{2}, 110 * kMiB}};
  weigh_moves(facts_, moves, &drain);
  ASSERT_EQ(drain.objections.size(), 1U);
  EXPECT_EQ(drain.objections.front().consent, Consent::force);
  EXPECT_NE(drain.objections.front().why.find("n2"), std::string::npos);
}

TEST_F(ShapePlanTest, a_full_cluster_grows_without_force_unless_a_pinned_weight_is_too_high) {
  start(4, {2, 1});
  add_node(5);
  facts_.is_balancing = true;
  ShapeWish wish;
  wish.ring = facts_.topology.ring;
  wish.ring.slots.push_back({SlotId{4}, NodeId{5}, 100, ""});
  ShapeMoves moves;
  moves.bytes_into = {{NodeId{1}, 150 * kMiB}, {NodeId{5}, 105 * kMiB}};
  moves.bytes_out_of = {{NodeId{1}, 60 * kMiB}};
  for (const bool is_pinned : {false, true}) {
    if (is_pinned) wish.ring.slots.back().weight_source = WeightSource::pinned;
    ShapePlan grown = plan_shape(facts_, wish).value();
    weigh_moves(facts_, moves, &grown);
    EXPECT_EQ(grown.objections.size(), is_pinned ? 1U : 0U);
    EXPECT_EQ(grown.notes.size(), is_pinned ? 0U : 1U);
  }
}

TEST_F(ShapePlanTest, a_destination_that_is_down_is_named) {
  start(5, {2, 1});
  kill(5);
  ShapePlan drain = plan(ShapeVerb::drain, 4).value();
  ShapeMoves moves;
  moves.bytes_into = {{NodeId{1}, kMiB}, {NodeId{5}, kMiB}};
  weigh_moves(facts_, moves, &drain);
  ASSERT_EQ(drain.notes.size(), 1U);
  EXPECT_TRUE(drain.notes.front().starts_with("node n5 is down")) << drain.notes.front();
}

TEST_F(ShapePlanTest, the_failure_tolerance_after_a_change_counts_the_new_voters) {
  start(4, {2, 1});
  add_node(5);
  EXPECT_EQ(plan(ShapeVerb::drain, 3)->failures_after, 1U);
  kill(3);
  const ShapePlan replaced = plan(ShapeVerb::replace, 3, 5, true).value();
  EXPECT_EQ(replaced.failures_during, 0U);
  EXPECT_EQ(replaced.failures_after, 1U);
  EXPECT_EQ(plan(ShapeVerb::remove, 3, 0, true)->failures_after, 0U);  // two voters remain
}

TEST_F(ShapePlanTest, data_that_would_be_lost_needs_its_own_word) {
  start(5, {2, 1});
  kill(5);
  ShapePlan dead = plan(ShapeVerb::remove, 5, 0, true).value();
  weigh_loss({}, "n5", &dead);
  EXPECT_TRUE(dead.objections.empty());
  weigh_loss({17, true}, "n5", &dead);
  weigh_loss({0, false}, "n5", &dead);
  ASSERT_EQ(dead.objections.size(), 2U);
  EXPECT_EQ(dead.objections[0].consent, Consent::lose_data);
  EXPECT_NE(dead.objections[0].why.find("17 chunks"), std::string::npos);
  EXPECT_EQ(dead.objections[1].consent, Consent::lose_data);
}

}  // namespace
}  // namespace predastore::repair
