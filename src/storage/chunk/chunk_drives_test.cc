// Chunks with several shards on one node, each on a drive of its own.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>

#include "chunk/shard_drives.h"
#include "chunk/testing/test_cluster.h"

namespace predastore::chunk {
namespace {

using testing::bytes_of;
using testing::joined;
using testing::target_of;
using testing::TestCluster;
using testing::write_chunk;

class ChunkDrives : public ::testing::Test {
 protected:
  void make(std::uint32_t node_count, std::uint64_t drive_count) {
    cluster_ = std::make_unique<TestCluster>(node_count);
    cluster_->set_drives(drive_count);
    ChunkOptions options;
    options.self = NodeId{1};
    service_ = std::make_unique<ChunkService>(
        cluster_->env(), *cluster_, options,
        [this](const ShardKey& key) { damaged_.insert(key.role.value()); });
  }
  void TearDown() override {
    if (service_) cluster_->run(service_->stop());
    service_.reset();
  }
  Result<ChunkLayout> write(RsConfig rs, std::uint32_t number, const std::string& bytes) {
    return cluster_->run(write_chunk(*service_, target_of(*cluster_, rs, number), bytes));
  }
  std::string read(const ChunkLayout& layout) {
    auto bytes = cluster_->run(service_->read(layout, 0, layout.size_bytes, cluster_->in(1min)));
    return bytes ? joined(*bytes) : bytes.error().to_string();
  }
  Result<ChunkLayout> rebuild(const ChunkLayout& layout, std::uint8_t role, NodeId node) {
    RebuildRequest request;
    request.layout = layout;
    request.incarnation = Incarnation{9};
    request.write_epoch = WriteEpoch{6};
    request.targets.push_back({ShardRole{role}, node});
    return cluster_->run(service_->rebuild(std::move(request), cluster_->in(1min)));
  }
  static std::size_t missing_count(const ChunkLayout& layout) {
    return static_cast<std::size_t>(
        std::ranges::count(layout.places, true, &ShardPlace::is_missing));
  }
  // Each stored shard that shares its node is on a drive of its own.
  static void expect_apart(const ChunkLayout& layout) {
    ChunkLayout settled = layout;
    EXPECT_TRUE(settle_drives(settled).empty());
    EXPECT_EQ(settled, layout);
  }

