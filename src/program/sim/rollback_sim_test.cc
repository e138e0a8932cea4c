// Disks return to a snapshot, and an operator follows the plan of `predastore recover`.
#include <gmock/gmock.h>

#include <bit>

#include "features/features.h"
#include "sim/key_value.h"
#include "sim/testing/object_cluster.h"
#include "sim/testing/recover_command.h"

namespace predastore::sim {
namespace {

using journal::RecoveryPlan;
using journal::RecoveryStep;
using ::testing::HasSubstr;

// A bit for each disk that is rolled back. A single node has two data disks, and others have one.
struct Rollback {
  std::size_t nodes = 0;
  unsigned system_disks = 0;
  unsigned data_disks = 0;
  bool has_pools = false;  // the objects are in a second pool, which shares the data disks
  // Each node has three drives. The third one of a single node is on its system disk, and only
  // stores a quorum record.
  bool has_copies = false;
};

std::vector<Rollback> all_rollbacks(bool has_copies) {
  std::vector<Rollback> all;
  for (std::size_t nodes = 1; nodes <= 3; ++nodes) {
    for (unsigned system = 0; system < 1U << nodes; ++system) {
      for (unsigned data = 0; data < (nodes == 3 ? 8U : 4U); ++data)
        all.push_back({nodes, system, data, false, has_copies});
    }
  }
  if (has_copies) return all;
  for (const unsigned system : {0b000U, 0b011U, 0b111U}) {
    for (const unsigned data : {0b000U, 0b001U, 0b110U}) all.push_back({3, system, data, true});
  }
  return all;
}

class SimulatedRollback : public ObjectCluster {
 protected:
  // Writes "old", takes the snapshots, writes "new", and leaves all machines off.
  void prepare(Rollback rollback) {
    tunables_.rs = {static_cast<std::uint8_t>(rollback.nodes == 3 ? 2 : 1), 1};
    tunables_.drive_count = rollback.nodes == 1 || rollback.has_pools ? 2 : 1;
    if (rollback.has_pools) tunables_.drive_pools = {{Pool{}, hdd_pool()}};
    tunables_.flush_interval = tunables_.sweep_interval = 1s;
    tunables_.limits.write_epochs = 4;
    tunables_.is_installed = rollback.has_copies;
    if (rollback.has_copies) tunables_.drive_count = 3;
    if (rollback.has_copies && rollback.nodes == 1) tunables_.leaving_drives = {2};
    start(rollback.nodes);
    for (std::size_t i = 0; i < rollback.nodes; ++i) {
      configs_.push_back(node(i).config());
      if (!rollback.has_copies || rollback.nodes == 3) continue;  // three voters keep no copies
      ASSERT_TRUE(holds_within(60s, [&] { return node(i).copies()->has_standby(); }));
    }
    create_bucket("data", tunables_.rs, rollback.has_pools ? hdd_pool() : Pool{});
    ASSERT_TRUE(put("data", "old"));
    pass(6s);
    kill_all();
    std::vector<std::shared_ptr<SimDisk::Inode>> snapshots;
    for (std::size_t i = 0; i < rollback.nodes; ++i)
      snapshots.push_back(cluster_->disk(i).snapshot());
    ASSERT_TRUE(start_all());
    pass(2s);
    ASSERT_TRUE(put("data", "new"));
    pass(6s);
    kill_all();
    if (rollback.nodes == 1) rollback.data_disks |= rollback.system_disks << 2U;
    for (std::size_t i = 0; i < rollback.nodes; ++i) {
      if ((rollback.system_disks >> i & 1U) != 0)
        cluster_->disk(i).roll_back(snapshots[i], "/data/meta");
      for (std::size_t drive = 0; drive < tunables_.drive_count; ++drive) {
        if ((rollback.data_disks >> (rollback.nodes == 1 ? drive : i) & 1U) != 0)
          cluster_->disk(i).roll_back(snapshots[i], "/data/drives/" + std::to_string(drive));
      }
    }
  }
  void kill_all() {
    for (std::size_t i = 0; i < cluster_->size(); ++i) cluster_->kill(i, Cluster::Death::power);
  }
  bool serves(Duration within = 8s) {
    return holds_within(within, [this] {
      return cluster_->is_up(gateway_) && run(meta().cluster_state(scheduler_.now() + 500ms));
    });
  }
  RecoverCommand& command_on(std::size_t machine) {
    return *commands_.emplace_back(
        std::make_unique<RecoverCommand>(scheduler_, *cluster_, machine, configs_[machine]));
  }
  bool start_all() {
    if (tunables_.is_installed && cluster_->size() == 1 && !command_on(0).finds_metadata(soon()))
      return false;
    for (std::size_t i = 0; i < cluster_->size(); ++i) cluster_->start(i);
    return serves();
  }
  bool has_name(const std::string& key) {
    return run(node(gateway_).objects().open({"data", key}, {})).has_value();
  }
  int count_shards() {
    std::size_t count = 0;
    for (std::size_t i = 0; i < cluster_->size(); ++i)
      count += run_on(i, node(i).drives().inventory(std::nullopt, 1000)).value().size();
    return static_cast<int>(count);
  }
  Result<void> check_sweep() { return run(node(gateway_).admin_services().check_sweep(soon())); }

