#include "copy/policy/policy_translation.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include <map>
#include <string>

#include "access/policy/evaluate.h"
#include "access/policy/parse.h"

// tests/e2e/test_import_iam.py compares the decisions with those of a real MinIO.
namespace predastore::copy {
namespace {

using RequestKeys = std::map<std::string, std::string>;

std::string minio_rule(std::string_view effect, std::string_view action, std::string_view resource,
                       std::string_view condition = "{}") {
  return fmt::format(R"({{"Effect": "{}", "Principal": "*", "Action": "{}", )"
                     R"("Resource": "arn:aws:s3:::{}", "Condition": {}}})",
                     effect, action, resource, condition);
}

std::string minio_rules(const std::vector<std::string>& statements) {
  return fmt::format(R"({{"Statement": [{}]}})", fmt::join(statements, ","));
}

PolicyTranslation translated_rules(const std::vector<std::string>& statements) {
  return translate_identity_policy(minio_rules(statements)).value();
}

bool translation_allows(const PolicyTranslation& translation, std::string_view action,
                        const std::string& resource, const RequestKeys& keys = {}) {
  namespace policy = access::policy;
  if (translation.document.empty()) return false;
  const bool has_principal = translation.document.find("\"Principal\"") != std::string::npos;
  const auto kind = has_principal ? policy::PolicyKind::bucket : policy::PolicyKind::identity;
  const policy::PolicyPtr compiled = policy::parse_policy(translation.document, {kind}).value();
  policy::MapContext context;
  for (const auto& [key, value] : keys) context.add(key, value);
  const policy::Caller user{.type = policy::Caller::Type::user, .account = "1"};
  const std::string arn = "arn:aws:s3:::" + resource;
  policy::Policies policies;
  if (has_principal)
    policies.resource = compiled.get();
  else
    policies.identity = {&compiled, 1};
  return policy::evaluate({user, action, arn, "1", context}, policies).is_allowed();
}

TEST(PolicyTranslation, a_wildcard_gains_no_action_that_minio_lacks) {
  const PolicyTranslation all = translated_rules({minio_rule("Allow", "*", "*")});
  EXPECT_TRUE(translation_allows(all, "s3:DeleteObjectVersion", "b/k"));
  EXPECT_TRUE(translation_allows(all, "s3:ListAllMyBuckets", "*"));
  for (const char* action : {"s3:PutObjectAcl", "s3:PutBucketPublicAccessBlock", "iam:CreateUser",
                             "s3:PutBucketWebsite", "sts:AssumeRole", "predastore:Apply"})
    EXPECT_FALSE(translation_allows(all, action, "b")) << action;
  EXPECT_TRUE(std::ranges::any_of(all.changes, &PolicyChange::is_restriction));
  EXPECT_FALSE(all.has_untranslated_allow);
}

// The MinIO of the end-to-end test cannot store a NotAction.
TEST(PolicyTranslation, not_action_covers_the_other_actions_of_minio) {
  const PolicyTranslation rest = translated_rules(
      {R"({"Effect": "Allow", "NotAction": "s3:DeleteObject", "Resource": "*"})",
       R"({"Effect": "Deny", "NotAction": "s3:GetObject", "Resource": "arn:aws:s3:::kept/*"})"});
  EXPECT_TRUE(translation_allows(rest, "s3:PutObject", "b/k"));
  EXPECT_FALSE(translation_allows(rest, "s3:DeleteObjectVersion", "b/k"));
  EXPECT_FALSE(translation_allows(rest, "iam:CreateUser", "b"));
  EXPECT_TRUE(translation_allows(rest, "s3:GetObjectVersion", "kept/k"));
  EXPECT_FALSE(translation_allows(rest, "s3:ListBucket", "kept"));
}

TEST(PolicyTranslation, a_bucket_pattern_does_not_reach_objects_of_other_buckets) {
  const PolicyTranslation logs = translated_rules({minio_rule("Allow", "s3:*", "*-logs/*")});
  EXPECT_TRUE(translation_allows(logs, "s3:ListBucket", "app-logs"));
  EXPECT_FALSE(translation_allows(logs, "s3:GetObject", "other/app-logs"));
  EXPECT_FALSE(translation_allows(logs, "s3:GetObjectAcl", "other/app-logs/k"));
  EXPECT_TRUE(std::ranges::any_of(logs.changes, &PolicyChange::is_restriction));
  EXPECT_FALSE(translation_allows(translated_rules({minio_rule("Allow", "s3:*", "*-logs")}),
                                  "s3:ListBucket", "app-logs"));
}

TEST(PolicyTranslation, the_name_of_a_person_is_the_name_of_the_user) {
  EXPECT_EQ(
      translated_rules({minio_rule("Allow", "s3:*", "b/${jwt:preferred_username}/*")}).document,
      translated_rules({minio_rule("Allow", "s3:*", "b/${aws:username}/*")}).document);
}

TEST(PolicyTranslation, a_deny_without_an_equivalent_is_widened_and_an_allow_is_dropped) {
  const std::string by_group = R"({"StringEquals": {"jwt:groups": "a"}})";
  const PolicyTranslation denying = translated_rules(
      {minio_rule("Allow", "s3:*", "*"), minio_rule("Deny", "s3:GetObject", "b/*", by_group),
       minio_rule("Deny", "s3:PutObject", "b/${jwt:sub}/x")});
  EXPECT_TRUE(denying.has_untranslated_deny);
  EXPECT_FALSE(translation_allows(denying, "s3:GetObject", "b/k"));
  EXPECT_FALSE(translation_allows(denying, "s3:PutObject", "b/any/x"));
  EXPECT_TRUE(translation_allows(denying, "s3:PutObject", "b/k"));

  const PolicyTranslation allowing = translated_rules(
      {minio_rule("Allow", "s3:*", "*", by_group), minio_rule("Allow", "s3:*", "b/${jwt:sub}")});
  EXPECT_TRUE(allowing.has_untranslated_allow);
  EXPECT_EQ(allowing.document, "");
}

TEST(PolicyTranslation, a_widened_deny_still_matches_its_buckets) {
  const PolicyTranslation denying =
      translated_rules({R"({"Effect": "Allow", "Action": "s3:*", "Resource": "**"})",
                        minio_rule("Deny", "s3:DeleteBucket", "of-${jwt:sub}-only")});
  EXPECT_FALSE(translation_allows(denying, "s3:DeleteBucket", "of-ann-only"));
  EXPECT_TRUE(translation_allows(denying, "s3:DeleteBucket", "other"));
}

TEST(PolicyTranslation, absent_keys_and_sets_are_decided_as_in_minio) {
  const auto allows = [](std::string_view condition, const RequestKeys& keys) {
    return translation_allows(
        translated_rules({minio_rule("Allow", "s3:ListBucket", "b", condition)}), "s3:ListBucket",
        "b", keys);
  };
  EXPECT_TRUE(allows(R"({"StringLike": {"aws:Referer": "*"}})", {}));
  EXPECT_FALSE(allows(R"({"StringNotEquals": {"aws:Referer": ""}})", {}));
  EXPECT_FALSE(allows(R"({"NumericNotEquals": {"s3:max-keys": 5}})", {}));
  EXPECT_TRUE(allows(R"({"NumericNotEquals": {"s3:max-keys": 5}})", {{"s3:max-keys", "6"}}));
  EXPECT_FALSE(allows(R"({"ForAllValues:StringNotEquals": {"s3:prefix": "a"}})", {}));
  EXPECT_TRUE(allows(R"({"ForAnyValue:StringNotEquals": {"s3:prefix": "a"}})", {}));
}

TEST(PolicyTranslation, text_that_is_no_variable_in_minio_stays_text) {
  const PolicyTranslation odd = translated_rules({minio_rule("Allow", "s3:GetObject", "b/${x}")});
  EXPECT_TRUE(translation_allows(odd, "s3:GetObject", "b/${x}"));
}

TEST(PolicyTranslation, a_service_account_cannot_combine_the_two_list_actions) {
  const std::string text = minio_rules({minio_rule("Allow", "s3:ListBucket", "b")});
  EXPECT_TRUE(translation_allows(*translate_identity_policy(text), "s3:ListBucketVersions", "b"));
  const auto strict = translate_identity_policy(text, {.needs_both_list_actions = true});
  EXPECT_FALSE(translation_allows(*strict, "s3:ListBucketVersions", "b"));
  EXPECT_TRUE(std::ranges::any_of(strict->changes, &PolicyChange::is_restriction));
}

TEST(PolicyTranslation, many_statements_are_merged_to_fit) {
  std::vector<std::string> statements;
  statements.reserve(100);
  for (int i = 0; i < 100; ++i)
    statements.push_back(minio_rule("Allow", "s3:*", fmt::format("b{}/*", i)));
  const PolicyTranslation merged = translated_rules(statements);
  EXPECT_TRUE(translation_allows(merged, "s3:ListBucket", "b99"));
  EXPECT_FALSE(translation_allows(merged, "s3:ListBucket", "b100"));
}

TEST(PolicyTranslation, a_bucket_policy_is_renamed_and_applies_only_to_anonymous_requests) {
  const std::string text = minio_rules(
      {minio_rule("Allow", "s3:*", "ol*"), minio_rule("Deny", "s3:GetObject", "*/secret*")});
  const PolicyTranslation open = translate_bucket_policy(text, {"old", "new"}).value();
  const RequestKeys anonymous{{"aws:PrincipalType", "Anonymous"}};
  EXPECT_TRUE(translation_allows(open, "s3:ListBucket", "new", anonymous));
  EXPECT_TRUE(translation_allows(open, "s3:GetObjectVersion", "new/k", anonymous));
  EXPECT_FALSE(translation_allows(open, "s3:GetObject", "new/secret", anonymous));
  EXPECT_FALSE(translation_allows(open, "s3:GetObject", "new/a/secret", anonymous));
  EXPECT_FALSE(translation_allows(open, "s3:PutObjectRetention", "new/k", anonymous));
  EXPECT_FALSE(translation_allows(open, "s3:GetObject", "new/k", {{"aws:PrincipalType", "User"}}));
}

TEST(PolicyTranslation, conditions_are_limited_in_number_and_size) {
  const auto is_accepted = [](const std::string& op, int count) {
    std::string keys = R"("s3:RequestObjectTag/0": "x")";
    for (int i = 1; i < count; ++i) keys += fmt::format(R"(, "s3:RequestObjectTag/{}": "x")", i);
    const std::string condition = fmt::format(R"({{"{}": {{{}}}}})", op, keys);
    const std::string text = minio_rules({minio_rule("Deny", "s3:PutObject", "b/*", condition)});
    return translate_identity_policy(text).has_value();
  };
  EXPECT_TRUE(is_accepted("StringEquals", 100));
  EXPECT_FALSE(is_accepted("StringEquals", 101));
  EXPECT_FALSE(is_accepted(std::string(1000, 'S'), 1));
}

TEST(PolicyTranslation, an_unknown_field_is_an_error) {
  const auto result = translate_identity_policy(
      R"({"Statement": {"Effect": "Allow", "Action": "s3:*", "Resource": "*", "Unless": 1}})");
  ASSERT_FALSE(result);
  EXPECT_EQ(result.error().code, ErrorCode::InvalidArgument);
}

}  // namespace
}  // namespace predastore::copy
