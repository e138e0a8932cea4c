#include "object/transfer_memory.h"

#include <gtest/gtest.h>

#include "chunk/testing/test_cluster.h"

namespace predastore::object {
namespace {

TEST(TransferMemory, a_pool_that_has_used_up_its_part_leaves_that_of_another) {
  chunk::testing::TestCluster cluster{1};
  const ObjectOptions options{.put_budget_bytes = 1000};
  const auto shared = std::make_shared<TransferMemory::Shared>(options);
  TransferMemory loop{cluster.env(), options, shared};
  TransferMemory other_loop{cluster.env(), options, shared};
  const Pool hdd = Pool::parse("hdd").value();
  EXPECT_EQ(loop.of(hdd).put.available_bytes(), 1000U);
  EXPECT_EQ(other_loop.of(Pool{}).put.available_bytes(), 500U);

  const auto held = loop.of(hdd).put.try_acquire(500);
  EXPECT_TRUE(held);
  EXPECT_FALSE(other_loop.of(hdd).put.try_acquire(1));
  EXPECT_EQ(other_loop.put_bytes_in_use(), 500U);
  EXPECT_TRUE(loop.of(Pool{}).put.try_acquire(500));
  // A stripe that exceeds the part is not rejected.
  EXPECT_TRUE(cluster.run(loop.of(Pool{}).put.acquire(600, MemoryBudget::Caller::newcomer)));
}

}  // namespace
}  // namespace predastore::object