  std::unique_ptr<TestCluster> cluster_;
  std::unique_ptr<ChunkService> service_;
  std::set<std::uint8_t> damaged_;
};

const std::string kBytes = bytes_of(500'000, 3);

TEST_F(ChunkDrives, the_layout_names_the_drives_of_shards_that_share_a_node) {
  make(1, 3);
  const auto alone = write({2, 1}, 1, kBytes).value();
  std::set<std::uint64_t> drives;
  for (const ShardPlace& place : alone.places) drives.insert(place.drive.value());
  EXPECT_EQ(drives, (std::set<std::uint64_t>{1, 2, 3}));
  EXPECT_EQ(read(alone), kBytes);
  make(2, 2);
  const auto two = write({2, 1}, 1, kBytes).value();
  expect_apart(two);
  for (const ShardPlace& place : two.places) {
    const bool shares = std::ranges::count(two.places, place.node, &ShardPlace::node) > 1;
    EXPECT_EQ(place.drive != ShortDriveId{}, shares);
  }
}

TEST_F(ChunkDrives, writes_and_reads_go_on_without_any_one_drive) {
  make(1, 3);
  const auto before = write({2, 1}, 1, kBytes).value();
  for (std::uint64_t dead = 1; dead <= 3; ++dead) {
    cluster_->node(1).faults.dead_drives = {dead};
    EXPECT_EQ(read(before), kBytes);
    const Instant begun = cluster_->clock().now();
    const auto layout = write({2, 1}, static_cast<std::uint32_t>(1 + dead), kBytes);
    ASSERT_TRUE(layout) << layout.error().to_string();
    EXPECT_EQ(missing_count(*layout), 1U);
    expect_apart(*layout);
    EXPECT_LT(cluster_->clock().now() - begun, 1s);
    EXPECT_EQ(read(*layout), kBytes);
    EXPECT_TRUE(service_->health().is_good(NodeId{1}, NodeUse::write));
  }
  cluster_->node(1).faults.dead_drives = {1, 2};
  EXPECT_EQ(write({2, 1}, 9, kBytes).error().code, ErrorCode::Unavailable);
}

// The quorum is counted over drives. A DriveSet that put two shards on one would be found out.
TEST_F(ChunkDrives, two_shards_on_one_drive_count_as_one) {
  make(1, 3);
  cluster_->node(1).faults.shares_drives = true;
  EXPECT_EQ(write({2, 1}, 1, kBytes).error().code, ErrorCode::Unavailable);
  make(2, 2);
  cluster_->node(1).faults.shares_drives = true;
  cluster_->node(2).faults.shares_drives = true;
  const auto layout = write({2, 1}, 1, kBytes).value();
  EXPECT_EQ(missing_count(layout), 1U);
  expect_apart(layout);
  EXPECT_EQ(read(layout), kBytes);
}

// Data without redundancy would pile up there, since nobody repairs a full drive.
TEST_F(ChunkDrives, a_full_drive_without_another_one_refuses_the_chunk) {
  make(1, 3);
  cluster_->node(1).faults.dead_drives = {2};
  cluster_->node(1).faults.is_drive_full = true;
  EXPECT_EQ(write({2, 1}, 1, kBytes).error().code, ErrorCode::NoSpace);
  make(1, 4);
  cluster_->node(1).faults.dead_drives = {2};
  EXPECT_EQ(missing_count(write({2, 1}, 1, kBytes).value()), 0U);
}

TEST_F(ChunkDrives, a_hanging_drive_does_not_tell_against_its_node) {
  make(2, 2);
  cluster_->node(2).faults.hanging_drives = {2};
  for (std::uint32_t number = 1; number < 9; ++number) {
    const auto layout = write({2, 1}, number, kBytes).value();
    EXPECT_LE(missing_count(layout), 1U);
    EXPECT_TRUE(service_->health().is_good(NodeId{2}, NodeUse::write));
    EXPECT_EQ(read(layout), kBytes);
    // After the first time-out or hedge the drive is left alone, and the others are asked.
    const Instant begun = cluster_->clock().now();
    EXPECT_EQ(read(layout), kBytes);
    EXPECT_LT(cluster_->clock().now() - begun, 1s);
  }
}

TEST_F(ChunkDrives, a_node_that_is_away_is_known_after_one_chunk) {
  make(2, 2);
  cluster_->node(2).faults.is_down = true;
  std::size_t written = 0;
  for (std::uint32_t number = 1; number < 9; ++number)
    written += write({2, 1}, number, kBytes) ? 1 : 0;
  EXPECT_FALSE(service_->health().is_good(NodeId{2}, NodeUse::write));
  // Node 1 has two drives, and two shards are the quorum.
  EXPECT_EQ(written, 8U);
}

TEST_F(ChunkDrives, a_rebuilt_shard_stays_apart_and_brings_the_drives_of_the_others) {
  make(2, 2);
  auto layout = write({2, 1}, 1, kBytes).value();
  // The node with one shard gets a second one, so that both need their drives in the layout.
  const auto shares = [&layout](const ShardPlace& place) {
    return std::ranges::count(layout.places, place.node, &ShardPlace::node) > 1;
  };
  const auto role = static_cast<std::uint8_t>(std::ranges::find_if(layout.places, shares) -
                                              layout.places.begin());
  const NodeId other{layout.places[role].node == NodeId{1} ? 2U : 1U};
  layout.places[role] = {.node = other, .write_id = WriteId{}, .is_missing = true};
  const auto rebuilt = rebuild(layout, role, other);
  // The shard that was alone did not tell its drive, and its node does now.
  ASSERT_TRUE(rebuilt) << rebuilt.error().to_string();
  EXPECT_EQ(missing_count(*rebuilt), 0U);
  EXPECT_EQ(std::ranges::count(rebuilt->places, other, &ShardPlace::node), 2);
  expect_apart(*rebuilt);
  EXPECT_EQ(read(*rebuilt), kBytes);
}

TEST_F(ChunkDrives, a_rebuild_without_a_free_drive_waits) {
  make(1, 3);
  cluster_->node(1).faults.dead_drives = {3};
  const auto layout = write({2, 1}, 1, kBytes).value();
  const auto missing = std::ranges::find(layout.places, true, &ShardPlace::is_missing);
  const auto role = static_cast<std::uint8_t>(missing - layout.places.begin());
  EXPECT_EQ(rebuild(layout, role, NodeId{1}).error().code, ErrorCode::Unavailable);
  EXPECT_TRUE(service_->health().is_good(NodeId{1}, NodeUse::write));
  cluster_->heal();
  const auto rebuilt = rebuild(layout, role, NodeId{1}).value();
  EXPECT_EQ(missing_count(rebuilt), 0U);
  expect_apart(rebuilt);
}

TEST_F(ChunkDrives, a_shard_that_its_node_has_lost_is_reported_and_not_named) {
  make(2, 2);
  auto layout = write({2, 1}, 1, kBytes).value();
  const auto alone = [&layout](const ShardPlace& place) {
    return std::ranges::count(layout.places, place.node, &ShardPlace::node) == 1;
  };
  const auto lost =
      static_cast<std::uint8_t>(std::ranges::find_if(layout.places, alone) - layout.places.begin());
  const NodeId node = layout.places[lost].node;
  std::erase_if(cluster_->node(node).drives,
                [lost](const auto& held) { return held.first.role.value() == lost; });
  const auto role = static_cast<std::uint8_t>(lost == 0 ? 1 : 0);
  EXPECT_EQ(rebuild(layout, role, node).error().code, ErrorCode::Conflict);
  EXPECT_EQ(damaged_, std::set<std::uint8_t>{lost});
}

}  // namespace
}  // namespace predastore::chunk
