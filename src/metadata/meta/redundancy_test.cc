#include "meta/redundancy.h"

#include "meta/testing/meta_fixture.h"

namespace predastore::meta {
namespace {

class MetaRedundancy : public MetaTest {
 protected:
  Result<ObjectRecord> put_narrowed(const std::string& key) {
    WriteContext narrow = context();
    narrow.bucket.rs = {1, 1};
    return run(service().put_object(objects_.put("b", key, 2500, narrow), soon()));
  }
  std::vector<Conversion> conversions() {
    return run(fetch_conversions(&service(), {}, 100, soon())).value();
  }
  // Replaces the part of "k" by one whose chunks lack `missing` of their four shards.
  Result<void> move_part(std::size_t missing, bool is_relink) {
    WriteContext wide = context();
    wide.bucket.rs = {2, 2};
    const ObjectPart part = objects_.part(2500);
    MoveParts move;
    move.bucket = "b";
    move.key = "k";
    move.incarnation = wide.bucket.incarnation;
    move.write_epoch = wide.write_epoch;
    move.moves = {{get("k").value().record.parts.front().object_id, part.object_id}};
    move.layouts = objects_.layouts(part, wide);
    for (std::size_t role = 0; role < missing; ++role)
      move.layouts.back().places[role] = {NodeId{role + 1}, WriteId{}, true};
    move.is_relink = is_relink;
    return run(service().move_parts(std::move(move), soon()));
  }
  // The test objects are on nodes 1 to 3, of which two then share a zone.
  void assign_zones(const std::vector<std::string>& zones) {
    RingRecord ring = cluster().ring;
    for (RingSlot& slot : ring.slots) slot.zone = zones.at(slot.node.value() - 1);
    ASSERT_TRUE(run(service().new_ring(ring.epoch, ring, soon())));
  }
  void check_all_layouts() {
    while (run(check_placement(&service(), 2, soon()))) {
    }
    ASSERT_TRUE(cluster().is_placement_checked);
  }
};

TEST_F(MetaRedundancy, a_move_needs_all_shards_and_a_relink_only_k) {
  ASSERT_TRUE(put("k"));
  EXPECT_EQ(code_of(move_part(1, false)), ErrorCode::StaleEpoch);
  EXPECT_TRUE(move_part(0, false));
  EXPECT_FALSE(move_part(3, true));
  EXPECT_TRUE(move_part(2, true));
  EXPECT_EQ(cluster().repair_pending, 1U);
}

TEST_F(MetaRedundancy, earlier_levels_replay_as_before) {
  TestMetaOptions options;
  options.feature_level = FeatureLevel::eleventh;
  start(options);
  ASSERT_TRUE(put_narrowed("k"));
  EXPECT_EQ(cluster().conversion_pending, 0U);
  EXPECT_TRUE(move_part(1, false));
}

TEST_F(MetaRedundancy, a_key_stays_queued_if_it_is_written_or_renamed_during_its_conversion) {
  ASSERT_TRUE(put("whole"));
  ASSERT_TRUE(put_narrowed("k"));
  const Conversion first = conversions().at(0);
  EXPECT_EQ(first.key, "k");
  EXPECT_EQ(first.width, 3U);
  ASSERT_TRUE(put_narrowed("k"));
  ASSERT_TRUE(run(finish_conversion(&service(), first, soon())));
  EXPECT_EQ(cluster().conversion_pending, 1U);

  RenameObject rename;
  rename.bucket = "b";
  rename.source = "k";
  rename.key = "renamed";
  ASSERT_TRUE(run(service().rename_object(rename, soon())));
  ASSERT_TRUE(run(finish_conversion(&service(), conversions().at(0), soon())));
  ASSERT_EQ(conversions().size(), 1U);
  EXPECT_EQ(conversions().at(0).key, "renamed");
  EXPECT_EQ(cluster().conversion_pending, 1U);
}

TEST_F(MetaRedundancy, misplaced_chunks_are_counted_when_stored_deleted_or_the_zones_change) {
  TestMetaOptions options;
  options.node_count = 4;
  start(options);
  ASSERT_TRUE(put("old"));
  ASSERT_TRUE(put("deleted"));
  ASSERT_TRUE(erase("deleted"));
  EXPECT_TRUE(cluster().is_placement_checked);
  assign_zones({"a", "a", "b", "c"});
  EXPECT_FALSE(cluster().is_placement_checked);
  ASSERT_TRUE(put("new"));
  EXPECT_EQ(cluster().misplaced_count, 3U);
  check_all_layouts();
  EXPECT_EQ(cluster().misplaced_count, 6U);
  EXPECT_EQ(cluster().misplaced_by_pool.at("default"), 6U);
  ASSERT_TRUE(erase("new"));
  EXPECT_EQ(run(fetch_misplaced(&service(), {}, 100, soon())).value(), get("old")->layouts);
  assign_zones({"a", "b", "c", "c"});
  check_all_layouts();
  EXPECT_EQ(cluster().misplaced_count, 0U);
  EXPECT_EQ(cluster().misplaced_by_pool.at("default"), 0U);
}

}  // namespace
}  // namespace predastore::meta
