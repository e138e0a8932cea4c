#include "chunk/overflow_writer.h"

#include <gtest/gtest.h>

#include "chunk/testing/test_cluster.h"

namespace predastore::chunk {
namespace {

// Nodes 1 to 3 are the pool `default`, and 4 to 6 take its overflow.
class ChunkOverflow : public ::testing::Test {
 protected:
  void TearDown() override { cluster_.run(service_.stop()); }

  // Returns the pool that has the chunk.
  Result<Pool> write(Hold memory) {
    ChunkTarget first = testing::target_of(cluster_, {2, 1}, ++count_);
    ChunkTarget second = first;
    first.candidates = {NodeId{1}, NodeId{2}, NodeId{3}};
    second.candidates = {NodeId{4}, NodeId{5}, NodeId{6}};
    second.pool = hdd_;
    OverflowWriter writer{service_, {{second}, std::move(memory)}};
    PREDA_CHECK(writer.open(first));
    const std::string bytes = testing::bytes_of(600'000, count_);
    for (std::size_t at = 0; at < bytes.size(); at += 100'000) {
      PREDA_CHECK(cluster_.run(writer.write(Buffer::take(bytes.substr(at, 100'000)), Hold{})));
    }
    PREDA_TRY(const ChunkLayout layout, cluster_.run(writer.finish()));
    PREDA_TRY(const auto read,
              cluster_.run(service_.read(layout, 0, bytes.size(), cluster_.in(1min))));
    EXPECT_TRUE(testing::joined(read) == bytes);
    return layout.pool;
  }

  testing::TestCluster cluster_{6};
  ChunkService service_{cluster_.env(), cluster_, ChunkOptions{}};
  const Pool hdd_ = Pool::parse("hdd").value();
  const Hold memory_ = std::make_shared<int>();
  std::uint32_t count_ = 0;
};

TEST_F(ChunkOverflow, a_late_rejection_moves_the_entire_chunk) {
  cluster_.node(2).faults.is_full = true;
  cluster_.node(2).faults.delay = 1s;
  EXPECT_EQ(write(memory_).value(), hdd_);
  cluster_.run(service_.stop());
  EXPECT_EQ(cluster_.shard_count(NodeId{1}) + cluster_.shard_count(NodeId{3}), 0U);
  EXPECT_TRUE(service_.health(hdd_).is_calm());
}

TEST_F(ChunkOverflow, without_memory_the_retry_overflows) {
  cluster_.node(2).faults.is_full = true;
  EXPECT_TRUE(is_overload(write(Hold{}).error()));
  cluster_.advance(10s);
  EXPECT_EQ(write(Hold{}).value(), hdd_);
}

TEST_F(ChunkOverflow, fails_if_all_pools_are_full) {
  cluster_.node(2).faults.is_full = cluster_.node(5).faults.is_full = true;
  EXPECT_EQ(write(memory_).error().code, ErrorCode::NoSpace);
}

TEST_F(ChunkOverflow, an_outage_is_no_reason) {
  cluster_.node(2).faults.is_down = true;
  EXPECT_EQ(write(memory_).value(), Pool{});
}

TEST_F(ChunkOverflow, a_nearly_full_pool_is_avoided_only_without_memory_and_for_a_usable_one) {
  service_.health().set_drives(NodeId{2}, {ring::Space::low});
  EXPECT_EQ(write(memory_).value(), Pool{});
  EXPECT_EQ(write(Hold{}).value(), hdd_);
  service_.health(hdd_).set_drives(NodeId{5}, {ring::Space::none});
  EXPECT_EQ(write(Hold{}).value(), Pool{});
}

}  // namespace
}  // namespace predastore::chunk
