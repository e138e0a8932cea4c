#include "cluster/health/voter_check.h"

#include <gmock/gmock.h>

#include "cluster/members/member_messages.h"
#include "cluster/testing/reports.h"

namespace predastore::cluster {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

// The tests change what the leader and node n2 report about n2.
class VoterHealth : public ::testing::Test {
 protected:
  VoterHealth() {
    for (const NodeReport& node : report_.nodes) {
      raft::MemberStatus& each = facts_.group.members.emplace_back();
      each.member.node = node.id;
      each.member.is_voter = each.is_heard = true;
    }
    own_.leader = NodeId{1};
    own_.applied_index = 1;
  }
  raft::MemberStatus& member() { return facts_.group.members[1]; }
  Verdict verdict() {
    MemberRequest request;
    request.group = kListWithConditions;
    const std::string bytes = encode_list_response(request, facts_.group);
    note_replica({decode_group_status(as_bytes(bytes)).value()}, own_, report_.nodes[1]);
    return judge(report_);
  }
  std::string first_advice() { return verdict().problems.at(0).advice->next_step; }

  ClusterReport report_ = three_nodes();
  VoterFacts facts_;
  raft::ReplicaStatus own_;
};

TEST_F(VoterHealth, a_slow_voter_is_a_warning_and_a_lagging_one_does_not_count) {
  member().is_slow = true;
  member().delay = 280ms;
  EXPECT_EQ(verdict().tolerances.node.count, 1);
  EXPECT_THAT(verdict().warnings(), ElementsAre(HasSubstr("voter n2 is slow: it takes 280 ms")));
  member().delay = 12s;
  EXPECT_EQ(verdict().state, State::degraded);
  EXPECT_EQ(verdict().tolerances.node.count, 0);
  EXPECT_THAT(verdict().reasons(), ElementsAre(HasSubstr("lags by 12.0 s")));
}

TEST_F(VoterHealth, equally_slow_voters_count) {
  for (raft::MemberStatus& each : facts_.group.members) each.delay = 1s;
  EXPECT_EQ(verdict().state, State::healthy);
  EXPECT_EQ(verdict().tolerances.node.count, 1);
}

TEST_F(VoterHealth, damage_counts_whether_the_leader_or_the_node_reports_it) {
  member().is_state_damaged = true;
  EXPECT_EQ(verdict().tolerances.node.count, 0);
  member().is_state_damaged = false;
  own_.state_damage = "/data/meta/state/000012.sst";
  EXPECT_EQ(verdict().tolerances.node.count, 0);
  EXPECT_THAT(verdict().reasons(), ElementsAre(HasSubstr(own_.state_damage)));
}

TEST_F(VoterHealth, the_advice_is_to_wait_only_if_the_voter_can_catch_up) {
  own_.state_damage = "checksum mismatch";
  EXPECT_THAT(first_advice(), HasSubstr("automatically"));
  own_.is_repair_blocked = true;
  EXPECT_THAT(first_advice(), HasSubstr("predastore recover"));
  report_ = three_nodes();
  report_.state.reset();
  own_.failure = "the log is damaged";
  EXPECT_THAT(first_advice(), HasSubstr("the cause of any voter that cannot vote"));
}

TEST_F(VoterHealth, an_older_release_gets_the_member_list_without_conditions) {
  const std::string released = encode_group_status(facts_.group);
  member().delay = 1s;
  member().is_slow = member().is_state_damaged = true;
  EXPECT_EQ(encode_list_response({}, facts_.group), released);
}

TEST_F(VoterHealth, votes_are_pending_only_if_three_nodes_can_get_one) {
  EXPECT_FALSE(are_votes_pending(facts_, report_, {}));
  facts_.wants_three_voters = true;
  EXPECT_TRUE(are_votes_pending(facts_, report_, {}));
  EXPECT_FALSE(are_votes_pending(facts_, report_, {NodeId{3}}));
  report_.nodes[2].is_up = false;
  EXPECT_FALSE(are_votes_pending(facts_, report_, {}));
}

TEST_F(VoterHealth, a_slow_copy_is_a_warning_that_names_its_drive) {
  report_.nodes[1].own.emplace().slow_copy = SlowCopy{"/mnt/hdd", 9};
  EXPECT_EQ(verdict().state, State::healthy);
  EXPECT_THAT(verdict().warnings(), ElementsAre(HasSubstr("/mnt/hdd of node n2 is slow")));
}

TEST_F(VoterHealth, a_warning_about_the_disk_outlasts_the_repair) {
  report_.nodes[1].integrity.emplace().fault.emplace().directory = "/data/meta";
  EXPECT_EQ(verdict().tolerances.node.count, 1);
  EXPECT_THAT(verdict().warnings(), ElementsAre(HasSubstr("on the disk of /data/meta")));
}

TEST_F(VoterHealth, nothing_may_fail_while_voters_differ_or_the_only_state_is_damaged) {
  report_.nodes[0].integrity.emplace().difference = "n1, n2 and n3";
  EXPECT_EQ(verdict().state, State::degraded);
  EXPECT_EQ(verdict().tolerances.node.count, 0);
  EXPECT_EQ(verdict().tolerances.drive.count, 0);
  report_.nodes[0].integrity.emplace().damage.emplace().is_tolerated = true;
  EXPECT_FALSE(verdict().is_readable);
  EXPECT_EQ(verdict().tolerances.drive.count, 0);
  EXPECT_THAT(first_advice(), HasSubstr("stop the node"));
}

TEST_F(VoterHealth, a_damaged_log_without_a_replacement_degrades_the_cluster) {
  meta::MetadataIntegrity& integrity = report_.nodes[0].integrity.emplace();
  integrity.fault.emplace().detail = "1.log is damaged";
  integrity.has_failed = true;
  integrity.problem = "too many open files";
  EXPECT_EQ(verdict().state, State::healthy);
  integrity.problem = "1.log is damaged. Stop the node";
  EXPECT_EQ(verdict().state, State::degraded);
  EXPECT_THAT(first_advice(), HasSubstr("next start"));
}

}  // namespace
}  // namespace predastore::cluster
