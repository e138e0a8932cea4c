// Voters whose file systems are full: the log cannot grow, but the vote is overwritten in place.
#include <gtest/gtest.h>

#include <string>

#include "env/testing/seed_sample.h"
#include "raft/testing/test_cluster.h"

namespace predastore::raft {
namespace {

using raft::testing::other_than;
using raft::testing::TestCluster;

class FullDisks : public TestCluster {
 public:
  explicit FullDisks(std::size_t voter_count, std::uint64_t seed = 1)
      : TestCluster(voter_count, seed) {
    start_all();
    EXPECT_TRUE(write("before"));
    pass(1s);
  }

  void fill(NodeId id) {
    at(id).disk.fault = [](std::string_view operation, const std::string& path) -> Result<void> {
      if (operation != "write" || path.starts_with("/raft/vote.")) return {};
      return make_error(ErrorCode::NoSpace, "no space left");
    };
  }
  void fill_all() {
    for (const NodeId id : voters) fill(id);
  }
  void free_all() {
    for (const NodeId id : voters) at(id).disk.fault = {};
  }
  // Reopens replicas as a node does.
  void pass(Duration duration) {
    const Instant end = world.clock.now() + duration;
    while (world.clock.now() < end) {
      world.run_for(250ms);
      for (const NodeId id : voters) {
        if (!runs(id) || !at(id).replica->status().can_be_reopened) continue;
        stop(id);
        (void)start(id);
      }
    }
  }
  bool write(const std::string& command, Duration limit = 15s) {
    for (const Instant end = world.clock.now() + limit; world.clock.now() < end; pass(250ms)) {
      const auto id = leader();
      if (!id || !propose(*id, command, 1s)) continue;
      acknowledged_ = command;
      return true;
    }
    return false;
  }
  // The number of replicas that serve a read. No read may be stale.
  std::size_t count_readers() {
    std::size_t count = 0;
    for (const NodeId id : voters) {
      if (!runs(id) || !read(id, 500ms)) continue;
      EXPECT_TRUE(at(id).machine.has(acknowledged_)) << "a stale read at node " << id.value();
      ++count;
    }
    return count;
  }
  void expect_recovery() {
    free_all();
    EXPECT_TRUE(write("after"));
    pass(5s);
    EXPECT_EQ(count_readers(), voters.size());
    for (const NodeId id : voters) EXPECT_EQ(at(id).replica->status().failure, "");
    check_equal_prefixes();
  }

 private:
  std::string acknowledged_;
};

TEST(FullDisk, reads_continue_and_writes_fail_until_space_is_freed) {
  for (const std::size_t voter_count : {1U, 2U, 3U, 5U}) {
    FullDisks cluster(voter_count);
    const NodeId leader = cluster.await_leader();
    const std::uint64_t term = cluster.at(leader).replica->status().term;
    cluster.fill_all();
    EXPECT_EQ(cluster.propose(leader, "unknown", 2s).error().code, ErrorCode::TimedOut);
    for (int i = 0; i < 10; ++i) {
      ASSERT_EQ(cluster.count_readers(), voter_count);
      EXPECT_EQ(cluster.propose(leader, "rejected").error().code, ErrorCode::NoSpace);
      EXPECT_NE(cluster.at(leader).replica->status().failure, "");
      cluster.pass(10s);
    }
    cluster.expect_recovery();
    EXPECT_EQ(cluster.at(leader).replica->status().term, term);
    EXPECT_FALSE(cluster.at(leader).machine.has("rejected"));
    // The repeated write has left an intact log.
    cluster.crash(leader);
    ASSERT_TRUE(cluster.start(leader));
    cluster.pass(5s);
    EXPECT_EQ(cluster.count_readers(), voter_count);
  }
}

TEST(FullDisk, a_full_leader_resigns_in_favour_of_voters_with_space) {
  FullDisks cluster(3);
  const NodeId leader = cluster.await_leader();
  cluster.fill(leader);
  EXPECT_TRUE(cluster.write("without the leader", 3s));
  cluster.pass(3s);
  EXPECT_NE(cluster.leader(), leader);
  const auto read = cluster.read(leader);
  ASSERT_FALSE(read);
  EXPECT_EQ(read.error().code, ErrorCode::Unavailable);
  EXPECT_EQ(cluster.count_readers(), 2U);
  cluster.expect_recovery();
}

TEST(FullDisk, reads_resume_after_the_leader_fails) {
  FullDisks cluster(3);
  const NodeId leader = cluster.await_leader();
  cluster.fill_all();
  EXPECT_FALSE(cluster.write("unknown", 1s));
  cluster.crash(leader);
  cluster.pass(10s);
  EXPECT_EQ(cluster.count_readers(), 2U);
  ASSERT_TRUE(cluster.start(leader));
  cluster.expect_recovery();
}

// The state machines lose everything, so no replica knows what is committed.
TEST(FullDisk, reads_resume_after_all_voters_restart) {
  for (const std::size_t voter_count : {1U, 3U}) {
    FullDisks cluster(voter_count);
    cluster.fill_all();
    for (const NodeId id : cluster.voters) cluster.crash(id);
    cluster.start_all();
    cluster.pass(10s);
    EXPECT_EQ(cluster.count_readers(), voter_count);
    cluster.expect_recovery();
  }
}

TEST(FullDisk, entries_that_only_the_new_leader_stores_do_not_block_reads) {
  FullDisks cluster(3);
  const NodeId leader = cluster.await_leader();
  cluster.fill(other_than(leader, 0));
  cluster.fill(other_than(leader, 1));
  EXPECT_FALSE(cluster.write("unknown", 1s));
  EXPECT_EQ(cluster.count_readers(), 3U);
  cluster.fill(leader);
  // Of the two voters that remain, only the one with the longer log can win.
  cluster.stop(other_than(leader, 0));
  cluster.stop(leader);
  ASSERT_TRUE(cluster.start(leader));
  cluster.pass(10s);
  EXPECT_EQ(cluster.count_readers(), 0U);  // the stopped voter may have committed the entry
  ASSERT_TRUE(cluster.start(other_than(leader, 0)));
  cluster.pass(10s);
  EXPECT_EQ(cluster.leader(), leader);
  EXPECT_EQ(cluster.count_readers(), 3U);
  EXPECT_FALSE(cluster.at(leader).machine.has("unknown"));
  cluster.expect_recovery();
}

TEST(FullDisk, no_read_is_stale_while_disks_fill_and_voters_crash) {
  for (std::uint64_t seed = 1; seed <= last_seed(1, 20); ++seed) {
    SCOPED_TRACE(seed);
    FullDisks cluster(3, seed);
    for (int step = 0; step < 40; ++step) {
      const NodeId id{1 + cluster.world.random.below(3)};
      const std::uint64_t event = cluster.world.random.below(5);
      if (event < 2) cluster.fill(id);
      if (event == 2 || event == 3) cluster.at(id).disk.fault = {};
      if (event == 4) cluster.crash(id);
      // Opening the log may need a write.
      if (!cluster.runs(id)) (void)cluster.start(id);
      (void)cluster.write(std::to_string(step), 2s);
      (void)cluster.count_readers();
    }
    cluster.free_all();
    for (const NodeId id : cluster.voters) ASSERT_TRUE(cluster.runs(id) || cluster.start(id));
    cluster.expect_recovery();
  }
}

}  // namespace
}  // namespace predastore::raft
