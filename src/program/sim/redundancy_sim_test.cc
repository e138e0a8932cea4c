// Client writes and repair on clusters with a node that is down, full or without drives.
#include <gmock/gmock.h>

#include "meta/settings.h"
#include "repair/healing/repair_settings.h"
#include "sim/testing/object_cluster.h"

namespace predastore::sim {
namespace {

class Redundancy : public ObjectCluster {
 protected:
  void start_with_bucket(std::size_t count, RsConfig rs = {2, 1}) {
    start(count);
    create_bucket("b", rs);
    put_each_form("b", "before");
  }
  void put_many(const std::string& prefix) {
    for (int i = 0; i < 4; ++i) put_each_form("b", prefix + std::to_string(i));
  }
  void kill(std::size_t machine) { cluster_->kill(machine, Cluster::Death::power); }
  void fail_drive(std::size_t machine, const std::string& drive) {
    cluster_->disk(machine).hook = [drive](DiskOperation, const std::string& path) -> Result<void> {
      if (path.find(drive) == std::string::npos) return {};
      return make_error(ErrorCode::Io, "the drive is dead");
    };
  }
  // Machine i is in zone i % 3.
  void assign_zones() {
    RingRecord ring = state().ring;
    for (RingSlot& slot : ring.slots) slot.zone = "z" + std::to_string((slot.node.value() - 1) % 3);
    ASSERT_TRUE(run(meta().new_ring(ring.epoch, ring, soon())));
  }
  bool tolerates_a_zone() { return verdict().tolerances.zone.count == 1; }
  bool is_any_on(std::size_t machine) {
    return std::ranges::any_of(layouts(), [&](const ChunkLayout& layout) {
      return std::ranges::any_of(layout.places, [&](const ShardPlace& place) {
        return place.is_stored && place.node == cluster_->node_of(machine);
      });
    });
  }
};

TEST_F(Redundancy, writes_during_an_outage_survive_a_second_failure_and_are_converted) {
  start_with_bucket(3);
  kill(2);
  put_many("during");
  pass(5s);
  put_many("later");
  EXPECT_EQ(state().repair_pending, 0U);
  EXPECT_EQ(state().conversion_pending, 24U);
  replace_drive(1);
  cluster_->start(2);
  pass(3s);
  EXPECT_EQ(count_unreadable(), 0U);
  cluster_->start(1);
  EXPECT_TRUE(holds_within(120s, [this] { return all_have_scheme({2, 1}); }));
  EXPECT_TRUE(holds_within(60s, [this] { return count_unreferenced() == 0; }));
  EXPECT_EQ(state().conversion_pending, 0U);
  EXPECT_EQ(count_unreadable(), 0U);
}

TEST_F(Redundancy, a_migration_that_an_old_release_has_requested_is_started) {
  start_with_bucket(3);
  const auto& requests = meta::settings::kMigrationRequest;
  ASSERT_TRUE(run(requests.put(meta(), 1, soon(), "b")));
  EXPECT_TRUE(
      holds_within(120s, [&] { return run(requests.list(meta(), soon())).value().empty(); }));
  const auto jobs = run(meta().jobs(soon())).value();
  EXPECT_EQ(std::ranges::count(jobs, JobKind::rs_migrate, &JobRecord::kind), 1);
}

TEST_F(Redundancy, no_conversion_starts_during_a_known_outage) {
  start_with_bucket(3);
  kill(2);
  pass(5s);  // the leader caches which nodes are up
  put_each_form("b", "during");
  pass(5s);
  EXPECT_GT(state().conversion_pending, 0U);
  EXPECT_TRUE(run(meta().jobs(soon())).value().empty());
}

TEST_F(Redundancy, a_narrowed_write_does_not_make_a_readable_cluster_unavailable) {
  tunables_.rs = {3, 2};
  start_with_bucket(5, {3, 2});
  kill(3);
  kill(4);
  pass(5s);
  put_each_form("b", "during");
  ASSERT_GT(state().conversion_pending, 0U);
  EXPECT_EQ(count_unreadable(), 0U);
  EXPECT_EQ(verdict().state, cluster::State::degraded);
  EXPECT_THAT(verdict().reasons(), ::testing::Contains(::testing::HasSubstr("before this outage")));
}

TEST_F(Redundancy, the_setting_allows_or_rejects_writes_without_a_spare_shard) {
  start_with_bucket(3);
  kill(2);
  ASSERT_TRUE(run(meta::settings::kDegradedWrites.put(meta(), "reject", soon())));
  EXPECT_EQ(put("b", "rejected").error().code, ErrorCode::Unavailable);
  ASSERT_TRUE(run(meta::settings::kDegradedWrites.put(meta(), "allow", soon())));
  ASSERT_TRUE(put("b", "allowed"));
  EXPECT_GT(state().repair_pending, 0U);
  EXPECT_EQ(state().conversion_pending, 0U);
}

TEST_F(Redundancy, a_single_node_narrows_its_scheme_while_a_drive_is_dead) {
  tunables_.drive_count = 3;
  start_with_bucket(1);
  fail_drive(0, "/drives/2");
  ASSERT_TRUE(put("b", "finds the fault"));
  const std::uint64_t incomplete = state().repair_pending;
  put_many("during");
  EXPECT_EQ(state().repair_pending, incomplete);
  EXPECT_GE(state().conversion_pending, 12U);
  EXPECT_EQ(count_unreadable(), 0U);
}

TEST_F(Redundancy, a_full_node_without_a_substitute_rejects_writes_and_status_says_so) {
  start_with_bucket(3);
  fill(2);
  pass(2s);
  for (int i = 0; i < 3; ++i) {
    EXPECT_EQ(put("b", "k").error().code, ErrorCode::NoSpace);
    pass(2s);
  }
  EXPECT_TRUE(all_have_scheme({2, 1}));
  EXPECT_FALSE(is_writable(verdict()));
  make_room(2);
  EXPECT_TRUE(holds_within(30s, [this] { return put("b", "k").has_value(); }));
  EXPECT_TRUE(all_have_scheme({2, 1}));
}

TEST_F(Redundancy, a_full_node_with_a_substitute_costs_no_write_and_no_shard) {
  start_with_bucket(4);
  fill(3);
  put_many("during");
  EXPECT_TRUE(all_have_scheme({2, 1}));
  EXPECT_TRUE(is_writable(verdict()));
}

TEST_F(Redundancy, shards_that_no_longer_fit_on_their_node_are_rebuilt_elsewhere) {
  start_with_bucket(4);
  put_many("k");
  replace_drive(3);
  fill(3);
  cluster_->start(3);
  EXPECT_TRUE(holds_within(60s, [this] { return !is_any_on(3) && state().repair_pending == 0; }));
  kill(1);
  EXPECT_EQ(count_unreadable(), 0U);
}

TEST_F(Redundancy, a_running_node_without_drives_is_rebuilt_after_the_delay) {
  start_with_bucket(4);
  ASSERT_TRUE(run(meta::settings::kRebuildAfter.put(meta(), 5, soon())));
  put_many("k");
  fail_drive(3, "/drives/0");
  // Requests reveal the failure.
  ASSERT_TRUE(holds_within(
      120s, [this] { return put("b", "during") && verdict().state == cluster::State::degraded; }));
  EXPECT_TRUE(
      holds_within(60s, [this] { return !is_any_on(3) && verdict().tolerances.node.count == 1; }));
  EXPECT_THAT(verdict().warnings(), ::testing::Contains(::testing::HasSubstr("were rebuilt")));
  kill(1);
  EXPECT_EQ(count_unreadable(), 0U);
}

TEST_F(Redundancy, substitutes_stay_in_their_zone) {
  start(6);
  assign_zones();
  create_bucket("b", {2, 1});
  kill(1);
  put_many("during");
  EXPECT_EQ(state().misplaced_count, 0U);
  cluster_->start(1);
  EXPECT_TRUE(holds_within(60s, [this] { return tolerates_a_zone(); }));
  EXPECT_EQ(verdict().may_fail.phrase, "any 1 node, or any 1 zone");
}

TEST_F(Redundancy, chunks_that_were_written_without_a_zone_are_spread_when_it_returns) {
  start(6);
  assign_zones();
  create_bucket("b", {2, 1});
  kill(1);
  kill(4);
  put_many("during");
  EXPECT_GT(state().misplaced_count, 0U);
  EXPECT_FALSE(tolerates_a_zone());
  cluster_->start(1);
  cluster_->start(4);
  ASSERT_TRUE(holds_within(90s, [this] { return tolerates_a_zone(); }));
  kill(2);
  kill(5);
  pass(3s);
  EXPECT_EQ(count_unreadable(), 0U);
}

TEST_F(Redundancy, a_full_zone_rejects_writes_until_it_has_space) {
  start(4);
  assign_zones();
  create_bucket("b", {2, 1});
  fill(2);
  for (int attempt = 0; attempt < 3; ++attempt) {
    pass(6s);
    const Result<void> stored = put("b", "rejected");
    ASSERT_FALSE(stored);
    EXPECT_EQ(stored.error().code, ErrorCode::NoSpace) << stored.error().to_string();
  }
  EXPECT_FALSE(is_writable(verdict()));
  EXPECT_THAT(verdict().reasons(), ::testing::Contains(::testing::HasSubstr("a zone is full")));
  make_room(2);
  pass(6s);
  put_each_form("b", "accepted");
  EXPECT_EQ(state().misplaced_count, 0U);
}

TEST_F(Redundancy, an_upgraded_cluster_keeps_writing_beside_a_full_zone) {
  tunables_.first_level = FeatureLevel::twenty_second;
  start(4);
  assign_zones();
  create_bucket("b", {2, 1});
  fill(2);
  pass(12s);
  put_each_form("b", "accepted");
  EXPECT_GT(state().misplaced_count, 0U);
  EXPECT_TRUE(is_writable(verdict()));
  ASSERT_TRUE(run(meta::settings::kStrictZones.put(meta(), 1, soon())));
  pass(5s);
  EXPECT_FALSE(put("b", "rejected"));
}

TEST_F(Redundancy, existing_chunks_are_checked_and_spread_when_zones_are_assigned) {
  start_with_bucket(6);
  put_many("k");
  meta::ClusterOptions options;
  options.is_heal_paused = true;
  ASSERT_TRUE(run(meta().set_cluster_options(options, soon())));
  assign_zones();
  EXPECT_THAT(verdict().warnings(), ::testing::Contains(::testing::HasSubstr("being verified")));
  options.is_heal_paused = false;
  ASSERT_TRUE(run(meta().set_cluster_options(options, soon())));
  ASSERT_TRUE(holds_within(90s, [this] { return tolerates_a_zone(); }));
  kill(2);
  kill(5);
  pass(3s);
  EXPECT_EQ(count_unreadable(), 0U);
}

}  // namespace
}  // namespace predastore::sim
