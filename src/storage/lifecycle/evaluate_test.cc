#include "lifecycle/evaluate.h"

#include <gtest/gtest.h>

#include "lifecycle/testing/lifecycle_fixture.h"

namespace predastore::lifecycle {
namespace {

using Names = std::vector<std::string>;

constexpr std::int64_t noon_of(std::int64_t day) {
  return kTestMidnightMs + day * meta::kDayMs + meta::kDayMs / 2;
}
constexpr std::int64_t start_of(std::int64_t day) { return kTestMidnightMs + day * meta::kDayMs; }

ObjectRecord version_of_day(std::string id, std::int64_t day, std::uint64_t size_bytes = 1 << 20) {
  ObjectRecord record;
  record.version_id = std::move(id);
  record.last_modified_ms = noon_of(day);
  record.size_bytes = size_bytes;
  return record;
}
ObjectRecord marker_of_day(std::string id, std::int64_t day) {
  ObjectRecord record = version_of_day(std::move(id), day, 0);
  record.is_delete_marker = true;
  return record;
}

struct Outcome {
  Names actions;  // "id" for a removal, "id>CLASS" for a transition
  std::optional<std::int64_t> next_due_ms;
};
Outcome outcome_of(std::vector<Rule> rules, const std::vector<ObjectRecord>& versions,
                   std::int64_t now_ms, Versioning versioning = Versioning::enabled) {
  const Configuration configuration{std::move(rules)};
  KeyEvaluator evaluator{configuration, "logs/a", {versioning, {}, now_ms}};
  for (const ObjectRecord& version : versions) evaluator.add_version(version);
  evaluator.finish();
  Outcome outcome{{}, evaluator.next_due_ms()};
  for (const Action& action : evaluator.take_actions()) {
    outcome.actions.push_back(action.version.version_id +
                              (action.subject ? ">" + action.storage_class : ""));
  }
  return outcome;
}

TEST(Evaluate, the_earliest_expiration_applies_at_the_following_midnight) {
  const std::vector rules{expiration_rule(9), expiration_rule(3, "logs/"),
                          expiration_rule(1, "other/")};
  const Outcome early = outcome_of(rules, {version_of_day("v", 0)}, start_of(4) - 1);
  EXPECT_EQ(early.actions, Names{});
  EXPECT_EQ(early.next_due_ms, start_of(4));
  EXPECT_EQ(outcome_of(rules, {version_of_day("v", 0)}, start_of(4)).actions, Names{"v"});
  const Configuration configuration{rules};
  const auto expiry = object_expiry(configuration, "logs/a", version_of_day("v", 0), {});
  ASSERT_TRUE(expiry);
  EXPECT_EQ(expiry->time_ms, start_of(4));
  EXPECT_EQ(expiry->rule_id, "expire logs/");
}

TEST(Evaluate, a_filter_needs_all_tags_and_excludes_its_size_bounds) {
  Rule rule = expiration_rule(1);
  rule.filter = {.tags = {"a=1", "b="}, .size_greater_than = 10U, .size_less_than = 12U};
  const auto expires = [&rule](const char* tags, std::uint64_t size_bytes) {
    ObjectRecord version = version_of_day("v", 0, size_bytes);
    version.headers[kTaggingHeader] = tags;
    return !outcome_of({rule}, {version}, start_of(9)).actions.empty();
  };
  EXPECT_TRUE(expires("a=1&b=&c=3", 11));
  EXPECT_FALSE(expires("a=1&b=", 10));
  EXPECT_FALSE(expires("a=1&b=", 12));
  EXPECT_FALSE(expires("a=1", 11));
  EXPECT_FALSE(expires("a=11&b=", 11));
  EXPECT_FALSE(expires("aa=1&b=", 11));
  EXPECT_FALSE(expires("a=1&b=2", 11));
  rule.is_enabled = false;
  EXPECT_FALSE(expires("a=1&b=", 11));
}

TEST(Evaluate, noncurrent_age_counts_from_the_successor) {
  const Outcome outcome = outcome_of(
      {noncurrent_rule(3)}, {version_of_day("new", 14), version_of_day("old", 0)}, noon_of(15));
  EXPECT_EQ(outcome.actions, Names{});
  EXPECT_EQ(outcome.next_due_ms, start_of(18));
}

TEST(Evaluate, a_locked_version_is_due_when_its_lock_ends_and_keeps_the_marker) {
  Rule rule = noncurrent_rule(1);
  rule.expires_delete_markers = true;
  std::vector versions{marker_of_day("marker", 1), version_of_day("v", 0)};
  EXPECT_EQ(outcome_of({rule}, versions, noon_of(9)).actions, (Names{"v", "marker"}));
  versions[1].lock.retention = {RetentionMode::governance, noon_of(20)};
  EXPECT_EQ(outcome_of({rule}, versions, noon_of(9)).actions, Names{});
  EXPECT_EQ(outcome_of({rule}, versions, noon_of(9)).next_due_ms, start_of(21));
  versions[1].lock.legal_hold = LegalHold::on;
  EXPECT_EQ(outcome_of({rule}, versions, noon_of(99)).actions, Names{});
  EXPECT_EQ(outcome_of({rule}, versions, noon_of(99)).next_due_ms, std::nullopt);
}

TEST(Evaluate, deletion_precedes_a_transition_which_precedes_a_marker) {
  Rule rule = expiration_rule(5);
  rule.transitions = {{.days = 1U, .storage_class = "STANDARD_IA"},
                      {.days = 3U, .storage_class = "GLACIER_IR"}};
  std::vector versions{version_of_day("null", 0)};
  EXPECT_EQ(outcome_of({rule}, versions, start_of(2)).actions, Names{"null>STANDARD_IA"});
  EXPECT_EQ(outcome_of({rule}, versions, start_of(2)).next_due_ms, start_of(4));
  EXPECT_EQ(outcome_of({rule}, versions, start_of(6)).actions, (Names{"null>GLACIER_IR", "null"}));
  EXPECT_EQ(outcome_of({rule}, versions, start_of(6), Versioning::suspended).actions,
            Names{"null"});
  versions[0].headers["x-amz-storage-class"] = "GLACIER_IR";
  EXPECT_EQ(outcome_of({rule}, versions, start_of(4)).actions, Names{});
}

TEST(Evaluate, small_objects_move_only_by_a_size_filter) {
  Rule rule{.id = "r", .transitions = {{.days = 0U, .storage_class = "STANDARD_IA"}}};
  const std::vector small{version_of_day("v", 0, kTransitionSizeMinBytes - 1)};
  EXPECT_EQ(outcome_of({rule}, small, noon_of(1)).actions, Names{});
  rule.filter.size_greater_than = 0;
  EXPECT_EQ(outcome_of({rule}, small, noon_of(1)).actions, Names{"v>STANDARD_IA"});
}

TEST(Rules, few_prefixes_cover_all_enabled_rules) {
  Configuration configuration{{expiration_rule(7, "a/b"), expiration_rule(3, "a/"),
                               expiration_rule(5, "c"), expiration_rule(1, "")}};
  configuration.rules.back().is_enabled = false;
  EXPECT_EQ(covering_prefixes(configuration), (Names{"a/", "c"}));
  EXPECT_EQ(first_action_days(configuration), 3U);
  for (int i = 0; i < 900; ++i)
    configuration.rules.push_back(expiration_rule(9, "tenants/" + std::to_string(i) + "/"));
  EXPECT_EQ(covering_prefixes(configuration), (Names{"a/", "c", "tenants/"}));
}

TEST(Rules, an_unknown_stored_field_is_an_error) {
  EXPECT_FALSE(decode(R"({"rules": [{"filter": {"suffix": ".tmp"}}]})"));
}

}  // namespace
}  // namespace predastore::lifecycle
