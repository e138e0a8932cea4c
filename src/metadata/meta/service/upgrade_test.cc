#include "meta/service/upgrade.h"

#include "meta/testing/meta_fixture.h"

namespace predastore::meta {
namespace {

constexpr std::uint64_t kDay = 1440;
const NodeBuild kOld{"0.1.0", FeatureLevel::first};
const NodeBuild kNew{"0.1.0+abc", FeatureLevel::second};

UpgradeFacts facts(std::uint64_t write_epoch, FeatureLevel level = FeatureLevel::first) {
  return {level, WriteEpoch{write_epoch}, {NodeId{1}, NodeId{2}, NodeId{3}}};
}

TEST(UpgradePlan, a_level_waits_for_every_node_also_for_one_that_was_never_heard) {
  UpgradeRecord record;
  record.nodes = {{NodeId{1}, kNew}, {NodeId{2}, kOld}};
  UpgradePlan plan = plan_upgrade(record, facts(9000), kDay);
  EXPECT_EQ(plan.next, FeatureLevel::first);
  EXPECT_EQ(plan.lacking, (std::vector{NodeId{2}, NodeId{3}}));
  EXPECT_TRUE(plan.refused.empty());
  EXPECT_FALSE(plan.is_due);
  record.wish = UpgradeWish::now;  // does not make nodes know it
  EXPECT_FALSE(plan_upgrade(record, facts(9000), kDay).is_due);
}

TEST(UpgradePlan, it_rises_when_all_have_known_it_for_long_enough) {
  UpgradeRecord record;
  record.nodes = {{NodeId{1}, kNew}, {NodeId{2}, kNew}, {NodeId{3}, kNew}};
  EXPECT_EQ(plan_upgrade(record, facts(100), kDay).epochs_left, kDay);  // not written down yet
  record.ready = {FeatureLevel::second, WriteEpoch{100}};
  UpgradePlan plan = plan_upgrade(record, facts(100 + kDay - 1), kDay);
  EXPECT_EQ(plan.next, FeatureLevel::second);
  EXPECT_EQ(plan.epochs_left, 1U);
  EXPECT_FALSE(plan.is_due);
  EXPECT_TRUE(plan_upgrade(record, facts(100 + kDay), kDay).is_due);
  record.wish = UpgradeWish::hold;
  plan = plan_upgrade(record, facts(100 + kDay), kDay);
  EXPECT_TRUE(plan.is_held);
  EXPECT_FALSE(plan.is_due);
}

TEST(UpgradePlan, now_holds_for_one_rise) {
  UpgradeRecord record;
  record.nodes = {{NodeId{1}, kNew}, {NodeId{2}, kNew}, {NodeId{3}, kNew}};
  record.wish = UpgradeWish::now;
  record.wished_at = FeatureLevel::first;
  EXPECT_TRUE(plan_upgrade(record, facts(5), kDay).is_due);
  record.wished_at = FeatureLevel::second;  // of another rise
  EXPECT_FALSE(plan_upgrade(record, facts(5), kDay).is_due);
}

TEST(UpgradePlan, a_node_below_the_level_of_the_cluster_is_refused) {
  UpgradeRecord record;
  record.nodes = {{NodeId{1}, kNew}, {NodeId{2}, kOld}};
  const UpgradePlan plan = plan_upgrade(record, facts(5, FeatureLevel::second), kDay);
  EXPECT_EQ(plan.refused, std::vector{NodeId{2}});  // the third has just been registered
  EXPECT_FALSE(plan.is_due);
}

using MetaUpgrade = MetaTest;

TEST_F(MetaUpgrade, what_nodes_reported_is_kept_in_the_metadata) {
  ASSERT_TRUE(run(report_build(&service(), NodeId{1}, kOld, soon())));
  ASSERT_TRUE(run(report_build(&service(), NodeId{1}, kNew, soon())));
  ASSERT_TRUE(run(report_build(&service(), NodeId{0xFEDCBA9876543210}, kOld, soon())));
  const UpgradeRecord::Ready ready{FeatureLevel::second, WriteEpoch{77}};
  ASSERT_TRUE(run(set_ready(&service(), ready, soon())));
  ASSERT_TRUE(run(wish_upgrade(&service(), UpgradeWish::hold, soon())));
  UpgradeRecord record = run(load_upgrade(&service(), soon())).value();
  EXPECT_EQ(record.nodes,
            (std::map<NodeId, NodeBuild>{{NodeId{1}, kNew}, {NodeId{0xFEDCBA9876543210}, kOld}}));
  EXPECT_EQ(record.ready, ready);
  EXPECT_EQ(record.wish, UpgradeWish::hold);
  EXPECT_EQ(record.wished_at, cluster().feature_level);
  ASSERT_TRUE(run(set_ready(&service(), std::nullopt, soon())));
  record = run(load_upgrade(&service(), soon())).value();
  EXPECT_EQ(record.ready, std::nullopt);
}

}  // namespace
}  // namespace predastore::meta
