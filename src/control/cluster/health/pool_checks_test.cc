#include "cluster/health/pool_checks.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cluster/health/pool_report.h"
#include "cluster/health/space_survey.h"
#include "cluster/testing/reports.h"
#include "ring/ring.h"

namespace predastore::cluster {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

// Three nodes with one drive each in `default`.
class PoolHealth : public ::testing::Test {
 protected:
  PoolHealth() { add_drives(report_, Pool{}, {100, 100, 100}); }

  void store(Pool pool, RsConfig rs) {
    report_.selections.insert({pool, rs});
    report_.stored_schemes.insert(rs);
    report_.state->pools.chunks[pool][rs] = 10;
  }
  void add_used_hdds() {
    add_drives(report_, hdd_, {400, 400, 400});
    store(Pool{}, {2, 1});
    store(hdd_, {2, 1});
  }
  void fail(NodeReport& node, std::size_t drive) {
    node.drives.at(drive).state = shard::DriveState::failed;
    node.is_drive_good = false;
  }
  double writable_gib(Pool pool, DegradedWrites policy = DegradedWrites::protect) const {
    return static_cast<double>(writable_space(pool_report(report_, pool), policy).writable_bytes) /
           (1 << 30);
  }

  const Pool hdd_ = Pool::parse("hdd").value();
  ClusterReport report_ = three_nodes();
  std::vector<NodeReport>& nodes_ = report_.nodes;
};

TEST_F(PoolHealth, misplaced_chunks_count_only_for_their_pool) {
  add_used_hdds();
  report_.state->misplaced_count = 4;
  report_.state->misplaced_by_pool["hdd"] = 4;
  EXPECT_EQ(pool_report(report_, Pool{}).state->misplaced_count, 0U);
  EXPECT_EQ(pool_report(report_, hdd_).state->misplaced_count, 4U);
  report_.state->misplaced_count = 5;  // one is from before the upgrade
  EXPECT_EQ(pool_report(report_, Pool{}).state->misplaced_count, 1U);
}

TEST(PoolsOfTwoVoters, no_drive_may_fail_in_a_pool_whose_drives_all_have_metadata) {
  ClusterReport report = three_nodes();
  report.nodes.pop_back();
  report.rs = {1, 1};
  add_drives(report, Pool{}, {100, 100});
  add_drives(report, Pool::parse("hdd").value(), {400, 400});
  const Verdict verdict = judge(report);
  EXPECT_THAT(verdict.pools.at(0).may_fail.phrase,
              HasSubstr("nothing: each drive in pool default"));
  EXPECT_EQ(verdict.pools.at(0).tolerances.drive.count, 0);
  EXPECT_EQ(verdict.pools.at(1).tolerances.drive.count, 1);
  EXPECT_EQ(verdict.tolerances.drive.count, 0);
}

TEST_F(PoolHealth, failures_in_different_pools_do_not_add_up) {
  add_used_hdds();
  EXPECT_EQ(judge(report_).may_fail.phrase, "any 1 node");
  fail(nodes_[0], 1);
  Verdict verdict = judge(report_);
  EXPECT_EQ(verdict.tolerances.node.count, 0);
  EXPECT_EQ(verdict.pools[0].state, State::healthy);
  EXPECT_EQ(verdict.pools[0].tolerances.node.count, 1);
  EXPECT_EQ(verdict.pools[1].state, State::degraded);
  fail(nodes_[1], 0);
  EXPECT_TRUE(judge(report_).is_readable);
  fail(nodes_[2], 1);
  verdict = judge(report_);
  EXPECT_EQ(verdict.state, State::unavailable);
  EXPECT_EQ(verdict.pools[0].state, State::degraded);
  EXPECT_THAT(verdict.reasons(), Contains(HasSubstr("some data in pool hdd has too few")));
}

TEST_F(PoolHealth, the_last_drive_of_a_node_is_missed_until_its_own_pool_is_rebuilt) {
  add_used_hdds();
  fail(nodes_[0], 1);
  nodes_[0].drives[1].is_given_up = nodes_[0].is_drive_good = true;
  repair::RepairSettings& settings = report_.repair_settings.emplace();
  settings.outages.nodes[NodeId{1}].state = repair::OutageState::rebuilt;
  EXPECT_EQ(judge(report_).may_fail.phrase,
            "nothing more: drive /mnt/hdd of node n1 is marked as lost: ");
  settings.pool_outages[hdd_] = settings.outages;
  EXPECT_EQ(judge(report_).tolerances.node.count, 1);
  EXPECT_THAT(judge(report_).warnings(), Contains(HasSubstr("n1 in pool hdd were rebuilt")));
}

TEST_F(PoolHealth, a_pool_counts_when_it_is_selected_stores_data_or_takes_overflow) {
  add_drives(report_, hdd_, {400, 400, 400});
  for (NodeReport& node : nodes_) fail(node, 1);
  EXPECT_EQ(judge(report_).may_fail.phrase, "any 1 node");
  EXPECT_TRUE(may_stop(report_, judge(report_), NodeId{1}));
  std::vector<ClusterReport> uses(3, report_);
  uses[0].selections.insert({hdd_, {2, 1}});
  uses[1].state->pools.overflow[Pool{}] = hdd_;
  uses[2].state->pools.chunks[hdd_][{2, 1}] = 1;
  for (const ClusterReport& use : uses) {
    EXPECT_EQ(judge(use).tolerances.node.count, 0);
    EXPECT_EQ(judge(use).is_readable, use.state->pools.chunks.empty());
  }
}

TEST_F(PoolHealth, only_a_used_pool_without_parity_causes_a_warning) {
  add_drives(report_, hdd_, {400});
  EXPECT_EQ(judge(report_).state, State::healthy);
  EXPECT_TRUE(judge(report_).warnings().empty());
  report_.selections.insert({hdd_, {1, 0}});
  EXPECT_EQ(judge(report_).may_fail.phrase, "nothing: 1+0 has no redundancy");
  EXPECT_THAT(judge(report_).warnings(), ElementsAre(HasSubstr("nothing may fail in pool hdd")));
}

TEST_F(PoolHealth, a_pool_on_one_node_allows_no_node_failure) {
  add_drives(report_, hdd_, {400});
  nodes_[0].drives.resize(4, nodes_[0].drives.back());
  RingRecord& ring = report_.state->pools.rings[0];
  ring.algorithm_version = ring::kByDriveVersion;
  ring.slots[0].drives = 3;
  store(hdd_, {2, 1});
  EXPECT_EQ(judge(report_).may_fail.phrase,
            "any 1 drive but those with the data directory of n1; no node");
  nodes_[1].is_up = false;
  nodes_[1].drives.clear();
  EXPECT_EQ(judge(report_).pools[1].state, State::healthy);
  nodes_[1].pools->insert(hdd_);  // as an older ring would
  EXPECT_EQ(judge(report_).pools[1].tolerances.drive.count, 0);
}

TEST_F(PoolHealth, a_queued_chunk_affects_its_pool_and_an_unexamined_one_all) {
  add_used_hdds();
  ChunkLayout& layout = report_.waiting.emplace_back().layout;
  layout.pool = hdd_;
  for (const NodeReport& node : nodes_) layout.places.emplace_back().node = node.id;
  report_.state->repair_pending = 1;
  EXPECT_EQ(judge(report_).pools[0].tolerances.node.count, 1);
  EXPECT_EQ(judge(report_).pools[1].tolerances.node.count, 0);
  report_.state->repair_pending = 2;
  EXPECT_EQ(judge(report_).pools[0].tolerances.node.count, 0);
}

TEST_F(PoolHealth, a_full_pool_rejects_writes_unless_its_overflow_has_space) {
  add_used_hdds();
  nodes_[0].drives[0].state = shard::DriveState::full;
  EXPECT_THAT(judge(report_).reasons(), ElementsAre(HasSubstr("in pool default are rejected")));
  report_.state->pools.overflow[Pool{}] = hdd_;
  EXPECT_EQ(judge(report_).state, State::healthy);
  EXPECT_THAT(judge(report_).warnings(), Contains(HasSubstr("overflows to pool hdd")));
  for (NodeReport& node : nodes_) fail(node, 1);
  EXPECT_FALSE(is_writable(judge(report_)));
}

TEST_F(PoolHealth, the_cluster_is_not_healthy_until_a_new_pool_has_its_ring) {
  add_drives(report_, hdd_, {400});
  report_.state->pools.rings.clear();
  EXPECT_THAT(judge(report_).reasons(), ElementsAre(HasSubstr("the ring of pool hdd")));
}

TEST_F(PoolHealth, writable_bytes_follow_the_smallest_node_and_the_degraded_scheme) {
  add_drives(report_, hdd_, {400, 200, 400});
  EXPECT_NEAR(writable_gib(Pool{}), 190, 4);
  EXPECT_NEAR(writable_gib(hdd_), 380, 8);
  fail(nodes_[1], 0);
  EXPECT_NEAR(writable_gib(hdd_), 380, 8);
  EXPECT_NEAR(writable_gib(Pool{}), 95, 2);
  EXPECT_NEAR(writable_gib(Pool{}, DegradedWrites::allow), 190, 4);
  EXPECT_EQ(writable_gib(Pool{}, DegradedWrites::reject), 0);
  fail(nodes_[2], 0);
  EXPECT_EQ(writable_gib(Pool{}), 0);
}

TEST_F(PoolHealth, data_without_parity_is_not_called_readable_after_damage) {
  nodes_[0].drives[0].scrub.is_suspect = true;
  EXPECT_TRUE(judge(report_).is_readable);
  store(Pool{}, {1, 0});
  EXPECT_FALSE(judge(report_).is_readable);
  nodes_[0].drives[0].scrub.is_suspect = false;
  EXPECT_TRUE(judge(report_).is_readable);
  nodes_[1].heal.reports_waiting = 1;
  EXPECT_FALSE(judge(report_).is_readable);
}

TEST_F(PoolHealth, a_node_that_growth_waits_for_is_missed) {
  NodeReport& joined = nodes_.emplace_back();
  joined.name = "n4";
  joined.problem = "Unavailable: no route";
  joined.is_voter = joined.may_hold_data = false;
  EXPECT_EQ(judge(report_).state, State::healthy);
  joined.is_awaited = true;
  EXPECT_THAT(judge(report_).reasons(), ElementsAre("node n4 is down: no route"));
}

TEST_F(PoolHealth, starting_nodes_is_advised_only_if_one_is_down) {
  const auto step = [this] {
    return problem_with(judge(report_), "data_unavailable").advice->next_step;
  };
  for (NodeReport& node : nodes_) {
    node.drives[0].is_unreconciled = true;
    node.is_drive_good = false;
  }
  EXPECT_THAT(step(), HasSubstr("Keep the affected objects until"));
  nodes_[2].is_up = false;
  EXPECT_THAT(step(), HasSubstr("Start the nodes"));
}

TEST_F(PoolHealth, a_fault_of_another_pool_does_not_degrade_it) {
  add_used_hdds();
  nodes_[0].drives[1].scrub.is_checking = true;
  EXPECT_EQ(judge(report_).state, State::degraded);
  EXPECT_EQ(judge(report_).pools[0].state, State::healthy);
  EXPECT_EQ(judge(report_).pools[0].tolerances.node.count, 1);
  EXPECT_EQ(judge(report_).pools[1].tolerances.node.count, 0);
}

}  // namespace
}  // namespace predastore::cluster