  Result<RecoveryPlan> recover_on(std::size_t machine, bool accepts_loss = false,
                                  Duration pause = 3s) {
    if (cluster_->life(machine) != nullptr) cluster_->kill(machine, Cluster::Death::process);
    Result<RecoveryPlan> plan = command_on(machine).run(accepts_loss, soon() + 300s);
    cluster_->start(machine);
    pass(pause);
    return plan;
  }
  // Returns whether the command has reported a loss, which the operator has then accepted.
  bool follow_runbook(bool has_intact_replica) {
    std::size_t machine = 0;
    Result<RecoveryPlan> plan = recover_on(machine);
    if (plan && plan->step == RecoveryStep::elsewhere) {
      machine = std::stoul(plan->node.substr(1)) - 1;
      plan = recover_on(machine);
    }
    if (!plan) {
      EXPECT_THAT(plan.error().detail, HasSubstr("cannot restore them"));
      EXPECT_TRUE(recover_on(machine, true));
    }
    // Stopping an outdated leader can elect the intact replica, which then updates the others.
    const bool has_healed = has_intact_replica && plan && plan->step == RecoveryStep::start;
    for (std::size_t i = 0; i < cluster_->size(); ++i) {
      if (i == machine) continue;
      EXPECT_EQ(recover_on(i).value().step,
                has_healed ? RecoveryStep::start : RecoveryStep::rejoin);
    }
    return !plan;
  }

