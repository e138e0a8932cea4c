#include "journal/restore/recovery_plan.h"

#include <gmock/gmock.h>

#include "journal/testing/catalog_fixture.h"

namespace predastore::journal {
namespace {

using ::testing::HasSubstr;

// Three voters, and a journal up to entry 20. The time of an entry equals its index.
class RecoveryChoice : public CatalogFixture {
 protected:
  RecoveryChoice() {
    add_checkpoint(10);
    add({.last = 20, .first = 8, .time_ms = 20});
    sources_.scan.peers.resize(2);
    for (const std::size_t id : {1U, 2U, 3U}) node(id).name = "n" + std::to_string(id);
  }
  NodeMetadata& node(std::size_t id) {
    return id == 1 ? sources_.local : sources_.scan.peers[id - 2];
  }
  ReplicaPosition& set_replica(std::size_t id, std::uint64_t index) {
    const auto time_ms = static_cast<std::int64_t>(index);
    return node(id).replica.emplace(ReplicaPosition{7, index, id, {1, 2, 3}, index, 1, time_ms});
  }
  Result<RecoveryPlan> plan(bool accepts_loss = false) {
    sources_.scan.catalog = catalog_;
    return plan_recovery(sources_, accepts_loss);
  }
  RecoveryStep step() { return plan().value().step; }

