// Nodes of unequal sizes, filled by a client and changed through the admin API.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "admin/api/options.h"
#include "admin/api/status.h"
#include "admin/api/topology.h"
#include "cluster/topology/node_rooms.h"
#include "meta/settings.h"
#include "ring/testing/sized_ring.h"
#include "sim/testing/api_cluster.h"
#include "sim/testing/object_cluster.h"

namespace predastore::sim {
namespace {

class Balancing : public ObjectCluster {
 protected:
  static constexpr double kUnitBytes = 8 << 20;

  // Starts the first `founders` machines. Sizes are in units, up to the high watermark.
  void found(std::vector<double> sizes, std::size_t founders, RsConfig rs = {2, 1}) {
    sizes_ = std::move(sizes);
    tunables_.rs = rs;
    const auto make = [this, founders](std::size_t machine, Life& life) {
      Tunables own = tunables_;
      own.drive_capacity_bytes =
          shard::kDriveReserveBytes + static_cast<std::uint64_t>(sizes_[machine] * kUnitBytes);
      return std::make_unique<NodeProgram>(cluster_->disk(machine), life, machine, founders, own,
                                           3);
    };
    cluster_ = std::make_unique<Cluster>(scheduler_, 82, sizes_.size(), NetworkOptions{},
                                         DiskOptions{}, make);
    for (std::size_t i = 0; i < founders; ++i) cluster_->start(i);
    pass(4s);
    wait_until_served();
    create_bucket("bucket", rs);
  }
  Door door() { return Door{cluster_->life(gateway_)}; }
  static std::string name_of_machine(std::size_t machine) {
    return "n" + std::to_string(machine + 1);
  }
  void join(std::size_t machine) {
    const std::string name = name_of_machine(machine);
    ASSERT_TRUE(
        run(meta().put_node({cluster_->node_of(machine), name, name + ":7700", "", ""}, soon())));
    cluster_->start(machine);
    pass(4s);
  }
  void assign(const std::vector<admin::api::AssignNode>& changes) {
    admin::api::ApplyRing request;
    for (const auto& change : changes)
      request.sum = call_admin(door(), admin::api::kAssignNode, change).value().staged->sum;
    const auto applied = call_admin(door(), admin::api::kApplyRing, request);
    ASSERT_TRUE(applied) << applied.error().to_string();
    settle();
  }
  void assign_zones(const std::string& zones) {
    std::vector<admin::api::AssignNode> changes;
    for (std::size_t i = 0; i < zones.size(); ++i)
      changes.push_back({.node = name_of_machine(i), .zone = zones.substr(i, 1)});
    assign(changes);
  }
  void set_balancing(bool is_on) {
    ASSERT_TRUE(call_admin(door(), admin::api::kSetCluster, {.balancing = is_on}));
  }
  // Waits for a rebalance, and until the gateway has learned of the space that it freed.
  void settle() {
    ASSERT_TRUE(holds_within(300s, [this] {
      const auto jobs = run(meta().jobs(soon())).value();
      return !jobs.empty() && jobs.back().state == JobState::done && state().garbage_pending == 0;
    }));
    pass(15s);
  }
  bool keeps_ring() {
    const RingEpoch epoch = state().ring.epoch;
    return !holds_within(30s, [&] { return state().ring.epoch != epoch; });
  }
  std::string postponement() {
    const auto problems = call_admin(door(), admin::api::kGetStatus).value().problems;
    const auto found =
        std::ranges::find(problems, "balancing_postponed", &admin::api::Problem::code);
    return found == problems.end() ? "" : found->text;
  }
  void expect_postponed(const std::string& cause) {
    EXPECT_TRUE(keeps_ring());
    EXPECT_THAT(postponement(), ::testing::HasSubstr(cause));
  }
  void expect_refit_despite_repairs(Pool healthy, Pool failed) {
    tunables_.drive_pools = {{Pool{}, hdd_pool()}};
    found({2, 2, 1, 1}, 4);
    set_balancing(false);
    ASSERT_TRUE(holds_within(60s, [this] { return state().has_pools(); }));
    pass(15s);
    meta::ShapeChange change;
    change.from = state().ring.epoch;
    RingRecord equal = *state().ring_of(healthy);
    for (RingSlot& slot : equal.slots) {
      slot.weight = 200;
      slot.weight_source = WeightSource::fitted;
    }
    (healthy.is_default() ? change.ring.emplace() : change.pool_rings.emplace_back()) = equal;
    ASSERT_TRUE(run(meta().change_shape(change, soon())));
    ASSERT_TRUE(holds_within(60s, [this] { return are_jobs_over(); }));
    create_bucket("healthy", {2, 1}, healthy);
    create_bucket("failed", {2, 2}, failed);
    put_each_form("healthy", "key");
    fail_pool(3, failed);
    put_each_form("failed", "key");
    const RingEpoch epoch = state().ring_of(healthy)->epoch;
    set_balancing(true);
    ASSERT_TRUE(holds_within(60s, [&] { return state().ring_of(healthy)->epoch != epoch; }));
    EXPECT_GT(state().repair_pending, 0U);
    EXPECT_EQ(count_unreadable(), 0U);
  }

