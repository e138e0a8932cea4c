// A cluster below the lowest served level takes part only in its upgrade. A node with a low
// `known_level` stands for an old release: it serves at its own level.
#include <gtest/gtest.h>

#include "cluster/upgrades/level_gate.h"
#include "cluster/upgrades/upgrades.h"
#include "meta/settings.h"
#include "sim/testing/api_cluster.h"

namespace predastore::sim {
namespace {

constexpr FeatureLevel kOld = FeatureLevel::twenty_second;
constexpr FeatureLevel kNew = kBuildFeatureLevel;

class OldLevelSim : public ::testing::Test {
 protected:
  OldLevelSim() { telemetry::set_log_level(telemetry::LogLevel::error); }
  ~OldLevelSim() override {
    EXPECT_TRUE(cluster_->shut_down());
    EXPECT_EQ(cluster_->problem(), std::nullopt);
    scheduler_.settle();
  }
  void start_old(std::size_t size, std::size_t voters = 3) {
    tunables_.write_epoch_interval = 1s;
    tunables_.first_level = kOld;
    tunables_.known_levels.assign(size, kOld);
    cluster_ = std::make_unique<Cluster>(scheduler_, 43, size, NetworkOptions{}, DiskOptions{},
                                         [this, size, voters](std::size_t machine, Life& life) {
                                           return std::make_unique<NodeProgram>(
                                               cluster_->disk(machine), life, machine, size,
                                               tunables_, voters);
                                         });
    for (std::size_t i = 0; i < size; ++i) cluster_->start(i);
    pass(10s);
  }
  void stop(std::size_t machine) { cluster_->kill(machine, Cluster::Death::process); }
  void restart(std::initializer_list<std::size_t> machines, FeatureLevel known) {
    for (const std::size_t machine : machines) {
      tunables_.known_levels[machine] = known;
      if (cluster_->life(machine) != nullptr) stop(machine);
    }
    for (const std::size_t machine : machines) cluster_->start(machine);
    pass(20s);
  }
  void pass(Duration time) {
    scheduler_.run([] { return false; }, scheduler_.now() + time);
  }
  Door door(std::size_t machine) { return Door{cluster_->life(machine)}; }
  node::Node& node(std::size_t machine) { return door(machine).node(); }
  Instant soon() const { return scheduler_.now() + 3s; }
  template <class T>
  T run(std::size_t machine, Task<T> task) {
    return try_run(door(machine)->host.process, std::move(task), scheduler_.now() + 60s).value();
  }
  meta::ClusterState state(std::size_t machine) {
    return run(machine, node(machine).meta().cluster_state(soon())).value();
  }
  Result<void> write(std::size_t machine) {
    return run(machine, meta::settings::kClusterName.put(node(machine).meta(), "name", soon()));
  }
  bool leads(std::size_t machine) {
    return node(machine).replica().status().role == raft::ReplicaRole::leader;
  }
  Result<admin::api::Cluster> set(std::size_t machine, const admin::api::SetCluster& request) {
    auto response = call_admin(door(machine), admin::api::kSetCluster, request);
    pass(10s);
    return response;
  }
  admin::api::Problem only_problem(std::size_t machine) {
    const auto status = call_admin(door(machine), admin::api::kGetStatus).value();
    EXPECT_EQ(status.state, "unavailable");
    EXPECT_EQ(status.problems.size(), 1U);
    return status.problems.at(0);
  }

