#include "importer/records.h"

#include <gtest/gtest.h>

namespace predastore::importer {
namespace {

TEST(MarkedVersions, need_consent_above_one_percent_of_the_versions_or_the_bytes) {
  struct Row {
    Amount marked;
    ImportSpec spec;
    MarkedFate fate;
  };
  const std::vector<Row> rows{
      {{0, 0}, {}, MarkedFate::removed},
      {{10, 100}, {}, MarkedFate::removed},
      {{11, 0}, {}, MarkedFate::undecided},
      {{1, 101}, {}, MarkedFate::undecided},
      {{11, 0}, {.finish = {.accepts_lost_settings = true}}, MarkedFate::undecided},
      {{11, 0}, {.finish = {.accepts_differences = true}}, MarkedFate::kept},
      {{11, 0}, {.finish = {.accepts_deletes = true}}, MarkedFate::removed},
      {{11, 0}, {.follows_emptied = true}, MarkedFate::removed},
      {{1, 0}, {.follows_emptied = true, .finish = {.keeps_deleted = true}}, MarkedFate::kept},
  };
  for (const Row& row : rows) {
    const ImportProgress progress{
        .source_versions = 990, .source_bytes = 9900, .marked = row.marked};
    EXPECT_EQ(fate_of_marked(row.spec, row.spec.finish, progress), row.fate)
        << encode_json(row.marked) << encode_json(row.spec);
  }
}

TEST(MarkedVersions, an_older_leader_finds_its_removal_budget_spent) {
  EXPECT_NE(encode_json(ImportProgress{}).find(R"("removals":{"remaining":0,"has_shrunk":true})"),
            std::string::npos);
}

}  // namespace
}  // namespace predastore::importer
