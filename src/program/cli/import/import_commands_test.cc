#include <gtest/gtest.h>

#include "cli/import/import_output.h"
#include "cli/import/pass_watch.h"
#include "cli/import/source_options.h"

namespace predastore::cli {
namespace {

TEST(ImportArguments, all_buckets_keep_the_names_of_their_imports_and_omit_finished_ones) {
  const api::ImportList known{.imports = {{"renamed", "http://a", "one", "copying", true},
                                          {"two", "http://a", "two", "finished"},
                                          {"other", "http://b", "three", "finished"},
                                          {"four", "http://a", "four", "cancelled"}}};
  const BucketSelection selection =
      map_source_buckets({"one", "two", "three", "four"}, "http://a", known);
  const std::vector<BucketMapping> expected{
      {"one", "renamed"}, {"three", "three"}, {"four", "four"}};
  EXPECT_EQ(selection.mappings, expected);
  EXPECT_EQ(selection.finished, std::vector<std::string>{"two"});
}

TEST(ImportArguments, a_key_keeps_its_slashes_and_spaces) {
  const UnlistedKeys expected{{"a", {"b/c ", "/d"}}, {"e", {"f"}}};
  EXPECT_EQ(parse_unlisted_keys("a/b/c \n\ne/f\na//d").value(), expected);
  for (const char* text : {"a", "a/", "/a"}) EXPECT_FALSE(parse_unlisted_keys(text)) << text;
}

TEST(ImportOutput, escapes_control_characters_in_keys) {
  EXPECT_EQ(difference_line({"b", "skipped", "a\n\033[2J", "v1", "SSE-C"}),
            "skipped  b/a\\x0a\\x1b[2J (version v1): SSE-C\n");
}

class ImportWait : public ::testing::Test {
 protected:
  api::BucketImport& bucket() { return list_.imports.front(); }
  void complete_pass(std::int64_t started_ms, std::uint64_t failed) {
    bucket().last_pass = api::ImportPass{.failed = failed};
    bucket().last_pass_started_ms = started_ms;
  }
  // The exit code, or -1 while the wait continues.
  int observe(Duration time = {}) {
    const auto outcome = watch_.observe(list_, Instant{time});
    if (!outcome) return -1;
    return *outcome ? kExitOk : outcome->error().code;
  }

  // The leader's clock is ahead.
  api::ImportList list_{.state = "running",
                        .time_ms = 1000,
                        .imports = {{.bucket = "b", .active = true, .pass_started_ms = 1500}}};
  PassWatch watch_{list_};
};

TEST_F(ImportWait, ignores_the_pass_that_was_already_running) {
  complete_pass(1500, 3);
  EXPECT_EQ(observe(), -1);
  complete_pass(2000, 1);
  EXPECT_EQ(observe(), kExitFailed);
  complete_pass(3000, 0);
  EXPECT_EQ(observe(), kExitOk);
}

TEST_F(ImportWait, tolerates_short_failures) {
  bucket().error = "connection refused";
  EXPECT_EQ(observe(0s), -1);
  bucket().error.clear();
  EXPECT_EQ(observe(20s), -1);
  bucket().error = "connection refused";
  EXPECT_EQ(observe(40s), -1);
  EXPECT_EQ(observe(80s), kExitFailed);
}

TEST_F(ImportWait, ends_if_the_job_needs_the_operator) {
  list_.state = "stopped";
  EXPECT_EQ(observe(0s), -1);
  EXPECT_EQ(observe(40s), kExitFailed);
  list_.state = "paused";
  EXPECT_EQ(observe(), kExitFailed);
}

}  // namespace
}  // namespace predastore::cli
