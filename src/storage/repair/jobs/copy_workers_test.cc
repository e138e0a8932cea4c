#include "repair/jobs/copy_workers.h"

#include <gtest/gtest.h>

#include <map>
#include <memory>

#include "base/text.h"
#include "repair/jobs/chunk_copy.h"
#include "repair/jobs/class_transition.h"
#include "repair/testing/job_fixture.h"

namespace predastore::repair::job_testing {
namespace {

// One node's access to the shards of the cluster. It counts the traffic through that node.
class MeteredNode final : public shard::ShardService {
 public:
  explicit MeteredNode(TestCluster& cluster)
      : chunks(cluster.env(), *this, chunk::ChunkOptions{}), cluster_(cluster) {}

  Task<Result<std::unique_ptr<shard::ShardWriter>>> create(NodeId node, shard::PooledKey key,
                                                           shard::ShardStamp stamp, RoleSet apart,
                                                           Instant deadline) override {
    ++written_shards;
    return cluster_.create(node, key, stamp, apart, deadline);
  }
  Task<Result<std::vector<shard::Segment>>> fetch(NodeId node, shard::PooledKey key,
                                                  WriteId write_id, SegmentIndex first,
                                                  std::uint16_t count, Instant deadline) override {
    PREDA_CO_TRY(auto segments,
                 co_await cluster_.fetch(node, key, write_id, first, count, deadline));
    for (const shard::Segment& segment : segments) read_bytes += segment.logical_size_bytes;
    co_return segments;
  }
  Task<Result<shard::ShardInfo>> stat(NodeId node, shard::PooledKey key,
                                      Instant deadline) override {
    return cluster_.stat(node, key, deadline);
  }
  Task<Result<void>> remove(NodeId node, std::vector<shard::ShardRemoval> removals,
                            Instant deadline) override {
    return cluster_.remove(node, std::move(removals), deadline);
  }

  chunk::ChunkService chunks;
  std::uint64_t read_bytes = 0;
  std::uint64_t written_shards = 0;

 private:
  TestCluster& cluster_;
};

// Node 1 leads. Orders and responses pass through their encodings.
class CopyWorkersTest : public JobTest, public HealNodes {
 protected:
  CopyWorkersTest() {
    for (std::uint64_t id = 1; id <= 6; ++id) nodes_.try_emplace(NodeId{id}, cluster_);
  }
  ~CopyWorkersTest() override {
    for (auto& [id, node] : nodes_) cluster_.run(node.chunks.stop());
  }

  Task<std::set<NodeId>> up(Instant) override {
    std::set<NodeId> all;
    for (const auto& entry : nodes_) all.insert(entry.first);
    co_return all;
  }
  PoolCapacities capacities() const override { return {{Pool{}, capacities_}}; }
  Task<Result<RepairAnswer>> repair(NodeId, RepairOrder, Instant) override {
    co_return make_error(ErrorCode::Unsupported, "repair");
  }
  Task<Result<BatchAnswers>> repair_batch(NodeId, RepairBatch, Instant) override {
    co_return make_error(ErrorCode::Unsupported, "repair");
  }
  Task<Result<std::uint64_t>> move_chunk(NodeId, MoveOrder, Instant) override {
    co_return make_error(ErrorCode::Unsupported, "move");
  }
  Task<Result<CopiedChunk>> copy_chunk(NodeId worker, CopyOrder order, Instant) override {
    EXPECT_TRUE(targets_.insert(chunk_key(order.target.object_id, order.target.chunk_index)).second)
        << "two workers wrote one chunk";
    CopyOrder received = decode_copy_order(as_bytes(encode_copy_order(order))).value();
    in_flight_max_ = std::max(in_flight_max_, ++in_flight_);
    const auto copied = co_await execute_copy_order(cluster_.env(), &meta(),
                                                    &nodes_.at(worker).chunks, std::move(received));
    --in_flight_;
    if (worker == stopping_) co_return make_error(ErrorCode::Cancelled, "stopping");
    if (!copied) co_return copied.error();
    co_return decode_copied_chunk(as_bytes(encode_copied_chunk(*copied)));
  }

