#include "repair/shape/pool_rings.h"

#include <gtest/gtest.h>

#include "cluster/topology/pool_choice.h"
#include "cluster/topology/pool_defaults.h"
#include "repair/shape/shape_plan.h"
#include "ring/ring.h"

namespace predastore::cluster {
namespace {

// Five members and a spare node, each with a drive in `default`.
class PoolRings : public ::testing::Test {
 protected:
  PoolRings() {
    for (std::uint32_t id = 1; id <= 6; ++id) {
      repair::ShapeNode& node = facts_.nodes.emplace_back();
      node.id = NodeId{id};
      node.is_up = node.is_voter = true;
      facts_.drives[node.id][Pool{}] = 1;
      if (id <= 5) topology_.ring.slots.push_back({SlotId{id}, node.id, 100, ""});
    }
    facts_.buckets.emplace_back().name = "b";
  }
  // Sets the HDDs of the first nodes, and returns the number of changed rings.
  std::size_t follow(const std::vector<std::uint32_t>& hdds) {
    for (std::size_t i = 0; i < hdds.size(); ++i) facts_.drives[NodeId{i + 1}][hdd_] = hdds[i];
    const auto selections =
        meta::selections_of(topology_.ring, topology_.pools, facts_.buckets, {});
    const auto rings = repair::derive_rings({topology_, selections, facts_.drives}, topology_.ring);
    for (const RingRecord& each : rings) {
      if (each.pool.is_default()) topology_.ring = each;
      if (each.pool == hdd_) topology_.pools.rings.assign(each.slots.empty() ? 0 : 1, each);
    }
    return rings.size();
  }
  const RingRecord& hdd() const { return topology_.pools.rings.at(0); }
  void use_hdd(RsConfig rs) {
    facts_.buckets[0].pool = hdd_;
    facts_.buckets[0].rs = rs;
  }
  Result<repair::ShapePlan> plan(repair::ShapeVerb verb, std::uint64_t node,
                                 RingRecord staged = {}) {
    repair::ShapeWish wish;
    wish.verb = verb;
    wish.node = NodeId{node};
    wish.with = NodeId{6};
    wish.ring = std::move(staged);
    return repair::plan_shape(facts_, wish);
  }
  Result<std::vector<RingRecord>> choose(RsConfig rs, bool is_forced = false) {
    meta::Selections chosen;
    chosen[{hdd_, rs}] = "the bucket b";
    return plan_choice(topology_, facts_.drives, chosen, {2, 1}, is_forced);
  }

