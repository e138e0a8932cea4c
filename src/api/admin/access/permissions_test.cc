#include "admin/access/permissions.h"

#include <gmock/gmock.h>

#include "access/testing/access_fixture.h"
#include "admin/access/policy_lint.h"

namespace predastore::admin {
namespace {

using access::allow_policy;
using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;

class PermissionProbeTest : public access::AccessFixture {
 protected:
  PermissionProbe alice_with(const std::string& document) {
    credential_ = lookup(here_, run(here_.add_user("alice", document)));
    return {*credential_.state, *credential_.identity, no_keys_};
  }
  static access::BucketAccess bucket_named(const char* name, const char* owner = "root") {
    return {.name = name, .owner = owner};
  }
  static void grant_listing(access::BucketAccess& bucket, const std::string& principal) {
    bucket.set_document("policy",
                        "\n"
                        R"({"Statement": {"Effect": "Allow", "Principal": {"AWS": ")" +
                            principal + R"("}, "Action": "s3:ListBucket", "Resource": "*"}})");
  }

  access::Credential credential_;
  access::policy::MapContext no_keys_;
};

TEST_F(PermissionProbeTest, one_bucket_is_offered_without_list_all_my_buckets) {
  const PermissionProbe probe = alice_with(allow_policy("s3:ListBucket", "arn:aws:s3:::photos"));
  EXPECT_FALSE(probe.may_list_all_buckets());
  EXPECT_FALSE(probe.may_create_bucket());
  EXPECT_THAT(probe.listable_prefixes(bucket_named("photos")), ElementsAre(""));
  EXPECT_TRUE(probe.listable_prefixes(bucket_named("payroll")).empty());
}

TEST_F(PermissionProbeTest, prefixes_are_expanded_for_the_caller) {
  const PermissionProbe probe = alice_with(
      allow_policy("s3:ListBucket", "arn:aws:s3:::home",
                   R"({"StringLike": {"s3:prefix": ["u/${aws:username}/*", "shared/*"]},)"
                   R"( "StringNotLike": {"s3:prefix": "secret/*"}})"));
  EXPECT_THAT(probe.listable_prefixes(bucket_named("home")), ElementsAre("shared/", "u/alice/"));
  EXPECT_TRUE(probe.listable_prefixes(bucket_named("other")).empty());
}

TEST_F(PermissionProbeTest, wildcard_actions_on_a_resource_with_a_variable_are_offered) {
  const PermissionProbe probe =
      alice_with(allow_policy("s3:DeleteObject*", "arn:aws:s3:::home/${aws:username}/*"));
  const access::BucketAccess home = bucket_named("home");
  EXPECT_THAT(probe.allowed_actions(home, "alice/"), Contains("s3:DeleteObject"));
  EXPECT_THAT(probe.allowed_actions(home, "alice/a.txt"), Contains("s3:DeleteObjectVersion"));
  EXPECT_THAT(probe.allowed_actions(home, "alice/"), Not(Contains("s3:PutObject")));
  EXPECT_TRUE(probe.allowed_actions(home, "bob/").empty());
  EXPECT_TRUE(probe.allowed_actions(home, "").empty());
}

TEST_F(PermissionProbeTest, a_grant_for_some_names_offers_bucket_creation) {
  const PermissionProbe probe =
      alice_with(allow_policy("s3:CreateBucket", "arn:aws:s3:::${aws:username}-*"));
  EXPECT_TRUE(probe.may_create_bucket());
  EXPECT_TRUE(probe.may_create_bucket("alice-1"));
  EXPECT_FALSE(probe.may_create_bucket("bob-1"));
}

TEST_F(PermissionProbeTest, buckets_of_other_accounts_appear_only_if_shared_by_name) {
  run(here_.add_account("111111111111"));
  const PermissionProbe probe = alice_with(allow_policy("s3:*"));
  access::BucketAccess foreign = bucket_named("foreign", "111111111111");
  foreign.block = {};
  EXPECT_TRUE(probe.listable_prefixes(foreign).empty());
  grant_listing(foreign, "*");
  EXPECT_TRUE(probe.listable_prefixes(foreign).empty());
  grant_listing(foreign, access::kTestAccount);
  EXPECT_THAT(probe.listable_prefixes(foreign), ElementsAre(""));
}

api::PolicyValidation lint_statement(const std::string& fields) {
  const std::vector<std::string> admin_actions{"predastore:GetStatus"};
  return lint_policy({"{\"Statement\": {\n" + fields + "}}"}, admin_actions).value();
}

TEST(PolicyLint, a_misspelled_action_is_a_warning_with_its_position_and_a_suggestion) {
  const auto result =
      lint_statement(R"("Action": ["s3:GetObjct", "predastore:GetStats", "s3:Get*", "iam:Get*"],)"
                     R"( "Effect": "Allow", "Resource": "*")");
  EXPECT_TRUE(result.valid);
  ASSERT_EQ(result.findings.size(), 2U);
  EXPECT_EQ(result.findings[0].line, 2U);
  EXPECT_EQ(result.findings[0].column, 12U);
  EXPECT_EQ(result.findings[0].suggestion, "s3:GetObject");
  EXPECT_EQ(result.findings[1].suggestion, "predastore:GetStatus");
}

TEST(PolicyLint, an_action_of_an_unknown_service_is_a_warning) {
  const auto result = lint_statement(R"("Action": ["admin:ServerInfo", "EC2:*", "STS:*", "*"],)"
                                     R"( "Effect": "Allow", "Resource": "*")");
  EXPECT_TRUE(result.valid);
  ASSERT_EQ(result.findings.size(), 2U);
  EXPECT_THAT(result.findings[0].message, HasSubstr(R"("admin:ServerInfo" matches no request)"));
  EXPECT_THAT(result.findings[1].message, HasSubstr("EC2:*"));
}

TEST(PolicyLint, errors_suggest_fields_effects_resources_and_operators) {
  const std::string valid = R"("Effect": "Allow", "Action": "*", "Resource": "*")";
  for (const auto& [fields, suggestion] : std::vector<std::pair<std::string, std::string>>{
           {R"("Efect": "Allow")", "Effect"},
           {R"("Effect": "allow")", "Allow"},
           {R"("Effect": "Allow", "Action": "*", "Resource": ["s3://b/*"])", "arn:aws:s3:::b/*"},
           {valid + R"(, "Condition": {"StringEqual": {}})", "StringEquals"}}) {
    const auto result = lint_statement(fields);
    EXPECT_FALSE(result.valid);
    EXPECT_EQ(result.findings.at(0).line, 2U);
    EXPECT_EQ(result.findings.at(0).suggestion, suggestion);
  }
}

TEST(PolicyLint, invalid_json_oversized_drafts_and_wrong_resources_are_findings) {
  EXPECT_THAT(lint_statement("\"Effect\" 1").findings.at(0).message, HasSubstr("invalid JSON"));
  EXPECT_THAT(lint_statement(std::string(30'000, ' ')).findings.at(0).message, HasSubstr("limit"));
  const auto result = lint_statement(
      R"("Effect": "Allow", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::b")");
  EXPECT_THAT(result.findings.at(0).message, HasSubstr("s3:GetObject applies to objects"));
}

}  // namespace
}  // namespace predastore::admin