 private:
  std::vector<node::Config> configs_;
  std::vector<std::unique_ptr<RecoverCommand>> commands_;
};

class SimulatedRollbacks : public SimulatedRollback,
                           public ::testing::WithParamInterface<Rollback> {};

TEST_P(SimulatedRollbacks, a_proven_write_returns_or_is_reported_and_keeps_its_shards) {
  const Rollback rollback = GetParam();
  ASSERT_NO_FATAL_FAILURE(prepare(rollback));
  const int data_disks = static_cast<int>(tunables_.rs.width());
  const int intact_data_disks = data_disks - std::popcount(rollback.data_disks);
  const bool has_replica = std::cmp_less(std::popcount(rollback.system_disks), rollback.nodes);
  const bool has_data = intact_data_disks >= tunables_.rs.data_shards;

  bool is_loss_reported = false;
  if (!start_all()) {
    pass(10s);  // the sweep would be due
    is_loss_reported = follow_runbook(has_replica);
    ASSERT_TRUE(serves());
  }
  pass(25s);
  EXPECT_EQ(has_name("new"), has_replica || has_data);
  EXPECT_EQ(is_loss_reported, !has_replica && !has_data && intact_data_disks > 0);
  EXPECT_EQ(check_sweep().has_value(), !is_loss_reported);
  EXPECT_GE(count_shards(), 3 * (data_disks + intact_data_disks));
  if (has_replica && !has_data) {
    EXPECT_NE(verdict().state, cluster::State::healthy);
  }
  EXPECT_EQ(count_unreadable(), has_data ? 0U : 1U);
  if (rollback.has_pools && has_data) {
    EXPECT_TRUE(holds_within(2min, [this] { return count_absent_from_pool() == 0; }));
  }
}

std::string name_of_rollback(const ::testing::TestParamInfo<Rollback>& each) {
  return fmt::format("nodes_{}_system_{:03b}_data_{:03b}{}", each.param.nodes,
                     each.param.system_disks, each.param.data_disks,
                     each.param.has_pools ? "_pools" : "");
}
INSTANTIATE_TEST_SUITE_P(Of, SimulatedRollbacks, ::testing::ValuesIn(all_rollbacks(false)),
                         name_of_rollback);
INSTANTIATE_TEST_SUITE_P(WithCopies, SimulatedRollbacks, ::testing::ValuesIn(all_rollbacks(true)),
                         name_of_rollback);

TEST_F(SimulatedRollback, every_node_reports_it_also_after_the_leader_fails) {
  prepare({3, 0b111, 0});
  ASSERT_FALSE(start_all());
  const std::size_t leader = node(0).replica().status().leader.value().value() - 1;
  cluster_->kill(leader, Cluster::Death::power);
  for (const std::size_t offset : {1U, 2U}) {
    gateway_ = (leader + offset) % 3;
    EXPECT_FALSE(serves());
    EXPECT_FALSE(put("data", "more"));
    EXPECT_THAT(verdict().reasons(), ::testing::Contains(HasSubstr("was rolled back")));
  }
}

TEST_F(SimulatedRollback, an_accepted_loss_survives_crashes_during_the_first_start) {
  prepare({1, 1, 0});
  ASSERT_FALSE(start_all());
  ASSERT_TRUE(recover_on(0, true, 0s));
  for (int round = 0; round < 20; ++round) {
    const Instant deadline = scheduler_.now() + 10s;
    while (!cluster_->is_up(0) || !node(0).members().gate().is_open()) {
      ASSERT_TRUE(scheduler_.now() < deadline) << "round " << round;
      pass(200us);
    }
    pass(round * 200us);
    cluster_->kill(0, Cluster::Death::process);
    cluster_->start(0);
  }
  ASSERT_TRUE(serves());
  pass(3s);
  EXPECT_FALSE(check_sweep()) << "the cutoff was not stored";
}

TEST_F(SimulatedRollback, the_log_of_a_damaged_sole_voter_completes_the_journal) {
  tunables_.raft_log_bytes = 64U << 10;
  prepare({1, 0, 0});
  ASSERT_TRUE(start_all());
  for (int i = 0; i < 100 && run(node(0).replica().read_applied(1, 1)); ++i) {
    ASSERT_TRUE(run(meta().put_setting("filler", std::string(500, 'x'), soon())));
    pass(1s);
  }
  ASSERT_TRUE(put("data", "last"));
  cluster_->life(0)->calls.spawn(node(0).state().mark_damaged("bad block"));
  pass(20ms);
  EXPECT_THAT(recover_on(0).value().newest, HasSubstr("later entries in the log"));
  ASSERT_TRUE(serves());
  EXPECT_EQ(count_unreadable(), 0U);
}

TEST_F(SimulatedRollback, a_node_that_is_down_delays_the_start_by_seconds) {
  prepare({3, 0, 0});
  cluster_->start(0);
  cluster_->start(1);
  EXPECT_TRUE(serves(5s));
}

TEST_F(SimulatedRollback, a_shorter_branch_that_returns_late_turns_the_sweep_off) {
  prepare({3, 0b111, 0b011});
  cluster_->start(0);
  cluster_->start(1);
  ASSERT_TRUE(serves());
  for (int i = 0; i < 100; ++i) ASSERT_TRUE(run(meta().put_setting("filler", "x", soon())));
  pass(30s);
  cluster_->start(2);
  pass(30s);
  EXPECT_TRUE(state().is_sweep_off);
  EXPECT_FALSE(check_sweep());
  EXPECT_EQ(count_shards(), 3 * (3 + 1));
}

}  // namespace
}  // namespace predastore::sim
