// Data on SSDs (the pool `default`) and HDDs (rule 47 of docs/invariants.md).
#include <gmock/gmock.h>

#include "digest/crc.h"
#include "lifecycle/rules.h"
#include "meta/settings.h"
#include "repair/healing/repair_settings.h"
#include "sim/operator.h"
#include "sim/testing/import_source.h"
#include "sim/testing/object_cluster.h"

namespace predastore::sim {
namespace {

class TwoPools : public ObjectCluster {
 protected:
  void fill_all(Pool pool) {
    for (std::size_t i = 0; i < cluster_->size(); ++i) fill_pool(i, pool);
    pass(15s);
  }
  void set_overflow() {
    ASSERT_TRUE(run(meta().set_pool({.sets_overflow = true, .overflow = hdd_pool()}, soon())));
  }
  void put_infrequent_access_on_hdds() {
    const meta::StorageClassChange change{.settings = {.name = "STANDARD_IA", .pool = hdd_pool()},
                                          .sets_pool = true};
    ASSERT_TRUE(run(meta().set_storage_class(change, soon())));
  }
  std::vector<ChunkLayout> layouts_in(Pool pool) {
    std::vector<ChunkLayout> found = layouts();
    std::erase_if(found, [pool](const ChunkLayout& layout) { return layout.pool != pool; });
    return found;
  }
  Task<Result<void>> leave_orphan(shard::PooledKey key, shard::ShardStamp stamp) {
    PREDA_CO_TRY(auto writer, co_await node(0).drives().begin(key, stamp, RoleSet{}, soon()));
    std::vector<shard::Segment> segments(1);
    segments[0].stored = Buffer::copy_of("orphan");
    segments[0].logical_size_bytes = static_cast<std::uint32_t>(segments[0].stored.size());
    segments[0].crc32 = digest::crc32(segments[0].stored);
    PREDA_CO_CHECK(co_await writer->append(std::move(segments), soon()));
    co_return co_await writer->commit(soon());
  }
  void expect_complete() {
    EXPECT_TRUE(holds_within(3min, [this] { return count_absent_from_pool() == 0; }));
    EXPECT_EQ(count_unreadable(), 0U);
  }
  void expect_no_space(const Result<void>& stored, Pool pool = {}) {
    ASSERT_FALSE(stored);
    EXPECT_EQ(stored.error().code, ErrorCode::NoSpace) << stored.error().to_string();
    EXPECT_THAT(stored.error().detail, ::testing::StartsWith("in pool " + pool.name()));
  }
};

// The parameter is the number of machines.
class TwoPoolsOn : public TwoPools, public ::testing::WithParamInterface<std::size_t> {
 protected:
  void SetUp() override {
    tunables_.sweep_interval = 5s;
    tunables_.limits.write_epochs = 15;
    start_with_pools(GetParam());
  }
  // Without what a transition may change.
  std::vector<ObjectRecord> visible_records() {
    std::vector<ObjectRecord> records;
    for (const Stored& version : stored_) {
      ObjectRecord& record = records.emplace_back(find(version).record);
      record.headers.erase(kStorageClassHeader);
      for (ObjectPart& part : record.parts) part.object_id = {};
    }
    return records;
  }
};
INSTANTIATE_TEST_SUITE_P(Machines, TwoPoolsOn, ::testing::Values(1U, 5U));

// Otherwise a transition gives an object its class, but leaves the data where it is.
TEST_P(TwoPoolsOn, every_node_uses_a_class_or_an_overflow_once_its_change_has_returned) {
  const auto context_at = [this](std::size_t index) {
    return run(node(index).meta().write_context("hot", soon())).value();
  };
  for (std::size_t i = 0; i < cluster_->size(); ++i) (void)context_at(i);
  put_infrequent_access_on_hdds();
  for (std::size_t i = 0; i < cluster_->size(); ++i)
    EXPECT_EQ(meta::in_storage_class(context_at(i), "STANDARD_IA").ring.pool, hdd_pool()) << i;
  set_overflow();
  for (std::size_t i = 0; i < cluster_->size(); ++i)
    EXPECT_EQ(context_at(i).overflow_rings().size(), 1U) << i;
}

TEST_P(TwoPoolsOn, a_transition_survives_a_reboot_and_a_drive_failure_and_frees_the_ssds) {
  // Only a cluster without buckets accepts a shorter day.
  for (const char* bucket : {"hot", "cold"}) ASSERT_TRUE(run(meta().delete_bucket(bucket, soon())));
  ASSERT_TRUE(run(meta::LifecycleClient{meta()}.set_day_length(5000, soon())));
  create_bucket("hot", {2, 1});
  ASSERT_TRUE(
      run(meta().set_bucket_lock("hot", {.mode = RetentionMode::compliance, .years = 1}, soon())));
  put_infrequent_access_on_hdds();
  put_each_form("hot", "key");
  put_each_form("hot", "key");
  const std::vector<ObjectRecord> before = visible_records();
  ASSERT_EQ(before.front().lock.retention.mode, RetentionMode::compliance);
  ASSERT_EQ(count_shards_in(hdd_pool()), 0U);

  ASSERT_TRUE(run(meta::settings::kJobRate.put(meta(), 100'000, soon())));
  pass(12s);  // all versions are due
  const std::vector<lifecycle::Step> steps{{.days = 1U, .storage_class = "STANDARD_IA"}};
  const lifecycle::Rule rule{.id = "cold", .transitions = steps, .noncurrent_transitions = steps};
  ASSERT_TRUE(run(
      meta::LifecycleClient{meta()}.set_rules(lifecycle::rules_change("hot", {{rule}}), soon())));
  ASSERT_TRUE(holds_within(2min, [this] { return pools_of("hot").size() == 2; }));
  for (std::size_t i = 0; i < cluster_->size(); ++i) cluster_->kill(i, Cluster::Death::power);
  for (std::size_t i = 0; i < cluster_->size(); ++i) cluster_->start(i);
  pass(5s);
  replace_drive(0, 1);
  cluster_->start(0);
  pass(5s);

  EXPECT_TRUE(holds_within(5min, [this] { return count_shards_in(Pool{}) == 0; }));
  expect_complete();
  EXPECT_TRUE(visible_records() == before);
  for (const Stored& version : stored_)
    EXPECT_EQ(storage_class_of(find(version).record.headers), "STANDARD_IA");
}

TEST_P(TwoPoolsOn, a_full_pool_rejects_writes_unless_it_overflows_and_then_gets_them_back) {
  fill_all(Pool{});
  expect_no_space(put("hot", "key"));
  EXPECT_EQ(count_shards_in(hdd_pool()), 0U);

  set_overflow();
  put_each_form("hot", "key");
  pass(10s);
  EXPECT_EQ(pools_of("hot"), std::set{hdd_pool()});
  EXPECT_EQ(state().conversion_pending, 3U);
  EXPECT_THAT(run(meta().jobs(soon())).value(),
              ::testing::Contains(::testing::Truly([](const JobRecord& job) {
                return job.progress.detail.starts_with("waiting: pool default");
              })));
  expect_complete();
  fill_all(hdd_pool());
  expect_no_space(put("hot", "key"));

  for (std::size_t i = 0; i < cluster_->size(); ++i) make_room(i);
  EXPECT_TRUE(holds_within(3min, [this] { return count_shards_in(hdd_pool()) == 0; }));
  EXPECT_EQ(state().conversion_pending, 0U);
  expect_complete();
}

TEST_P(TwoPoolsOn, a_chunk_overflows_if_one_drive_becomes_full_during_its_write) {
  set_overflow();
  cluster_->disk(0).hook = [](DiskOperation operation, const std::string& path) -> Result<void> {
    if (operation == DiskOperation::write && path.starts_with("/data/drives/0/shards"))
      return make_error(ErrorCode::NoSpace, "injected");
    return {};
  };
  put_each_form("hot", "key");
  EXPECT_EQ(pools_of("hot"), std::set{hdd_pool()});
  expect_complete();
}

TEST_P(TwoPoolsOn, ssd_requests_are_not_degraded_by_full_or_failed_hdds) {
  fill_all(hdd_pool());
  expect_no_space(put("cold", "key"), hdd_pool());
  put_each_form("hot", "full");
  for (std::size_t i = 0; i < cluster_->size(); ++i) {
    make_room(i);
    fail_pool(i, hdd_pool());
  }
  for (int round = 0; round < 3; ++round) {
    pass(6s);
    EXPECT_FALSE(put("cold", "key"));
    put_each_form("hot", "failed");
    EXPECT_TRUE(all_have_scheme({2, 1}));
  }
  EXPECT_EQ(state().conversion_sequence, 0U);
  EXPECT_EQ(count_unreadable(), 0U);
}

// The parameter is the seek time of the HDDs. All times are simulated, so the result is exact.
class TwoPoolsWithSlowHdds : public TwoPools, public ::testing::WithParamInterface<Duration> {
 protected:
  Task<Result<void>> put_and_get(std::string bucket, std::string key) {
    constexpr std::size_t kBytes = 100'000;
    object::testing::TextBody body{std::string(kBytes, 'x')};
    object::PutRequest request;
    request.bucket = bucket;
    request.key = key;
    request.body = &body;
    PREDA_CO_CHECK(co_await node(0).objects().put(std::move(request)));
    PREDA_CO_TRY(auto reader, co_await node(0).objects().get(bucket, key));
    object::testing::TextSink sink;
    const ByteRange range{0, kBytes - 1};
    co_return co_await reader->send(range, sink);
  }
  double ssd_rate() {
    constexpr int kCount = 100;
    const Instant began = scheduler_.now();
    for (int i = 0; i < kCount; ++i) EXPECT_TRUE(run(put_and_get("hot", std::to_string(i))));
    return kCount / std::chrono::duration<double>(scheduler_.now() - began).count();
  }
};
INSTANTIATE_TEST_SUITE_P(Seeks, TwoPoolsWithSlowHdds,
                         ::testing::Values(Duration{200ms}, Duration{10s}));

TEST_P(TwoPoolsWithSlowHdds, ssd_requests_keep_their_rate) {
  start_with_pools(3);
  const double healthy = ssd_rate();
  for (std::size_t i = 0; i < cluster_->size(); ++i)
    cluster_->disk(i).hard_disks.emplace(
        HardDisks::Options{directories_of(i, hdd_pool()).front(), GetParam()});
  auto& host = cluster_->life(0)->host;
  TaskGroup clients{host.process.executor(), host.clock};
  for (int i = 0; i < 400; ++i) clients.spawn(put_and_get("cold", std::to_string(i)));
  pass(200ms);
  const double ratio = ssd_rate() / healthy;
  RecordProperty("ratio", std::to_string(ratio));
  EXPECT_GE(ratio, 0.9);
  EXPECT_GT(clients.running(), 0U);
  for (std::size_t i = 0; i < cluster_->size(); ++i) cluster_->disk(i).hard_disks.reset();
  (void)run(clients.join());
}

TEST_F(TwoPools, a_chunk_that_overflows_during_an_outage_gets_its_scheme_without_returning) {
  start_with_pools(3);
  set_overflow();
  fill_all(Pool{});
  cluster_->kill(2, Cluster::Death::process);
  pass(3s);
  put_each_form("hot", "key");
  ASSERT_TRUE(all_have_scheme({1, 1}));
  pass(5s);
  cluster_->start(2);
  EXPECT_TRUE(holds_within(2min, [this] { return all_have_scheme({2, 1}); }));
  EXPECT_EQ(pools_of("hot"), std::set{hdd_pool()});
  EXPECT_EQ(state().conversion_pending, 3U);
  expect_complete();
}

TEST_F(TwoPools, a_node_without_working_hdds_is_rebuilt_elsewhere_in_that_pool_only) {
  tunables_.drive_give_up_after = 1h;
  start_with_pools(5);
  put_each_form("hot", "key");
  put_each_form("cold", "key");
  const std::vector<ChunkLayout> on_ssds = layouts_in(Pool{});
  ASSERT_TRUE(run(meta::settings::kRebuildAfter.put(meta(), 5, soon())));
  fail_pool(1, hdd_pool());
  // A drive goes offline only after several errors, and writes avoid it for a while after each.
  ASSERT_TRUE(holds_within(3min, [this] {
    EXPECT_TRUE(put("cold", std::to_string(stored_.size())));
    pass(2s);
    return run(repair::fetch_repair_settings(&meta(), soon()))->pool_outages.contains(hdd_pool());
  }));
  repair::RepairSettings settings;
  EXPECT_TRUE(holds_within(3min, [&] {
    settings = run(repair::fetch_repair_settings(&meta(), soon())).value();
    return settings.pool_outages[hdd_pool()].nodes[NodeId{2}].state == repair::OutageState::rebuilt;
  }));
  EXPECT_FALSE(settings.pool_outages.contains(Pool{}));
  EXPECT_TRUE(layouts_in(Pool{}) == on_ssds);
  expect_complete();
}

TEST_F(TwoPools, failed_hdds_stop_neither_repair_nor_garbage_collection_on_ssds) {
  start_with_pools(5);
  put_each_form("cold", "key");
  const std::vector<Stored> cold = std::exchange(stored_, {});
  put_each_form("hot", "key");
  const std::size_t shard_count = count_shards_in(Pool{});
  // Node 4 and node 5 have no other drive, so they never give up their HDD.
  for (std::size_t i = 0; i < cluster_->size(); ++i) fail_pool(i, hdd_pool());
  ASSERT_FALSE(put("cold", "failed"));
  const auto count_on_ssds = [this] {
    std::ptrdiff_t count = 0;
    for (std::size_t i = 0; i < 3; ++i)
      count += std::ranges::count(shards_on(i), Pool{}, &shard::ShardInfo::pool);
    return static_cast<std::size_t>(count);
  };
  const auto erase = [this](const Stored& version) {
    meta::VersionToDelete entry;
    entry.key = version.name.key;
    entry.version_id = version.name.version_id;
    ASSERT_TRUE(run(meta().delete_versions(version.name.bucket, {entry}, soon())));
  };
  erase(cold.front());
  pass(2 * tunables_.drive_give_up_after);
  replace_drive(1);
  cluster_->start(1);
  pass(5s);
  EXPECT_TRUE(holds_within(3min, [&] { return count_on_ssds() == shard_count; }));
  EXPECT_EQ(count_unreadable(), 0U);

  for (const Stored& version : stored_) erase(version);
  EXPECT_TRUE(holds_within(3min, [&] { return count_on_ssds() == 0; }));
}

TEST_F(TwoPools, the_sweep_deletes_an_orphan_in_its_own_pool) {
  tunables_.sweep_interval = 2s;
  tunables_.limits.write_epochs = 5;
  start_with_pools(1);
  put_each_form("hot", "key");
  const ChunkLayout layout = layouts().front();
  // An abandoned attempt in another pool has the key of a live shard.
  const ShardKey key{layout.object_id, layout.chunk_index, ShardRole{0}};
  const shard::ShardStamp stamp{WriteId{7}, Generation{1}, state().write_epoch, Incarnation{1}};
  ASSERT_TRUE(run(leave_orphan({key, hdd_pool()}, stamp)));
  ASSERT_EQ(count_shards_in(hdd_pool()), 1U);
  EXPECT_TRUE(holds_within(2min, [this] { return count_shards_in(hdd_pool()) == 0; }));
  EXPECT_EQ(count_absent_from_pool(), 0U);
}

TEST_F(TwoPools, a_drain_moves_shards_within_their_pool) {
  start_with_pools(5);
  put_each_form("hot", "key");
  put_each_form("cold", "key");
  const std::vector<ChunkLayout> on_ssds = layouts_in(Pool{});
  ASSERT_FALSE(shards_on(4).empty());
  Operator administrator{scheduler_, *cluster_, nullptr, cluster_->life(gateway_)->host.clock,
                         "cold"};
  const auto drained = run(administrator.perform(parse_step("drain 5").value(), soon() + 200s));
  ASSERT_TRUE(drained) << drained.error().to_string();
  EXPECT_TRUE(holds_within(1min, [this] { return shards_on(4).empty(); }));
  EXPECT_TRUE(layouts_in(Pool{}) == on_ssds);
  expect_complete();
}

TEST_F(TwoPools, a_standby_follows_a_transition_without_a_second_transfer) {
  start_with_pools(1);
  put_infrequent_access_on_hdds();
  ImportSource source{scheduler_, 52, external_network_};
  const Door door = source.door();
  meta::LifecycleClient rules{door.node().meta()};
  ASSERT_EQ(source.request("DELETE", "/old").status, 204U);
  ASSERT_TRUE(try_run(door->host.process, rules.set_day_length(5000, soon())).value());
  source.create_versioned_bucket("old");
  for (const char byte : {'a', 'b'})
    ASSERT_EQ(source.request("PUT", "/old/k", std::string(200'000, byte)).status, 200U);
  const Door standby{cluster_->life(0)};
  ASSERT_TRUE(call_admin(standby, admin::api::kStartStandby, source.standby_request()));
  const auto status = [&] { return call_admin(standby, admin::api::kGetStandby).value(); };
  ASSERT_TRUE(holds_within(1min, [&] { return status().state == "following"; }));
  ASSERT_GT(count_shards_in(Pool{}), 0U);
  const std::uint64_t bytes_copied = status().buckets.at(0).bytes_copied;

  const std::vector<lifecycle::Step> steps{{.days = 1U, .storage_class = "STANDARD_IA"}};
  const lifecycle::Rule rule{.id = "cold", .transitions = steps, .noncurrent_transitions = steps};
  auto set_rules = rules.set_rules(lifecycle::rules_change("old", {{rule}}), soon());
  ASSERT_TRUE(try_run(door->host.process, std::move(set_rules)).value());
  EXPECT_TRUE(holds_within(5min, [this] { return count_shards_in(Pool{}) == 0; }));
  const auto found = run(meta().get_object("old", "k", 0, 1, soon())).value();
  EXPECT_EQ(storage_class_of(found.record.headers), "STANDARD_IA");
  EXPECT_EQ(found.layouts.at(0).pool, hdd_pool());
  EXPECT_EQ(status().retained_versions, 0U);
  EXPECT_EQ(status().buckets.at(0).bytes_copied, bytes_copied);
}

TEST_F(TwoPools, a_standby_maps_classes_and_buckets_to_its_own_pools) {
  start_with_pools(1);
  put_infrequent_access_on_hdds();
  ImportSource source{scheduler_, 52, external_network_};
  const auto started =
      call_admin(Door{cluster_->life(0)}, admin::api::kStartStandby, source.standby_request());
  ASSERT_TRUE(started) << started.error().to_string();
  const auto pool_of_copy = [&](const std::string& key, const std::string& storage_class) {
    source.request("PUT", "/old/" + key, std::string(100'000, 'x'),
                   {{kStorageClassHeader, storage_class}});
    const auto fetch = [&] { return run(meta().get_object("old", key, 0, 1, soon())); };
    EXPECT_TRUE(holds_within(2min, [&] { return fetch().has_value(); }));
    return fetch().value().layouts.at(0).pool;
  };
  EXPECT_EQ(pool_of_copy("a", "STANDARD"), Pool{});
  EXPECT_EQ(pool_of_copy("b", "STANDARD_IA"), hdd_pool());
  ASSERT_TRUE(run(meta().set_bucket_options({"old", {}, {}, {}, hdd_pool()}, soon())));
  EXPECT_EQ(pool_of_copy("c", "STANDARD"), hdd_pool());
}

}  // namespace
}  // namespace predastore::sim
