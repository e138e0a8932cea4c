#include "access/policy/denials.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "access/policy/parse.h"
#include "access/policy/s3_actions.h"

namespace predastore::access::policy {
namespace {

using ::testing::HasSubstr;

// Empty if the Deny can match. `actions` is JSON.
std::string denial_problem(std::string_view actions, std::string_view resource,
                           std::string_view condition = "{}",
                           PolicyKind kind = PolicyKind::identity) {
  const std::string text = fmt::format(
      R"({{"Version": "2012-10-17", "Statement": {{"Effect": "Deny", {} "Action": {},)"
      R"( "Resource": "{}", "Condition": {}}}}})",
      kind == PolicyKind::bucket ? R"("Principal": "*",)" : "", actions, resource, condition);
  return find_ineffective_denial(*parse_policy(text, {kind}).value()).value_or("");
}

TEST(IneffectiveDenials, every_s3_action_can_be_denied_on_its_own_type_of_resource) {
  for (const std::string& name : s3_action_names()) {
    if (name == "s3:ListAllMyBuckets") continue;
    const std::string action = '"' + name + '"';
    const bool is_on_objects = applies_to_objects(name);
    EXPECT_EQ(denial_problem(action, "arn:aws:s3:::b/*").empty(), is_on_objects) << name;
    EXPECT_EQ(denial_problem(action, "arn:aws:s3:::b").empty(), !is_on_objects) << name;
    for (const char* wide : {"*", "arn:*", "arn:aws:s3:::*", "arn:aws:s3:::${aws:username}*"})
      EXPECT_EQ(denial_problem(action, wide), "") << name << " on " << wide;
  }
}

TEST(IneffectiveDenials, the_problem_names_the_mistake) {
  EXPECT_THAT(denial_problem(R"("s3:DeleteObjects")", "*"), HasSubstr("does not exist"));
  EXPECT_THAT(denial_problem(R"("predastore:RotateKeys")", "*"), HasSubstr("does not exist"));
  EXPECT_THAT(denial_problem(R"("admin:*")", "*"), HasSubstr("predastore:*"));
  EXPECT_THAT(denial_problem(R"("s3:GetObject")", "arn:aws:s3:::b/"), HasSubstr("BUCKET/*"));
  EXPECT_THAT(denial_problem(R"("s3:*")", "arn:aws:s3:us-east-1::b"), HasSubstr("none of its"));
  EXPECT_THAT(denial_problem(R"("iam:*")", "arn:aws:s3:::*"), HasSubstr("none of its"));
  EXPECT_THAT(denial_problem(R"("predastore:SetCluster")", "arn:aws:s3:::*"), HasSubstr("\"*\""));
  EXPECT_THAT(denial_problem(R"("s3:*")", "arn:aws:s3:::Data/*"), HasSubstr("none of its"));
  EXPECT_THAT(denial_problem(R"("*")", "*", R"({"StringEquals": {"aws:SourceIp": "10.0.0.0/8"}})"),
              HasSubstr("IpAddress"));
  EXPECT_THAT(denial_problem(R"("s3:*")", "arn:aws:s3:::s3://data/*"), HasSubstr("none of its"));
  EXPECT_THAT(denial_problem(R"("s3:*")", "arn:aws:s3:::b/${aws:usrname}"), HasSubstr("usrname"));
  EXPECT_EQ(denial_problem(R"("s3:*")", "arn:aws:s3:::b/${aws:usrname, 'x'}"), "");
  EXPECT_EQ(denial_problem(R"("s3:*")", "arn:aws:s3:::data/My Files/*"), "");
  EXPECT_EQ(denial_problem(R"("predastore:SetBucket")", "arn:aws:s3:::b"), "");
  EXPECT_EQ(denial_problem(R"("s3:ListAllMyBuckets")", "arn:aws:s3:::*"), "");
  EXPECT_EQ(denial_problem(R"("ec2:*")", "*"), "");
  EXPECT_THAT(denial_problem(R"(["kms:Decrypt", "s3:DeleteObject"])", "arn:aws:s3:::b"),
              HasSubstr("BUCKET/*"));
}

TEST(IneffectiveDenials, only_a_bucket_policy_needs_a_resource_for_each_action) {
  const char* actions = R"(["s3:DeleteObject", "s3:DeleteBucket"])";
  EXPECT_EQ(denial_problem(actions, "arn:aws:s3:::b"), "");
  EXPECT_THAT(denial_problem(actions, "arn:aws:s3:::b", "{}", PolicyKind::bucket),
              HasSubstr("s3:deleteobject applies to none"));
}

TEST(IneffectiveDenials, a_condition_is_a_problem_only_if_it_needs_a_key_that_is_always_absent) {
  const auto problem = [](std::string_view op, std::string_view key, std::string_view value = "v") {
    return denial_problem(R"("s3:PutObject")", "*",
                          fmt::format(R"({{"{}": {{"{}": "{}"}}}})", op, key, value));
  };
  for (const char* key : {"aws:SourceVpce", "s3:prefix", "s3:ExistingObjectTag/a", "jwt:sub",
                          "s3:x-amz-acls", "sts:ExternalId"}) {
    SCOPED_TRACE(key);
    EXPECT_NE(problem("StringEquals", key), "");
    EXPECT_NE(problem("ForAnyValue:StringNotEquals", key), "");
    EXPECT_NE(problem("Null", key, "false"), "");
    for (const char* op : {"StringNotEquals", "StringEqualsIfExists", "ForAllValues:StringEquals"})
      EXPECT_EQ(problem(op, key), "") << op;
    EXPECT_EQ(problem("Null", key, "true"), "");
  }
  for (const char* key :
       {"aws:PrincipalTag/a", "s3:x-amz-acl", "s3:RequestObjectTag/a", "login.example.com:groups",
        "localhost:8443:sub", "dex:groups", "s3:x-amz-request-payer"})
    EXPECT_EQ(problem("StringEquals", key), "") << key;
}

}  // namespace
}  // namespace predastore::access::policy