  const Pool hdd_ = Pool::parse("hdd").value();
  repair::ShapeFacts facts_;
  meta::Topology& topology_ = facts_.topology;
};

TEST_F(PoolRings, a_pool_grows_from_drives_to_nodes_and_ends_with_its_last_drive) {
  EXPECT_FALSE(repair::involves_pools(topology_, facts_.drives));
  EXPECT_EQ(follow({0, 0, 0, 0, 0, 3}), 0U);
  EXPECT_EQ(follow({3, 2}), 1U);
  EXPECT_EQ(meta::place_count(hdd()), 5U);
  EXPECT_EQ(follow({3, 2, 2}), 1U);
  EXPECT_EQ(meta::place_count(hdd()), 3U);
  EXPECT_EQ(follow({4, 2, 1}), 0U);
  follow({0, 0, 0});
  EXPECT_FALSE(topology_.has_pools());
}

TEST_F(PoolRings, a_node_keeps_its_place_while_it_is_down_or_needed) {
  follow({2, 2, 2});
  facts_.drives.erase(NodeId{3});
  EXPECT_EQ(follow({}), 0U);
  use_hdd({2, 1});
  EXPECT_EQ(follow({0}), 0U);
}

TEST_F(PoolRings, a_node_without_a_drive_in_default_stays_a_member) {
  facts_.drives[NodeId{1}].clear();
  EXPECT_EQ(follow({1}), 2U);
  EXPECT_TRUE(topology_.ring.slots.at(0).is_vacant);
  EXPECT_EQ(meta::holder_count(topology_.ring), 4U);
  EXPECT_EQ(follow({}), 0U);
  facts_.drives[NodeId{1}][Pool{}] = 1;
  EXPECT_EQ(follow({}), 1U);
  EXPECT_EQ(meta::holder_count(topology_.ring), 5U);
}

TEST_F(PoolRings, a_drain_changes_the_rings_of_the_node_unless_one_needs_it) {
  follow({2, 2, 2});
  use_hdd({2, 1});
  EXPECT_TRUE(plan(repair::ShapeVerb::drain, 5).value().change.pool_rings.empty());
  EXPECT_TRUE(
      plan(repair::ShapeVerb::drain, 3)
          .error()
          .detail.starts_with(
              "the bucket b uses 2+1, which needs 3 nodes, but the pool hdd would have 2."));
  follow({2, 2, 2, 2});
  const meta::ShapeChange change = plan(repair::ShapeVerb::drain, 3).value().change;
  EXPECT_EQ(change.ring->slots.size(), 4U);
  EXPECT_EQ(change.pool_rings.at(0).slots.size(), 3U);
}

TEST_F(PoolRings, a_drain_that_concentrates_shards_needs_force) {
  use_hdd({4, 2});
  follow({3, 3, 3});
  const repair::ShapePlan drain = plan(repair::ShapeVerb::drain, 3).value();
  EXPECT_EQ(drain.objections.size(), 1U);
  EXPECT_EQ(drain.failures_after, 0U);
}

TEST_F(PoolRings, a_replacement_needs_the_drives_and_inherits_the_slots) {
  follow({1, 1, 1});
  use_hdd({2, 1});
  EXPECT_FALSE(plan(repair::ShapeVerb::replace, 3));
  facts_.drives[NodeId{6}][hdd_] = 1;
  topology_.pools.rings[0].slots[2].weight = 250;
  RingRecord expected = hdd();
  expected.slots[2].node = NodeId{6};
  EXPECT_EQ(plan(repair::ShapeVerb::replace, 3).value().change.pool_rings.at(0), expected);
}

TEST_F(PoolRings, no_node_polls_the_drives_until_a_member_has_a_label) {
  NodeStatus own;
  own.node = NodeId{1};
  own.drives.emplace_back();
  EXPECT_FALSE(should_follow_pools(topology_, own, true));
  own.drives[0].pool = hdd_;
  EXPECT_TRUE(should_follow_pools(topology_, own, false));
  own.node = NodeId{6};
  EXPECT_FALSE(should_follow_pools(topology_, own, false));
  follow({1});
  EXPECT_TRUE(should_follow_pools(topology_, own, true));
  own.node = NodeId{1};
  EXPECT_FALSE(should_follow_pools(topology_, own, false));
}

TEST_F(PoolRings, a_class_keeps_the_parity_of_a_wider_bucket_or_is_reported) {
  topology_.classes.push_back({.name = "STANDARD_IA", .pool = hdd_});
  facts_.buckets[0].rs = {3, 2};
  const std::vector<RsConfig> expected{{1, 0}, {1, 1}, {1, 2}, {2, 2}, {3, 2}};
  for (const RsConfig rs : expected) {
    follow(std::vector<std::uint32_t>(rs.width(), 1));
    EXPECT_EQ(meta::selection_of({Pool{}, {3, 2}}, topology_.classes[0], rs.width()).rs, rs);
    EXPECT_EQ(weakened_classes(topology_, facts_.buckets).empty(), rs.parity_shards == 2);
  }
}

TEST_F(PoolRings, new_buckets_bypass_their_pool_while_it_allows_no_parity) {
  meta::Pools& pools = topology_.pools;
  const auto settle = [&](bool is_rs_automatic) {
    const meta::PoolChange change = plan_pool_defaults(topology_, {}, is_rs_automatic);
    pools.defaults = change.defaults.value_or(meta::PoolDefaults{});
    if (change.takes_new_buckets) pools.of_new_buckets = change.pool;
    return pools.of_new_buckets;
  };
  follow({1});
  pools.of_new_buckets = hdd_;
  EXPECT_EQ(settle(false), hdd_);
  EXPECT_EQ(settle(true), Pool{});
  EXPECT_EQ(settle(true), Pool{});
  follow({1, 1});
  EXPECT_EQ(settle(true), hdd_);
  EXPECT_FALSE(pools.defaults.bypassed);
}

TEST_F(PoolRings, the_scheme_of_a_pool_silently_costs_neither_all_parity_nor_a_node) {
  topology_.pools.defaults.is_automatic = true;
  const StorageClass cold{.name = "STANDARD_IA", .pool = hdd_};
  follow({1});
  EXPECT_EQ(class_selections(topology_, {}, cold, {2, 1}, false).error().code, ErrorCode::Conflict);
  EXPECT_TRUE(class_selections(topology_, {}, cold, {2, 1}, true));
  follow({2, 2});
  EXPECT_EQ(topology_.pools.defaults.for_class(hdd(), {1, 1}), (RsConfig{1, 1}));
}

TEST_F(PoolRings, a_zone_applies_to_all_pools) {
  follow({1, 1, 1});
  RingRecord staged = topology_.ring;
  staged.slots[1].zone = "east";
  const meta::ShapeChange change = plan(repair::ShapeVerb::apply, 0, staged).value().change;
  EXPECT_EQ(change.ring, staged);
  EXPECT_EQ(change.pool_rings.at(0).slots.at(1).zone, "east");
}

TEST_F(PoolRings, a_choice_needs_force_only_if_it_tolerates_fewer_node_failures) {
  EXPECT_EQ(choose({2, 1}, true).error().code, ErrorCode::InvalidArgument);
  follow({3});
  EXPECT_TRUE(choose({2, 1}).error().detail.ends_with("--force"));
  EXPECT_TRUE(choose({2, 1}, true));
  EXPECT_FALSE(choose({4, 2}, true));
  follow({2, 2, 2});
  EXPECT_TRUE(choose({2, 1}).value().empty());
  EXPECT_EQ(choose({4, 2}).value().at(0).algorithm_version, ring::kByDriveVersion);
  EXPECT_FALSE(choose({5, 1}));
}

}  // namespace
}  // namespace predastore::cluster
