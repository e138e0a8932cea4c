// States that come from others while the group goes on: under load, beside a change of leaders, and
// beside a crash.
#include <gtest/gtest.h>

#include "raft/testing/test_cluster.h"

namespace predastore::raft {
namespace {

using raft::testing::await_caught_up;
using raft::testing::keep_little;
using raft::testing::leave_behind;
using raft::testing::other_than;
using raft::testing::propose_some;
using raft::testing::TestCluster;

bool is_being_installed(TestCluster& cluster, NodeId id) {
  return cluster.at(id).disk.live_names.contains("/raft/installing");
}

// 2.4 MB of state at 32 KB/s take longer than an unused promise to keep the log lasts, and the log
// grows to many times its usual size meanwhile.
class LoadedGroup {
 public:
  LoadedGroup() : cluster(3) {
    keep_little(cluster);
    cluster.options.snapshot_piece_bytes = 8192;
    cluster.options.snapshot_bytes_per_second = 32 * 1024;
    cluster.start_all();
    while (written < 600) write_one();
    EXPECT_TRUE(cluster.await_equal());
  }
  void write_one() {
    const auto written_one =
        cluster.propose(cluster.await_leader(), std::to_string(written++) + std::string(3900, 'x'));
    EXPECT_TRUE(written_one);
    for (const NodeId id : cluster.voters) cluster.at(id).machine.flush();
  }
  // A voter comes back to a log that is gone.
  void leave_behind_and_start(NodeId away) {
    cluster.crash(away);
    for (int i = 0; i < 40; ++i) write_one();
    cluster.world.run_for(5s);
    ASSERT_TRUE(cluster.start(away));
  }
  bool write_until(const std::function<bool()>& condition, Duration limit) {
    const Instant end = cluster.world.clock.now() + limit;
    while (!condition() && cluster.world.clock.now() < end) {
      write_one();
      cluster.world.run_for(500ms);
    }
    return condition();
  }
  bool has_caught_up(NodeId id) { return cluster.at(id).machine.live.size() + 5 >= written; }

  TestCluster cluster;
  std::size_t written = 0;
};

TEST(Snapshots, a_voter_that_was_away_catches_up_under_load) {
  LoadedGroup group;
  const NodeId away = other_than(group.cluster.await_leader());
  group.leave_behind_and_start(away);
  EXPECT_TRUE(group.write_until([&] { return group.has_caught_up(away); }, 300s));
  EXPECT_EQ(group.cluster.at(away).machine.installs, 1u);
  group.cluster.check_equal_prefixes();
}

TEST(Snapshots, a_voter_catches_up_under_load_after_another_has_taken_the_lead) {
  LoadedGroup group;
  TestCluster& cluster = group.cluster;
  const NodeId leader = cluster.await_leader();
  const NodeId away = other_than(leader);
  group.leave_behind_and_start(away);
  (void)group.write_until([] { return false; }, 20s);
  ASSERT_TRUE(cluster.world.run(cluster.at(leader).replica->transfer_leadership(
      other_than(leader, 1), cluster.world.clock.now() + 10s)));
  EXPECT_TRUE(group.write_until([&] { return group.has_caught_up(away); }, 300s));
  EXPECT_EQ(cluster.at(away).machine.installs, 1u);
  // Nobody needs the long log any more.
  const auto log_bytes = [&](NodeId id) {
    std::size_t sum = 0;
    for (const auto& [name, inode] : cluster.at(id).disk.live_names)
      if (name.starts_with("/raft/") && name.ends_with(".log")) sum += inode->live.size();
    return sum;
  };
  (void)group.write_until([] { return false; }, 100s);
  for (const NodeId id : cluster.voters) EXPECT_LT(log_bytes(id), 2 * 65536u) << id.value();
}

// What a snapshot covers is neither applied here nor replaced by another leader's entries.
TEST(Snapshots, proposals_that_one_covers_do_not_count_for_ever) {
  TestCluster cluster(3);
  keep_little(cluster);
  cluster.start_all();
  propose_some(cluster, 0, 1);
  const NodeId old = cluster.await_leader();
  cluster.network->down(old);
  for (int i = 0; i < 8; ++i)
    (void)cluster.begin_propose(old, std::string(std::size_t{8} << 20, 'x'), 1s);
  cluster.world.run_for(5s);
  leave_behind(cluster, old);
  cluster.network->up(old);
  ASSERT_TRUE(await_caught_up(cluster, old, 151));
  ASSERT_EQ(cluster.at(old).machine.installs, 1u);
  const NodeId leader = cluster.await_leader();
  ASSERT_TRUE(cluster.world.run(
      cluster.at(leader).replica->transfer_leadership(old, cluster.world.clock.now() + 10s)));
  ASSERT_EQ(cluster.await_leader(), old);
  const auto answer = cluster.propose(old, "a");
  EXPECT_TRUE(answer) << "nothing waits: " << answer.error().to_string();
}

// While the state is put in place another leads, whose log goes further back, so that the log here
// is kept; then the power goes. The state must not be ahead of the log.
TEST(Snapshots, a_crash_after_an_installation_beside_the_log_is_survived) {
  for (Duration install_time = 0ms; install_time <= 600ms; install_time += 40ms) {
    SCOPED_TRACE(install_time.count());
    TestCluster cluster(3);
    keep_little(cluster);
    cluster.start_all();
    const NodeId leader = cluster.await_leader();
    const NodeId away = other_than(leader);
    const NodeId next = other_than(leader, 1);
    cluster.crash(away);
    propose_some(cluster, 0, 150, 3000);
    cluster.at(leader).machine.flush();  // the other one keeps its log
    cluster.world.run_for(5s);
    cluster.at(away).disk.sync_time = 60ms;
    cluster.at(away).machine.install_time = install_time;
    ASSERT_TRUE(cluster.start(away));
    ASSERT_TRUE(cluster.world.run_until([&] { return is_being_installed(cluster, away); }, 60s));
    auto handed_over = std::make_shared<std::optional<Result<void>>>();
    cluster.world.start(
        cluster.at(leader).replica->transfer_leadership(next, cluster.world.clock.now() + 10s),
        handed_over);
    ASSERT_TRUE(cluster.world.run_until([&] { return !is_being_installed(cluster, away); }, 60s));
    cluster.crash(away);
    const auto started = cluster.start(away);
    ASSERT_TRUE(started) << started.error().to_string();
  }
}

// It gets the log as well, from the next leader, and could not apply any of it.
TEST(Snapshots, a_voter_that_is_being_given_its_state_does_not_lead) {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    SCOPED_TRACE(seed);
    TestCluster cluster(3, seed);
    keep_little(cluster);
    cluster.start_all();
    const NodeId leader = cluster.await_leader();
    const NodeId away = other_than(leader);
    const NodeId next = other_than(leader, 1);
    cluster.crash(away);
    propose_some(cluster, 0, 150, 3000);
    cluster.at(leader).machine.flush();
    cluster.world.run_for(5s);
    cluster.at(away).machine.install_time = std::chrono::minutes{10};
    ASSERT_TRUE(cluster.start(away));
    ASSERT_TRUE(cluster.world.run_until([&] { return is_being_installed(cluster, away); }, 60s));
    ASSERT_TRUE(cluster.world.run(
        cluster.at(leader).replica->transfer_leadership(next, cluster.world.clock.now() + 10s)));
    cluster.world.run_for(5s);
    cluster.crash(next);
    cluster.world.run_for(5s);
    ASSERT_EQ(cluster.leader(), leader);
    EXPECT_TRUE(cluster.propose(leader, "a", 60s));
  }
}

}  // namespace
}  // namespace predastore::raft