  std::size_t object_bytes() const { return tunables_.chunk_size_bytes; }
  // Stops at the first rejection.
  void write(std::size_t count = 10'000) {
    for (; count > 0; --count) {
      Stored version{{"bucket", std::to_string(stored_.size())}, std::string(object_bytes(), '\0')};
      SimRandom{stored_.size() + 1}.fill(std::as_writable_bytes(std::span{version.bytes}));
      object::testing::TextBody body{version.bytes};
      object::PutRequest request;
      request.bucket = version.name.bucket;
      request.key = version.name.key;
      request.body = &body;
      if (const auto written = run(node(gateway_).objects().put(request)); !written) {
        EXPECT_EQ(written.error().code, ErrorCode::NoSpace) << written.error().to_string();
        return;
      }
      stored_.push_back(std::move(version));
      pass(write_interval_);
    }
  }
  double stored_units() const {
    return static_cast<double>(stored_.size() * object_bytes()) / kUnitBytes;
  }
  // Also compares the result with the forecast.
  void expect_to_fill(double possible_units) {
    const auto rooms = cluster::free_rooms(run(node(gateway_).view().look(soon())));
    const auto forecast =
        ring::capacity_of(ring::Ring::make(state().ring).value(), rooms, tunables_.rs);
    const double expected =
        stored_units() + static_cast<double>(forecast.writable_bytes) / kUnitBytes;
    write();
    EXPECT_GE(stored_units(), 0.93 * possible_units);
    EXPECT_NEAR(stored_units(), expected, 0.07 * possible_units);
  }
  void expect_to_fill_within_zones(double possible_units) {
    expect_to_fill(possible_units);
    EXPECT_EQ(state().misplaced_count, 0U);
  }

