#include "cluster/identity/rollback_check.h"

#include <gtest/gtest.h>

#include "env/host.h"
#include "env/run_task.h"

namespace predastore::cluster {
namespace {

// The only voter, with a log of 100 entries. Node 2 is listed and node 3 was removed.
struct RollbackCheckTest : ::testing::Test {
  static Task<Result<bool>> was_registered(NodeId node) { co_return node.value() <= 3; }
  Task<void> retire() {
    is_retired = true;
    co_return;
  }
  void resolve() { run_until_done(host.loop, check.resolve()); }

  ProductionHost host{1};
  std::optional<std::uint64_t> last_index = 100;
  bool is_retired = false;
  RollbackCheck check{RollbackCheck::Access{[this] { return last_index; },
                                            [](NodeId node) { return node == NodeId{2}; },
                                            was_registered, [this] { return retire(); }}};
};

TEST_F(RollbackCheckTest, a_peer_ahead_of_the_only_voter_proves_a_rollback) {
  check.observe(NodeId{2}, 101);
  EXPECT_FALSE(check.admits(NodeId{2}));
  resolve();
  EXPECT_TRUE(is_retired);
}

TEST_F(RollbackCheckTest, an_unknown_replica_proves_a_rollback_although_the_fork_is_longer) {
  EXPECT_FALSE(check.admits(NodeId{4}));
  check.observe(NodeId{4}, 50);
  EXPECT_FALSE(check.admits(NodeId{4}));
  resolve();
  EXPECT_EQ(check.witness(), NodeId{4});
  EXPECT_TRUE(is_retired);
}

TEST_F(RollbackCheckTest, learners_removed_nodes_and_new_nodes_are_served) {
  check.observe(NodeId{2}, 100);
  check.observe(NodeId{3}, 50);
  check.observe(NodeId{4}, 0);
  resolve();
  for (std::uint64_t id = 2; id <= 4; ++id) {
    EXPECT_TRUE(check.admits(NodeId{id})) << id;
  }
  EXPECT_FALSE(is_retired);
}

TEST_F(RollbackCheckTest, one_of_several_voters_may_lag) {
  last_index.reset();
  check.observe(NodeId{4}, 500);
  resolve();
  EXPECT_TRUE(check.admits(NodeId{5}));
  EXPECT_FALSE(is_retired);
}

}  // namespace
}  // namespace predastore::cluster