  MeteredNode& leader() { return nodes_.at(NodeId{1}); }
  void put_many(unsigned count, std::size_t size_bytes) {
    for (unsigned i = 0; i < count; ++i) put("k" + std::to_string(i), {size_bytes}, i);
  }
  Result<void> migrate_to(RsConfig rs) { return migrate_to(rs, runner_); }
  Result<void> migrate_to(RsConfig rs, jobs::JobRunner& runner) {
    set_scheme(rs);
    RsMigrationOptions options = few_passes();
    options.moves.copy.workers = &workers_;
    RsMigration migration{cluster_.env(), options, meta(), leader().chunks};
    jobs::JobControl control = claimed(runner);
    auto done = run(migration.run(&control));
    progress_ = control.progress();
    return done;
  }

  std::map<NodeId, MeteredNode> nodes_;
  NodeCapacities capacities_;
  jobs::ClientLoad load_;
  NodeId stopping_;
  std::set<std::string> targets_;
  std::size_t in_flight_ = 0;
  std::size_t in_flight_max_ = 0;
  CopyWorkers workers_{cluster_.env(), meta(), *this, [this] { return load_; }};
};

TEST_F(CopyWorkersTest, every_node_carries_a_share_of_the_bytes_of_a_migration) {
  constexpr std::uint64_t kObjects = 48;
  constexpr std::uint64_t kBytes = 200'000;
  put_many(kObjects, kBytes);
  ASSERT_TRUE(migrate_to({3, 2}));
  EXPECT_EQ(progress_.bytes_done, kObjects * kBytes);
  std::uint64_t read_bytes = 0;
  for (const auto& [id, node] : nodes_) {
    read_bytes += node.read_bytes;
    EXPECT_GE(node.read_bytes, kObjects * kBytes / 16) << id.value();
    EXPECT_LE(node.read_bytes, kObjects * kBytes / 3) << id.value();
  }
  EXPECT_GE(read_bytes, kObjects * kBytes);
  EXPECT_LE(read_bytes, kObjects * kBytes * 11 / 10);
  EXPECT_LE(leader().written_shards, kObjects * 5 / 3);
  remove_garbage();
  for (unsigned i = 0; i < kObjects; ++i) {
    expect_scheme("k" + std::to_string(i), {3, 2});
    expect_bytes("k" + std::to_string(i), bytes_of(kBytes, i));
  }
}

TEST_F(CopyWorkersTest, concurrency_grows_with_nodes_and_drives_and_yields_to_clients) {
  put_many(40, 1000);
  for (std::uint64_t id = 1; id <= 6; ++id) cluster_.node(id).faults.delay = 20ms;
  const auto concurrency_of_migration_to = [this](RsConfig rs) {
    cluster_.advance(2s);
    in_flight_max_ = 0;
    EXPECT_TRUE(migrate_to(rs));
    return in_flight_max_;
  };
  EXPECT_EQ(concurrency_of_migration_to({1, 1}), 12U);
  load_.in_flight = 1;
  EXPECT_EQ(concurrency_of_migration_to({2, 1}), 6U);
  for (const auto& [id, node] : nodes_) capacities_[id].drives = 16;
  EXPECT_EQ(concurrency_of_migration_to({1, 1}), 24U);
}

TEST_F(CopyWorkersTest, the_md5_of_a_part_is_verified_across_workers) {
  put("good", {2 * kChunkBytes + 77}, 1);
  const auto context = run(meta().write_context("b", soon())).value();
  meta::PutObject command;
  command.bucket = "b";
  command.key = "wrong";
  command.record = find("good").record;
  command.record.parts = {
      put_part(context, "wrong", 0, bytes_of(2 * kChunkBytes + 77, 2), &command.layouts)};
  command.record.parts[0].etag_md5 = std::string(16, 'x');
  command.write_epoch = context.write_epoch;
  ASSERT_TRUE(run(meta().put_object(command, soon())));
  ASSERT_FALSE(migrate_to({3, 2}));
  EXPECT_NE(progress_.detail.find("MD5 mismatch"), std::string::npos) << progress_.detail;
  expect_scheme("wrong", {2, 1});
  expect_scheme("good", {3, 2});
  expect_bytes("good", bytes_of(2 * kChunkBytes + 77, 1));
}

TEST_F(CopyWorkersTest, objects_of_a_worker_that_stops_are_migrated_by_others) {
  put_many(24, 1000);
  stopping_ = NodeId{3};
  ASSERT_TRUE(migrate_to({3, 2}));
  EXPECT_EQ(progress_.errors, 0U);
  EXPECT_EQ(progress_.items_done, 24U);
  for (unsigned i = 0; i < 24; ++i) expect_scheme("k" + std::to_string(i), {3, 2});
}

TEST_F(CopyWorkersTest, the_job_rate_limits_all_workers_together) {
  put_many(6, 100'000);
  jobs::JobRunnerOptions limited = runner_options();
  limited.bytes_per_second = 100'000;
  jobs::JobRunner runner{cluster_.env(), limited, meta(), [] { return true; }};
  ASSERT_TRUE(run(meta::settings::kJobRate.put(meta(), limited.bytes_per_second, soon())));
  const Instant began = cluster_.clock().now();
  ASSERT_TRUE(migrate_to({1, 1}, runner));
  EXPECT_GT(cluster_.clock().now() - began, 11s);  // 12 shards
}

TEST_F(CopyWorkersTest, a_class_transition_runs_on_the_workers) {
  constexpr std::size_t kBytes = 4 * kChunkBytes;
  ASSERT_TRUE(set_class("STANDARD_IA", RsConfig{3, 2}, Compression::zstd));
  const ObjectRecord version = put("k", {kBytes}, 1);
  jobs::JobControl control = claimed();
  const auto moved = run(transition_version(cluster_.env(), &meta(), &leader().chunks, &control,
                                            {"b", "k", version, "STANDARD_IA"}, {&workers_}));
  EXPECT_EQ(moved.value(), kBytes);
  EXPECT_LE(leader().read_bytes, kBytes / 2);
  remove_garbage();
  expect_scheme("k", {3, 2});
  expect_bytes("k", bytes_of(kBytes, 1));
}

TEST(CopyMessages, keep_their_format_and_are_rejected_if_truncated) {
  const std::string chunk_hex = std::string(64, '0') + "02000000" + "0100" + "03000000" +
                                "0400000000000000" + "0500000000000000";
  const std::string md5_hex = "1a0000000123456789abcdeffedcba987654321002000000000000006869";
  CopyOrder order;
  order.target.chunk_index = ChunkIndex{2};
  order.target.rs = {1, 0};
  order.target.ring_epoch = RingEpoch{3};
  order.target.placement_hash = 4;
  order.target.write_epoch = WriteEpoch{5};
  order.target.incarnation = Incarnation{6};
  order.target.compression = Compression::lz4;
  order.target.candidates = {NodeId{7}};
  order.md5.update(as_bytes("hi"));
  const std::string request = encode_copy_order(order);
  EXPECT_EQ(to_hex(as_bytes(request)), std::string(64, '0') + chunk_hex + "0600000000000000" +
                                           "02" + "01000000" + "0700000000000000" + md5_hex);
  CopiedChunk copied{{ObjectId{},
                      ChunkIndex{2},
                      6,
                      RsConfig{1, 0},
                      RingEpoch{3},
                      4,
                      Generation{1},
                      WriteEpoch{5},
                      7,
                      {}},
                     order.md5};
  copied.layout.places.push_back({NodeId{8}, WriteId{9}, false, true, ShortDriveId{10}});
  const std::string response = encode_copied_chunk(copied);
  EXPECT_EQ(to_hex(as_bytes(response)),
            chunk_hex + "0600000000000000" + "01000000" + "0700000000000000" + "0800000000000000" +
                "0900000000000000" + "0a00000000000000" + "02" + md5_hex);
  CopiedChunk decoded = decode_copied_chunk(as_bytes(response)).value();
  EXPECT_EQ(decoded.layout, copied.layout);
  decoded.md5.update(as_bytes(" there"));
  EXPECT_EQ(decoded.md5.finish(), digest::md5("hi there"));
  for (std::size_t size = 0; size < request.size(); ++size)
    EXPECT_FALSE(decode_copy_order(as_bytes(request).first(size))) << size;
  for (std::size_t size = 0; size < response.size(); ++size)
    EXPECT_FALSE(decode_copied_chunk(as_bytes(response).first(size))) << size;
}

}  // namespace
}  // namespace predastore::repair::job_testing
