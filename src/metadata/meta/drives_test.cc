// Chunks with several shards on one node: the drives in their layouts, and how many there are.
#include <algorithm>
#include <map>
#include <random>

#include "meta/testing/meta_fixture.h"

namespace predastore::meta {
namespace {

class MetaDrives : public MetaTest {
 protected:
  void start_with(std::size_t nodes, std::uint32_t drives) {
    TestMetaOptions options;
    options.node_count = nodes;
    options.drives = drives;
    start(options);
  }
  // One chunk of the bucket, its roles on these nodes and drives.
  PutObject on(const std::string& key, const std::vector<std::pair<int, int>>& places) {
    PutObject command = objects_.put("b", key, 900, context());
    set(command.layouts.front(), places);
    return command;
  }
  static void set(ChunkLayout& layout, const std::vector<std::pair<int, int>>& places) {
    for (std::size_t role = 0; role < places.size(); ++role) {
      layout.places[role].node = NodeId{static_cast<std::uint64_t>(places[role].first)};
      layout.places[role].drive = ShortDriveId{static_cast<std::uint64_t>(places[role].second)};
    }
  }
  Result<void> store(PutObject command) {
    auto stored = run(service().put_object(std::move(command), soon()));
    if (!stored) return stored.error();
    return {};
  }
  ChunkLayout layout_of(const std::string& key) { return get(key).value().layouts.front(); }
  Result<void> swap(ChunkLayout layout) {
    SwapLayout command;
    command.write_epoch = context().write_epoch;
    layout.generation = next(layout.generation);
    command.layout = std::move(layout);
    return run(service().swap_layout(std::move(command), soon()));
  }
  std::vector<SharedNodes> shared() { return cluster().shared_nodes; }
};

TEST_F(MetaDrives, one_node_holds_a_whole_chunk_on_drives_of_its_own) {
  start_with(1, 3);
  ASSERT_TRUE(store(on("k", {{1, 7}, {1, 8}, {1, 9}})));
  const ChunkLayout stored = layout_of("k");
  EXPECT_EQ(stored.places[1].drive, ShortDriveId{8});
  EXPECT_EQ(shared(), (std::vector<SharedNodes>{{{2, 1}, 3, 1}}));
  EXPECT_EQ(cluster().layout_count, 1U);
}

TEST_F(MetaDrives, two_shards_of_a_chunk_never_share_a_drive) {
  start_with(1, 3);
  EXPECT_EQ(code_of(store(on("k", {{1, 7}, {1, 8}, {1, 7}}))), ErrorCode::InvalidArgument);
  EXPECT_EQ(code_of(store(on("k", {{1, 7}, {1, 8}, {1, 0}}))), ErrorCode::InvalidArgument);
  PutObject command = on("k", {{1, 7}, {1, 8}, {1, 7}});
  command.layouts.front().places[2].is_missing = true;
  ASSERT_TRUE(store(std::move(command)));
  EXPECT_EQ(layout_of("k").places[2].drive, ShortDriveId{}) << "there is no shard on it";
  EXPECT_EQ(cluster().repair_pending, 1U);
  ChunkLayout repaired = layout_of("k");
  repaired.places[2] = {NodeId{1}, WriteId{5}, false, true, ShortDriveId{8}};
  EXPECT_EQ(code_of(swap(repaired)), ErrorCode::InvalidArgument);
  repaired.places[2].drive = ShortDriveId{9};
  ASSERT_TRUE(swap(repaired));
  EXPECT_EQ(cluster().repair_pending, 0U);
}

// So a cluster that was small stores what one does that was made large.
TEST_F(MetaDrives, a_node_with_one_shard_of_a_chunk_needs_no_drive) {
  ASSERT_TRUE(store(on("k", {{1, 7}, {2, 8}, {3, 9}})));
  for (const ShardPlace& place : layout_of("k").places) EXPECT_EQ(place.drive, ShortDriveId{});
  EXPECT_TRUE(shared().empty());
  EXPECT_EQ(cluster().layout_count, 0U);
}

TEST_F(MetaDrives, a_chunk_spreads_over_new_nodes_shard_by_shard) {
  start_with(3, 3);
  ASSERT_TRUE(store(on("k", {{1, 7}, {1, 8}, {1, 9}})));
  ChunkLayout layout = layout_of("k");
  layout.places[1] = {NodeId{2}, WriteId{5}, false, true, ShortDriveId{3}};
  ASSERT_TRUE(swap(layout));
  layout = layout_of("k");
  EXPECT_EQ(layout.places[0].drive, ShortDriveId{7});
  EXPECT_EQ(layout.places[1].drive, ShortDriveId{});
  EXPECT_EQ(shared(), (std::vector<SharedNodes>{{{2, 1}, 2, 1}}));
  layout.places[2] = {NodeId{3}, WriteId{6}, false, true, ShortDriveId{4}};
  ASSERT_TRUE(swap(layout));
  EXPECT_EQ(layout_of("k").places[0].drive, ShortDriveId{});
  EXPECT_TRUE(shared().empty());
}

TEST_F(MetaDrives, a_scheme_needs_as_many_drives_as_a_chunk_has_shards) {
  start_with(2, 2);
  BucketOptions options;
  options.bucket = "b";
  options.rs = RsConfig{2, 2};
  ASSERT_TRUE(run(service().set_bucket_options(options, soon())));
  options.rs = RsConfig{3, 2};
  const auto refused = run(service().set_bucket_options(options, soon()));
  EXPECT_EQ(code_of(refused), ErrorCode::Conflict);
  EXPECT_EQ(refused.error().detail, "the scheme needs 5 drives, the ring has 4");
  RingRecord ring = context().ring;
  ring.slots[0].drives = 1;
  EXPECT_EQ(code_of(run(service().new_ring(ring.epoch, ring, soon()))), ErrorCode::Conflict);
}

// Older builds of a cluster below the level could not read what this one would write.
TEST_F(MetaDrives, below_the_fourth_feature_level_there_is_none_of_it) {
  TestMetaOptions options;
  options.feature_level = FeatureLevel::third;
  start(options);
  RingRecord ring = context().ring;
  ring.algorithm_version = 2;
  EXPECT_EQ(code_of(run(service().new_ring(ring.epoch, ring, soon()))), ErrorCode::Unsupported);
  ASSERT_TRUE(store(on("k", {{1, 0}, {1, 0}, {2, 0}})))
      << "which no builds wrote, and none refused";
  EXPECT_TRUE(shared().empty());
}

// Apply counts as it goes; here all layouts are counted anew after each change.
TEST_F(MetaDrives, the_counts_are_those_of_the_layouts) {
  start_with(3, 3);
  std::mt19937 random{7};
  const auto below = [&random](unsigned bound) { return static_cast<int>(random() % bound); };
  const auto places = [&below] {
    std::vector<std::pair<int, int>> made;
    for (int role = 0; role < 3; ++role) made.emplace_back(1 + below(3), 1 + role);
    return made;
  };
  for (int i = 0; i < 300; ++i) {
    const std::string key = std::to_string(below(12));
    if (below(4) == 0) {
      ASSERT_TRUE(erase(key));
    } else if (const auto found = get(key); found && below(2) == 0) {
      ChunkLayout layout = found->layouts.front();
      set(layout, places());
      for (ShardPlace& place : layout.places) place.write_id = WriteId{random()};
      ASSERT_TRUE(swap(layout));
    } else {
      ASSERT_TRUE(store(on(key, places())));
    }
    if (below(8) == 0) {
      run(meta_->advance(2));
      std::vector<std::uint64_t> ids;
      const auto items = run(service().garbage_queue(50, soon())).value();
      for (const GarbageItem& item : items) ids.push_back(item.id);
      ASSERT_TRUE(run(service().garbage_done(std::move(ids), soon())));
    }
    if (cluster().garbage_pending > 0) continue;  // deleted chunks count until then
    std::map<std::size_t, std::uint64_t> expected;
    const auto layouts = run(service().layouts_after({}, 4096, soon())).value();
    for (const ChunkLayout& layout : layouts) {
      std::map<NodeId, std::size_t> held;
      std::size_t most = 0;
      for (const ShardPlace& place : layout.places) most = std::max(most, ++held[place.node]);
      if (most > 1) ++expected[most];
    }
    std::map<std::size_t, std::uint64_t> counted;
    for (const SharedNodes& each : shared()) counted[each.shards] = each.chunks;
    ASSERT_EQ(counted, expected);
  }
}

}  // namespace
}  // namespace predastore::meta
