#include "standby/sync/sync_version.h"

#include <gtest/gtest.h>

#include "standby/follow/followed_bucket.h"

namespace predastore::standby {
namespace {

TEST(SyncDecisions, a_removal_needs_a_report_and_the_denial_of_the_source) {
  using enum Removal;
  struct Row {
    EndReport report;
    Removal if_absent, if_marker;
  };
  for (const Row& row : {Row{EndReport::none, none, none}, Row{EndReport::unlisted, now, none},
                         Row{EndReport::removed, at_reported_time, none},
                         Row{EndReport::overwritten, at_overwrite, at_overwrite}}) {
    EXPECT_EQ(decide_removal(AtSource::absent, row.report), row.if_absent);
    EXPECT_EQ(decide_removal(AtSource::replaced_by_marker, row.report), row.if_marker);
    EXPECT_EQ(decide_removal(AtSource::present, row.report), none);
  }
}

TEST(SyncDecisions, only_a_different_or_unreadable_copy_is_replaced) {
  for (const auto& [local, step] : {std::pair{LocalCopy::other_or_none, SyncStep::copy},
                                    std::pair{LocalCopy::unreadable, SyncStep::repair},
                                    std::pair{LocalCopy::other_attributes, SyncStep::update},
                                    std::pair{LocalCopy::equal, SyncStep::none}}) {
    EXPECT_EQ(decide_sync(AtSource::present, local), step);
    EXPECT_EQ(decide_sync(AtSource::replaced_by_marker, local), step);
    EXPECT_EQ(decide_sync(AtSource::absent, local), SyncStep::none);
  }
}

TEST(SyncDecisions, a_bucket_is_emptied_only_for_another_bucket_of_its_name) {
  for (const Owner owner : {Owner::same, Owner::other}) {
    EXPECT_FALSE(retires_versions(Lineage::same, owner));
    EXPECT_TRUE(retires_versions(Lineage::recreated, owner));
    EXPECT_EQ(retires_versions(Lineage::newly_accepted, owner), owner == Owner::other);
  }
}

TEST(SyncDecisions, an_unknown_or_incomplete_task_does_not_run) {
  copy::VersionTask task{copy::Action::sync};
  EXPECT_EQ(select_task(task), nullptr);
  task.sync.emplace();
  EXPECT_EQ(select_task(task), nullptr);
  task.sync->expected = copy::Action::remove;
  EXPECT_NE(select_task(task), nullptr);
  task.action = copy::Action::remove;
  EXPECT_EQ(select_task(task), nullptr);
}

}  // namespace
}  // namespace predastore::standby
