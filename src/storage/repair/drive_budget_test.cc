#include "repair/drive_budget.h"

#include <gtest/gtest.h>

#include "chunk/testing/test_cluster.h"

namespace predastore::repair {
namespace {

class DriveBudgetTest : public ::testing::Test {
 protected:
  void configure(std::uint32_t drives) {
    NodeCapacities capacities;
    for (std::uint64_t id = 1; id <= 4; ++id) capacities[NodeId{id}].drives = drives;
    budget_.configure({{Pool{}, capacities}, {ssd_, capacities}}, kDefaultDriveBytesPerSecond,
                      {{ssd_, 10 * kDefaultDriveBytesPerSecond}});
  }
  // Of 4 GB that are written to so many nodes in turn.
  double seconds_to_write(std::uint64_t nodes, bool is_urgent = false, Pool pool = {}) {
    cluster_.advance(1h);
    const Instant began = cluster_.clock().now();
    for (std::uint64_t i = 0; i < 400; ++i) {
      const std::vector<DriveUse> uses{{NodeId{1 + i % nodes}, 0, 1e7, pool}};
      for (Duration wait; (wait = budget_.try_charge(uses, is_urgent)) > Duration{};)
        cluster_.advance(wait);
    }
    return std::chrono::duration<double>(cluster_.clock().now() - began).count();
  }

  chunk::testing::TestCluster cluster_{1};
  jobs::ClientLoad load_{1, 0};
  const Pool ssd_ = Pool::parse("ssd").value();
  DriveBudget budget_{cluster_.clock(), [this] { return load_; }};
};

TEST_F(DriveBudgetTest, throughput_grows_with_drives_and_with_nodes) {
  configure(1);
  EXPECT_NEAR(seconds_to_write(1), 100, 1);
  EXPECT_NEAR(seconds_to_write(4), 25, 1);
  configure(10);
  EXPECT_NEAR(seconds_to_write(1), 10, 1);
}

TEST_F(DriveBudgetTest, each_pool_has_its_own_speed_and_account) {
  configure(1);
  EXPECT_NEAR(seconds_to_write(1, false, ssd_), 10, 1);
  cluster_.advance(1h);
  EXPECT_EQ(budget_.try_charge({{NodeId{1}, 0, 1e9}}, false), Duration{});
  EXPECT_GT(budget_.try_charge({{NodeId{1}, 0, 1}}, false), Duration{});
  EXPECT_EQ(budget_.try_charge({{NodeId{1}, 0, 1, ssd_}}, false), Duration{});
}

TEST_F(DriveBudgetTest, late_requests_take_away_only_the_bonus_of_urgent_transfers) {
  configure(1);
  EXPECT_NEAR(seconds_to_write(1, true), 50, 1);
  load_.late = 1;
  EXPECT_NEAR(seconds_to_write(1, true), 100, 1);
  EXPECT_NEAR(seconds_to_write(1), 100, 1);
}

TEST_F(DriveBudgetTest, without_clients_only_the_concurrency_is_limited) {
  configure(6);  // in each pool
  EXPECT_EQ(budget_.rebuilds_max(NodeId{1}, 2), 3U);
  load_ = {};
  EXPECT_EQ(seconds_to_write(1), 0);
  EXPECT_EQ(budget_.rebuilds_max(NodeId{1}, 2), 12U);
  EXPECT_EQ(budget_.rebuilds_max(NodeId{9}, 2), 2U);
}

}  // namespace
}  // namespace predastore::repair
