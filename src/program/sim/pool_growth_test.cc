// The ring, the weights and the scheme of a second pool follow its drives.
#include <gtest/gtest.h>

#include "sim/testing/object_cluster.h"

namespace predastore::sim {
namespace {

class PoolGrowth : public ObjectCluster {
 protected:
  // Each member also has a drive in `default`. Three vote, and the first `running` start.
  void found(const std::vector<std::size_t>& hdds, std::size_t running) {
    for (const std::size_t count : hdds)
      tunables_.drive_pools.emplace_back(count + 1, hdd_pool()).front() = Pool{};
    const auto make = [this](std::size_t machine, Life& life) {
      return std::make_unique<NodeProgram>(cluster_->disk(machine), life, machine,
                                           tunables_.drive_pools.size(), tunables_, 3);
    };
    cluster_ = std::make_unique<Cluster>(scheduler_, 82, hdds.size(), NetworkOptions{},
                                         DiskOptions{}, make);
    for (std::size_t i = 0; i < running; ++i) cluster_->start(i);
    pass(4s);
  }
  bool reaches_nodes(std::size_t count) {
    return holds_within(60s, [&] {
      const auto rings = state().pools.rings;
      return !rings.empty() && rings[0].slots.size() == count;
    });
  }
};

TEST_F(PoolGrowth, a_node_that_never_leads_creates_the_first_pool) {
  found({0, 0, 0, 1}, 4);
  EXPECT_TRUE(reaches_nodes(1));
}

TEST_F(PoolGrowth, each_pool_is_fitted_to_its_own_drives) {
  tunables_.drive_capacity_bytes = shard::kDriveReserveBytes + (16U << 20);
  found({2, 2, 1, 1}, 4);
  ASSERT_TRUE(reaches_nodes(4));
  EXPECT_TRUE(holds_within(60s, [this] {
    const auto slots = state().pools.rings.at(0).slots;
    return std::min(slots[0].weight, slots[1].weight) >
           3 * std::max(slots[2].weight, slots[3].weight) / 2;
  }));
  EXPECT_EQ(state().ring.epoch, RingEpoch{1});
}

TEST_F(PoolGrowth, the_scheme_of_a_bucket_grows_with_its_own_pool) {
  tunables_.is_rs_automatic = true;
  found({1, 1, 0, 1}, 3);
  ASSERT_TRUE(reaches_nodes(2));
  create_bucket("cold", {1, 1}, hdd_pool());
  ASSERT_TRUE(put("cold", "key"));
  pass(15s);
  EXPECT_TRUE(all_have_scheme({1, 1}));
  cluster_->start(3);
  EXPECT_TRUE(holds_within(300s, [this] { return all_have_scheme({2, 1}) && are_jobs_over(); }));
  EXPECT_EQ(pools_of("cold"), std::set{hdd_pool()});
  EXPECT_EQ(count_absent_from_pool(), 0U);
  EXPECT_EQ(count_unreadable(), 0U);
}

}  // namespace
}  // namespace predastore::sim