  Sources sources_;
};

TEST_F(RecoveryChoice, uses_the_newest_source) {
  EXPECT_EQ(step(), RecoveryStep::restore);
  set_replica(1, 19);
  EXPECT_EQ(step(), RecoveryStep::restore);
  set_replica(1, 20);
  EXPECT_EQ(step(), RecoveryStep::recover);
  set_replica(2, 21);
  EXPECT_EQ(step(), RecoveryStep::start);
  set_replica(3, 15).term = 9;
  EXPECT_EQ(step(), RecoveryStep::elsewhere);
  EXPECT_EQ(plan()->node, "n2");
}

TEST_F(RecoveryChoice, replaces_nothing_while_a_node_is_unknown_or_serves) {
  node(2).has_metadata = true;
  EXPECT_THAT(plan().error().detail, HasSubstr("not been restarted"));
  sources_.scan.unreached = make_error(ErrorCode::Unavailable, "n3");
  EXPECT_EQ(plan().error().detail, "n3");
  node(2).is_serving = true;
  EXPECT_EQ(step(), RecoveryStep::start);
  EXPECT_FALSE(check_replaceable(sources_, 20, true));
}

TEST_F(RecoveryChoice, a_restored_voter_forms_no_quorum_while_another_is_unreachable) {
  set_replica(1, 15);
  set_replica(2, 20);
  sources_.scan.unreached = make_error(ErrorCode::Unavailable, "n3");
  EXPECT_FALSE(plan(true));
  EXPECT_EQ(step(), RecoveryStep::start);
  EXPECT_THAT(plan()->loss, HasSubstr("start the other nodes first"));
  set_replica(3, 20);  // the unreachable node is not a voter
  EXPECT_EQ(plan(true).value().loss, "nothing");
}

TEST_F(RecoveryChoice, damaged_states_vote_but_are_no_source) {
  set_replica(1, 20);
  for (const std::size_t id : {2U, 3U}) set_replica(id, 20).state_damage = "bad block";
  EXPECT_EQ(step(), RecoveryStep::start);
  EXPECT_THAT(plan()->repair, HasSubstr("fetch the state"));
  node(1).replica->state_damage = "bad block";
  EXPECT_EQ(step(), RecoveryStep::restore);
  node(1).replica->has_complete_log = true;
  EXPECT_THAT(plan()->repair, HasSubstr("from its log"));
}

TEST_F(RecoveryChoice, names_the_changes_that_only_an_unusable_replica_has) {
  node(2).failed_index = 20;
  EXPECT_THAT(plan()->loss, ::testing::Not(HasSubstr("n2")));
  node(2).failed_index = 25;
  EXPECT_THAT(plan()->loss, HasSubstr("entry 25 in the unusable replica of node n2"));
  set_replica(1, 22);
  EXPECT_THAT(plan()->loss, HasSubstr("entry 25 in the unusable replica of node n2"));
}

TEST_F(RecoveryChoice, the_tail_of_a_log_starts_where_a_restore_ends) {
  EXPECT_FALSE(end_of(catalog_).restorable_index);
  add_segment(21, 25, 1);
  EXPECT_EQ(end_of(catalog_).index, 25U);
  EXPECT_EQ(end_of(catalog_).restorable_index, 20U);

  history_ = HistoryId{2};
  add({.last = 30, .kind = PieceKind::checkpoint_end, .link = 7});
  const JournalEnd end = end_of(catalog_);
  EXPECT_EQ(end.index, 30U);
  EXPECT_EQ(end.link, 7U);
  EXPECT_FALSE(end.restorable_index);
}

TEST_F(RecoveryChoice, a_single_fragment_proves_a_loss) {
  set_replica(1, 20);
  add_segment(21, 25, 1);
  EXPECT_THAT(plan().error().detail, HasSubstr("prove changes up to entry 25"));
  EXPECT_THAT(plan().error().detail, HasSubstr("--drive DIR"));
  EXPECT_EQ(plan(true).value().step, RecoveryStep::recover);
}

TEST_F(RecoveryChoice, a_gap_names_the_drives_of_other_nodes_before_the_loss) {
  add_segment(21, 25, 1);
  add_segment(26, 30, 1);
  EXPECT_THAT(plan().error().detail,
              ::testing::ContainsRegex("--drive DIR.*--until 21 to .meta restore"));
}

TEST_F(RecoveryChoice, the_operator_chooses_between_diverged_sources) {
  set_replica(1, 15).time_ms = 99;
  EXPECT_THAT(plan().error().detail, HasSubstr("--history 1"));
  EXPECT_TRUE(check_replaceable(sources_, 20, true));
  set_replica(2, 12);
  node(2).is_serving = true;
  EXPECT_THAT(plan().error().detail, HasSubstr("lacks changes of this node"));
  EXPECT_EQ(plan(true).value().step, RecoveryStep::rejoin);
}

TEST_F(RecoveryChoice, a_repeated_command_keeps_the_result_of_the_first) {
  set_replica(2, 20);
  node(2).is_blocked = true;
  node(1).replica = ReplicaPosition{8, 12, 9, {9}, 12, 2, 12, meta::JournalCutoff{1, 12, 12, true}};
  node(1).replaced_groups = {7};
  EXPECT_EQ(step(), RecoveryStep::start);
}

TEST_F(RecoveryChoice, a_serving_node_that_lags_proves_no_divergence) {
  set_replica(1, 20);
  set_replica(2, 12);
  set_replica(3, 25);
  node(2).is_serving = node(3).is_serving = true;
  EXPECT_EQ(step(), RecoveryStep::start);
}

TEST_F(RecoveryChoice, names_a_later_history_that_is_shorter) {
  set_replica(1, 5).cutoff = meta::JournalCutoff{.is_loss_accepted = true};
  history_ = HistoryId{2};
  add_checkpoint(12);
  EXPECT_THAT(plan().error().detail, HasSubstr("--history 2"));
}

TEST_F(RecoveryChoice, a_second_recovery_keeps_an_accepted_loss) {
  set_replica(1, 15).cutoff = meta::JournalCutoff{1, 15, 15, true};
  ASSERT_EQ(step(), RecoveryStep::recover);
  const meta::JournalCutoff cutoff = cutoff_for_recovery(sources_, WallTime{}, false);
  EXPECT_FALSE(find_missing(catalog_, cutoff, 17));
  EXPECT_TRUE(find_abandoned(catalog_, cutoff));
  add({.last = 30, .first = 21, .time_ms = 30});
  EXPECT_TRUE(find_missing(catalog_, cutoff, 17));
}

TEST_F(RecoveryChoice, a_cutoff_hides_only_an_accepted_loss) {
  meta::JournalCutoff cutoff{1, 15, 15, false};
  EXPECT_TRUE(find_missing(catalog_, cutoff, 500));
  cutoff.is_loss_accepted = true;
  EXPECT_FALSE(find_missing(catalog_, cutoff, 16));
  EXPECT_TRUE(find_abandoned(catalog_, cutoff));
  history_ = HistoryId{2};
  add_segment(16, 17);
  EXPECT_TRUE(find_missing(catalog_, cutoff, 16));
  EXPECT_FALSE(find_missing(catalog_, std::nullopt, 17)) << "the restore of an older release";
}

}  // namespace
}  // namespace predastore::journal
