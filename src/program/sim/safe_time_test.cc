// The safe time of whole nodes whose clocks are wrong (docs/invariants.md).
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>

#include "cluster/health/verdict.h"
#include "sim/cluster.h"
#include "sim/node_program.h"
#include "telemetry/log.h"

namespace predastore::sim {
namespace {

using ::testing::Contains;
using ::testing::HasSubstr;
using ::testing::Not;

class SafeTime : public ::testing::TestWithParam<int> {
 protected:
  SafeTime() {
    telemetry::set_log_level(telemetry::LogLevel::error);
    tunables_.run_repair = false;
    tunables_.heartbeat_interval = 100ms;
  }
  ~SafeTime() override {
    EXPECT_TRUE(cluster_->shut_down());
    scheduler_.settle();
  }
  void start(std::size_t count, std::size_t voter_count = NodeProgram::kAllVote) {
    if (count < 3) tunables_.rs = RsConfig{1, 0};
    const auto make = [this, count, voter_count](std::size_t machine, Life& life) {
      life.host.clock.wall_offset = offsets_[machine];
      return std::make_unique<NodeProgram>(cluster_->disk(machine), life, machine, count, tunables_,
                                           voter_count);
    };
    cluster_ =
        std::make_unique<Cluster>(scheduler_, 35, count, NetworkOptions{}, DiskOptions{}, make);
    for (std::size_t i = 0; i < count; ++i) cluster_->start(i);
    pass(5s);
  }
  void pass(Duration time) {
    scheduler_.run([] { return false; }, scheduler_.now() + time);
  }
  void kill(std::size_t machine) { cluster_->kill(machine, Cluster::Death::process); }
  void set_clock(std::size_t machine, int wrong_by_days) {
    offsets_[machine] = wrong_by_days * 24h;
    if (const auto life = cluster_->life(machine)) life->host.clock.wall_offset = offsets_[machine];
  }
  node::Node& node(std::size_t machine) {
    return static_cast<NodeProgram*>(cluster_->life(machine)->program.get())->node();
  }
  template <class T>
  T run(std::size_t machine, Task<T> task) {
    return try_run(cluster_->life(machine)->host.process, std::move(task), soon() + 30s).value();
  }
  Instant soon() const { return scheduler_.now() + 30s; }
  bool leads(std::size_t machine) {
    return node(machine).replica().status().role == raft::ReplicaRole::leader;
  }
  void make_leader(std::size_t machine) {
    for (std::size_t i = 0; i < cluster_->size(); ++i) {
      if (i == machine || !cluster_->is_up(i) || !leads(i)) continue;
      (void)run(i, node(i).replica().transfer_leadership(cluster_->node_of(machine), soon()));
    }
    pass(3s);
    ASSERT_TRUE(leads(machine));
  }
  // How far a time is behind the correct one.
  std::chrono::milliseconds lag_of(std::int64_t time_ms) {
    const Clock& clock = cluster_->life(0)->host.clock;
    return (clock.wall_now() - offsets_[0]).time_since_epoch() - std::chrono::milliseconds{time_ms};
  }
  void expect_safe_time(bool is_agreed, std::chrono::milliseconds lag_max) {
    const auto state = run(0, node(0).meta().cluster_state(soon()));
    ASSERT_TRUE(state.has_value()) << state.error().to_string();
    EXPECT_EQ(state->is_time_agreed, is_agreed);
    EXPECT_GE(lag_of(state->safe_time_ms).count(), -100);
    EXPECT_LE(lag_of(state->safe_time_ms).count(), lag_max.count());
  }
  void expect_correct_entry_time() {
    BucketRecord bucket;
    bucket.name = "bucket";
    bucket.rs = tunables_.rs;
    const auto created = run(0, node(0).meta().create_bucket(std::move(bucket), soon()));
    ASSERT_TRUE(created.has_value()) << created.error().to_string();
    EXPECT_LE(std::abs(lag_of(created->created_ms).count()), 1000);
  }
  std::vector<std::string> warnings() {
    return cluster::judge(run(0, node(0).view().look(scheduler_.now() + 3s))).warnings();
  }

  Scheduler scheduler_{35};
  Tunables tunables_;
  std::map<std::size_t, std::chrono::milliseconds> offsets_;
  std::unique_ptr<Cluster> cluster_;
};

TEST_P(SafeTime, advances_in_an_idle_cluster_whose_leader_has_a_wrong_clock) {
  start(3);
  make_leader(0);
  set_clock(0, GetParam());
  pass(20s);
  expect_safe_time(true, 7s);
}

TEST_P(SafeTime, ignores_a_restarted_leader_with_a_wrong_clock_while_another_voter_is_down) {
  start(3);
  for (std::size_t i = 0; i < 3; ++i) kill(i);
  pass(1h);
  set_clock(0, GetParam());
  cluster_->start(0);
  cluster_->start(1);
  pass(5s);
  make_leader(0);
  expect_correct_entry_time();
  expect_safe_time(false, 1h + 20s);
  EXPECT_THAT(warnings(), Contains(HasSubstr("no majority of clocks")));
  cluster_->start(2);
  pass(5s);
  expect_safe_time(true, 7s);
  EXPECT_THAT(warnings(), Not(Contains(HasSubstr("no majority of clocks"))));
}

// The log time of the node that stays up runs on, and that of the others does not.
TEST_P(SafeTime, does_not_count_an_outage_twice) {
  start(3);
  kill(1);
  kill(2);
  pass(40s);
  cluster_->pause(0);
  cluster_->start(1);
  cluster_->start(2);
  pass(8s);
  cluster_->resume(0);
  pass(3s);
  make_leader(1);
  kill(2);
  pass(30s);  // until the last reading of its clock has expired
  set_clock(0, GetParam());
  make_leader(0);
  expect_safe_time(false, 15s);
}

TEST_P(SafeTime, of_a_single_voter_needs_the_clock_of_the_second_node) {
  start(2, 1);
  expect_safe_time(true, 7s);
  kill(0);
  set_clock(0, GetParam());
  cluster_->start(0);
  pass(5s);
  expect_correct_entry_time();
  expect_safe_time(false, 15s);
}

TEST_P(SafeTime, of_a_single_node_does_not_follow_a_jump) {
  start(1);
  set_clock(0, GetParam());
  pass(20s);
  expect_safe_time(false, 7s);
  EXPECT_THAT(warnings(), Contains(HasSubstr("days and is not trusted")));
  set_clock(0, 0);
  pass(2s);
  expect_safe_time(true, 7s);
}

INSTANTIATE_TEST_SUITE_P(DaysWrong, SafeTime, ::testing::Values(200, -200));

}  // namespace
}  // namespace predastore::sim
