#include "importer/records.h"

#include <gtest/gtest.h>

#include "importer/job/import_job.h"

namespace predastore::importer {
namespace {

TEST(MarkedVersions, need_consent_above_one_percent_of_the_versions_or_the_bytes) {
  struct Row {
    copy::Amount marked;
    ImportSpec spec;
    MarkedAction action;
  };
  const std::vector<Row> rows{
      {{0, 0}, {}, MarkedAction::remove},
      {{10, 100}, {}, MarkedAction::remove},
      {{11, 0}, {}, MarkedAction::undecided},
      {{1, 101}, {}, MarkedAction::undecided},
      {{11, 0}, {.finish = {.accepts_lost_settings = true}}, MarkedAction::undecided},
      {{11, 0}, {.finish = {.accepts_differences = true}}, MarkedAction::keep},
      {{11, 0}, {.finish = {.accepts_deletes = true}}, MarkedAction::remove},
      {{11, 0}, {.follows_emptied = true}, MarkedAction::remove},
      {{1, 0}, {.follows_emptied = true, .finish = {.keeps_deleted = true}}, MarkedAction::keep},
  };
  for (const Row& row : rows) {
    const ImportProgress progress{
        .source_versions = 990, .source_bytes = 9900, .marked = row.marked};
    EXPECT_EQ(action_for_marked(row.spec, row.spec.finish, progress), row.action)
        << encode_json(row.marked) << encode_json(row.spec);
  }
}

TEST(ImportTasks, a_worker_runs_only_the_actions_of_an_import) {
  using copy::Action;
  for (const Action action : {Action::copy, Action::remove, Action::mark, Action::check})
    EXPECT_NE(select_task({action}), nullptr);
  for (const Action action : {Action::unknown, Action::sync, Action::verify, Action::send})
    EXPECT_EQ(select_task({action}), nullptr);
}

}  // namespace
}  // namespace predastore::importer
