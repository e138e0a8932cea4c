#include "journal/restore/restore_plan.h"

#include <gmock/gmock.h>

#include "journal/testing/catalog_fixture.h"

namespace predastore::journal {
namespace {

using ::testing::Contains;
using ::testing::HasSubstr;

class JournalPlan : public CatalogFixture {
 protected:
  JournalPlan() : first_(add_checkpoint(10)) { add_segment(8, 20); }
  RestorePlan plan(RestoreTarget target = {}) { return plan_restore(catalog_, target).value(); }
  std::string failure(RestoreTarget target = {}) {
    return plan_restore(catalog_, target).error().detail;
  }

  PieceName first_;
};

TEST_F(JournalPlan, uses_the_newest_checkpoint_and_overlapping_segments) {
  add_segment(21, 25, 1);
  add_segment(21, 28, 2);
  add_segment(21, 24);
  add_segment(29, 30);
  add_checkpoint(22);
  add_unfinished_checkpoint(35);
  EXPECT_EQ(plan().chain.checkpoint.name.last, 22U);
  EXPECT_EQ(plan().last_index, 30U);
  EXPECT_TRUE(plan().warnings.empty());
}

TEST_F(JournalPlan, falls_back_from_a_damaged_checkpoint) {
  catalog_.mark_damaged(add_checkpoint(15));
  EXPECT_EQ(plan().chain.checkpoint.name.last, 10U);
  EXPECT_EQ(plan().last_index, 20U);
  EXPECT_THAT(plan().warnings, Contains(HasSubstr("(entry 15) is damaged")));
  catalog_.mark_damaged(first_);
  EXPECT_THAT(failure(), HasSubstr("no checkpoint is readable"));
}

TEST_F(JournalPlan, a_gap_needs_until) {
  add_segment(31, 40);
  EXPECT_THAT(failure(), HasSubstr("gap after entry 20"));
  add_segment(21, 30, 1);
  EXPECT_THAT(failure({.until = 35}), HasSubstr("found 1 of 3 fragments, needs 2"));
  EXPECT_EQ(plan({.until = 21}).last_index, 20U);
}

TEST_F(JournalPlan, an_unreadable_checkpoint_beyond_the_journal_proves_a_gap) {
  add_checkpoint(30, 0);
  EXPECT_THAT(failure(), HasSubstr("gap after entry 20"));
}

TEST_F(JournalPlan, an_interrupted_last_segment_is_reported_and_a_damaged_one_is_a_gap) {
  add_segment(21, 30, 1);
  EXPECT_THAT(plan().warnings, Contains(HasSubstr("entries 21 to 30")));
  catalog_.mark_damaged(add_segment(21, 30));
  EXPECT_THAT(failure(), HasSubstr("--until 21"));
}

TEST_F(JournalPlan, until_selects_the_checkpoint_and_must_be_within_the_journal) {
  add_checkpoint(18);
  EXPECT_EQ(plan({.until = 18}).chain.checkpoint.name.last, 10U);
  EXPECT_EQ(plan({.until = 18}).last_index, 17U);
  EXPECT_THAT(failure({.until = 10}), HasSubstr("must be above 10"));
  EXPECT_THAT(failure({.until = 22}), HasSubstr("ends with entry 20"));
}

TEST_F(JournalPlan, an_earlier_history_is_used_only_on_request) {
  history_ = HistoryId{2};
  add_segment(15, 16);
  EXPECT_THAT(failure(), HasSubstr("--history 1"));
  add_checkpoint(14);
  EXPECT_EQ(plan().last_index, 16U);
  EXPECT_EQ(plan({.history = HistoryId{1}}).last_index, 20U);
}

TEST_F(JournalPlan, warns_of_garbage_that_the_journal_lacks) {
  add({.last = 25, .kind = PieceKind::overrun});
  EXPECT_THAT(plan().warnings, Contains(HasSubstr("without their data")));
  add_segment(21, 25);
  EXPECT_TRUE(plan().warnings.empty());
}

}  // namespace
}  // namespace predastore::journal