  Scheduler scheduler_{43};
  Tunables tunables_;
  std::unique_ptr<Cluster> cluster_;
};

using Names = std::vector<std::string>;

TEST_F(OldLevelSim, the_level_rises_without_a_delay_when_the_last_node_has_the_new_release) {
  start_old(5);
  restart({0, 1, 2, 3}, kNew);
  EXPECT_EQ(state(0).feature_level, kOld);
  EXPECT_TRUE(only_problem(3).text.ends_with("node n5, which runs an earlier release"));
  restart({4}, kNew);
  for (std::size_t machine = 0; machine < 5; ++machine) {
    EXPECT_EQ(state(machine).feature_level, kNew);
    EXPECT_TRUE(node(machine).level_gate().is_open());
    EXPECT_TRUE(write(machine));
  }
}

TEST_F(OldLevelSim, a_node_that_is_upgraded_alone_counts_as_down_and_can_return) {
  start_old(3);
  restart({0}, kNew);
  EXPECT_FALSE(run(1, node(1).ping(NodeId{1}, soon())));
  EXPECT_FALSE(node(0).level_gate().admit(rpc::MessageType::store_shard));
  EXPECT_EQ(write(0).error().code, ErrorCode::Unavailable);
  EXPECT_EQ(call_admin(door(0), admin::api::kListBuckets).error().code, ErrorCode::Unavailable);
  EXPECT_TRUE(write(1));
  restart({0}, kOld);
  EXPECT_TRUE(run(1, node(1).ping(NodeId{1}, soon())));
  EXPECT_TRUE(write(0));
  EXPECT_EQ(state(0).feature_level, kOld);
}

TEST_F(OldLevelSim, an_old_voter_gets_the_leadership_also_when_it_returns_with_a_shorter_log) {
  start_old(3);
  stop(2);
  pass(10s);
  restart({0, 1}, kNew);
  EXPECT_TRUE(leads(0) || leads(1));
  restart({2}, kOld);
  EXPECT_TRUE(leads(2));
  EXPECT_TRUE(write(2));
}

TEST_F(OldLevelSim, a_new_leader_runs_no_job_and_rejects_the_commands_of_old_nodes) {
  start_old(4);
  restart({0, 1, 2}, kNew);
  const WriteEpoch epoch = state(0).write_epoch;
  EXPECT_EQ(write(3).error().code, ErrorCode::Unavailable);
  pass(30s);
  EXPECT_EQ(state(0).write_epoch, epoch);
  const auto status = call_admin(door(0), admin::api::kGetStatus).value();
  for (const auto& task : status.tasks)
    EXPECT_EQ(task.name.find("repair"), std::string::npos) << task.name;
}

TEST_F(OldLevelSim, an_earlier_report_of_the_new_release_does_not_count_for_an_absent_node) {
  start_old(3);
  ASSERT_TRUE(set(0, {.upgrade = "hold"}));
  restart({0, 1, 2}, kNew);
  EXPECT_EQ(only_problem(0).command, "predastore cluster set --upgrade now");
  restart({2}, kOld);
  EXPECT_EQ(only_problem(0).command, "predastore cluster set --upgrade auto");
  stop(2);
  pass(10s);
  ASSERT_TRUE(set(0, {.upgrade = "now"}));
  EXPECT_EQ(state(0).feature_level, kOld);
}

TEST_F(OldLevelSim, one_command_raises_the_level_without_absent_nodes_and_removes_none) {
  start_old(5);
  restart({0, 1, 3}, kNew);
  EXPECT_EQ(set(0, {.upgrade = "now", .upgrade_without = Names{"n3"}}).error().code,
            ErrorCode::Conflict);
  EXPECT_EQ(set(0, {.upgrade = "now", .upgrade_without = Names{"n2"}}).error().code,
            ErrorCode::Conflict);
  stop(2);
  stop(4);
  pass(10s);
  EXPECT_EQ(only_problem(0).command, "predastore cluster set --upgrade now --without 'n3,n5'");
  EXPECT_EQ(set(0, {.upgrade = "now", .upgrade_without = Names{"n9"}}).error().code,
            ErrorCode::NotFound);
  ASSERT_TRUE(set(3, {.upgrade = "now", .upgrade_without = Names{"n3"}}));
  EXPECT_EQ(state(0).feature_level, kOld);
  ASSERT_TRUE(set(3, {.upgrade = "now", .upgrade_without = Names{"n3", "n5"}}));
  EXPECT_EQ(state(0).feature_level, kNew);
  EXPECT_EQ(cluster::member_ids(state(0).nodes).size(), 5U);
  EXPECT_FALSE(node(1).upgrades().admit(NodeId{5}, rpc::MessageType::propose));
  restart({2, 4}, kNew);
  EXPECT_TRUE(write(2));
  EXPECT_TRUE(write(4));
}

TEST_F(OldLevelSim,
       an_excused_node_is_down_with_its_old_release_and_admitted_at_once_with_the_new) {
  start_old(4);
  stop(3);
  restart({0, 1, 2}, kNew);
  ASSERT_TRUE(set(0, {.upgrade = "now", .upgrade_without = Names{"n4"}}));
  restart({3}, kOld);
  EXPECT_FALSE(run(0, node(0).ping(NodeId{4}, soon())));
  EXPECT_FALSE(node(0).upgrades().admit(NodeId{4}, rpc::MessageType::fetch_shard));
  stop(3);
  tunables_.known_levels[3] = kNew;
  cluster_->start(3);
  scheduler_.run([this] { return cluster_->is_up(3) && node(3).level_gate().is_open(); },
                 scheduler_.now() + 20s);
  ASSERT_TRUE(node(3).level_gate().is_open());
  for (std::size_t machine = 0; machine < 3; ++machine)
    EXPECT_TRUE(node(machine).upgrades().admit(NodeId{4}, rpc::MessageType::fetch_shard));
}

}  // namespace
}  // namespace predastore::sim