  std::vector<double> sizes_;
  Duration write_interval_ = 250ms;  // gateways learn of nearly full nodes every five seconds
};

TEST_F(Balancing, a_full_cluster_grows_by_two_larger_nodes_without_force) {
  found({1, 1, 1, 4, 4}, 3);
  write();
  join(3);
  join(4);
  assign({{.node = "n4"}, {.node = "n5"}});
  EXPECT_LE(run(meta().jobs(soon())).value().back().progress.items_done, 2 * stored_.size());
  const RingEpoch epoch = state().ring.epoch;
  expect_to_fill(6);
  EXPECT_EQ(state().ring.epoch, epoch);
  EXPECT_EQ(count_unreadable(), 0U);
}

TEST_F(Balancing, a_new_cluster_is_fitted_without_a_command) {
  found({2, 2, 1, 1}, 4);
  settle();
  expect_to_fill(4);
}

TEST_F(Balancing, three_zones_fill_with_one_shard_each) {
  found({0.5, 2, 1, 1.5, 0.5, 2}, 6);
  assign_zones("aabbcc");
  expect_to_fill_within_zones(5);
}

TEST_F(Balancing, three_zones_fill_with_two_shards_each) {
  tunables_.chunk_size_bytes *= 2;  // shards as large as with 2+1
  // The default for small drives. Headers and footers take over 3 % of the simulator's files.
  tunables_.shard_file_size_bytes = 1 << 20;
  found({1.5, 1.5, 6, 3, 3, 3, 1.5, 3, 4.5}, 9, {4, 2});
  assign_zones("aaabbbccc");
  // Every chunk needs one of the two small nodes of zone a, so these fill first.
  expect_to_fill_within_zones(12);
}

TEST_F(Balancing, a_cluster_is_not_healthy_until_its_second_node_is_in_the_ring) {
  tunables_.is_rs_automatic = true;
  found({2, 2}, 1, {1, 0});
  ASSERT_TRUE(run(meta().put_node({cluster_->node_of(1), "n2", "n2:7700", "", ""}, soon())));
  pass(4s);
  cluster_->start(1);
  const Instant deadline = scheduler_.now() + 60s;
  bool was_explained = false;
  for (auto now = verdict(); now.state != cluster::State::healthy; now = verdict()) {
    ASSERT_LT(scheduler_.now(), deadline) << ::testing::PrintToString(now.reasons());
    was_explained = was_explained || now.reasons().back().ends_with("entered the ring yet");
    pass(20ms);
  }
  EXPECT_TRUE(was_explained);
  EXPECT_EQ(state().ring.slots.size(), 2U);
}

TEST_F(Balancing, an_upgraded_cluster_waits_for_its_operator_and_for_all_nodes) {
  tunables_.first_level = FeatureLevel::twenty_first;
  found({1, 1, 1, 4, 4}, 5);
  EXPECT_TRUE(keeps_ring());
  EXPECT_EQ(state().ring.epoch, RingEpoch{1});
  cluster_->kill(4, Cluster::Death::process);
  set_balancing(true);
  EXPECT_TRUE(keeps_ring());
  cluster_->start(4);
  settle();
  EXPECT_EQ(state().ring.epoch, RingEpoch{2});
  EXPECT_TRUE(keeps_ring());
}

TEST_F(Balancing, a_refit_waits_for_maintenance_and_for_a_staged_ring) {
  using meta::settings::kMaintenance;
  found({2, 2, 1, 1}, 4);
  const std::string id = meta::settings::id_of(cluster_->node_of(3));
  ASSERT_TRUE(run(kMaintenance.put(meta(), 1, soon(), id)));
  expect_postponed("node n4 is in maintenance mode");
  ASSERT_TRUE(call_admin(door(), admin::api::kAssignNode, {.node = "n1", .weight = 150}));
  ASSERT_TRUE(run(kMaintenance.clear(meta(), soon(), id)));
  expect_postponed("a ring change is staged");
  ASSERT_TRUE(call_admin(door(), admin::api::kRevertRing, {}));
  settle();
  EXPECT_EQ(postponement(), "");
  EXPECT_EQ(state().ring.epoch, RingEpoch{2});
}

TEST_F(Balancing, a_refit_waits_for_a_day_after_the_last) {
  using meta::settings::kLastRefitMs;
  found({2, 2, 1, 1}, 4);
  const std::string pool = Pool{}.name();
  const std::int64_t now_ms =
      cluster_->life(gateway_)->host.clock.wall_now().time_since_epoch().count();
  ASSERT_TRUE(run(kLastRefitMs.put(meta(), now_ms - (24h - 1min) / 1ms, soon(), pool)));
  write(8);
  expect_postponed("at most daily");
  settle();
  EXPECT_EQ(state().ring.epoch, RingEpoch{2});
  EXPECT_GT(run(kLastRefitMs.get(meta(), soon(), pool)).value().value(), now_ms);
}

TEST_F(Balancing, repairs_of_another_pool_do_not_delay_the_default_pool) {
  expect_refit_despite_repairs(Pool{}, hdd_pool());
}

TEST_F(Balancing, repairs_of_the_default_pool_do_not_delay_another) {
  expect_refit_despite_repairs(hdd_pool(), Pool{});
}

TEST_F(Balancing, a_weight_stays_pinned_until_it_is_released) {
  found({2, 2, 2, 2, 1}, 4);
  join(4);
  assign({{.node = "n5", .weight = 100}});
  EXPECT_TRUE(keeps_ring());
  EXPECT_EQ(state().ring.slots[4].weight, 100U);
  assign({{.node = "n5", .auto_weight = true}});
  EXPECT_LT(state().ring.slots[4].weight, 60U);
}

TEST_F(Balancing, a_hundred_unequal_nodes_get_shards_in_proportion_to_their_sizes) {
  write_interval_ = 0s;
  found(ring::testing::repeated({1, 4}, 100), 100, {3, 2});
  set_balancing(false);
  write(600);
  ASSERT_EQ(state().ring.epoch, RingEpoch{1});
  const auto shards_by_size = [this] {
    std::map<double, double> counts;
    for (const ChunkLayout& layout : layouts()) {
      for (const ShardPlace& place : layout.places) ++counts[sizes_[place.node.value() - 1]];
    }
    return counts;
  };
  const auto before = shards_by_size();
  set_balancing(true);
  settle();
  const auto after = shards_by_size();
  EXPECT_NEAR(after.at(1), 600, 75);
  const std::uint64_t moved = run(meta().jobs(soon())).value().back().progress.items_done;
  EXPECT_LE(static_cast<double>(moved), 1.5 * (before.at(1) - after.at(1)));
  EXPECT_EQ(state().ring.epoch, RingEpoch{2});
  EXPECT_EQ(count_unreadable(), 0U);
}

}  // namespace
}  // namespace predastore::sim
