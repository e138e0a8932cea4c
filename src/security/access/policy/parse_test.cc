#include "access/policy/parse.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace predastore::access::policy {
namespace {

using ::testing::HasSubstr;

std::string error_of(const std::string& text, const ParseOptions& options = {}) {
  const auto parsed = parse_policy(text, options);
  return parsed ? "accepted" : parsed.error().detail;
}

std::string allowing(const std::string& members) {
  return R"({"Version": "2012-10-17", "Statement": {"Effect": "Allow", )" + members + "}}";
}

std::string open_if(const std::string& condition) {
  return allowing(R"("Principal": "*", "Action": "*", "Resource": "*", "Condition": {)" +
                  condition + "}");
}

TEST(PolicyParser, errors_name_line_and_column) {
  EXPECT_EQ(error_of("{\"Id\": \"a\\\"]\",\r\n \"Statement\": [{\"Sid\": \"ä\", \"Effect\": 1}]}"),
            R"(line 2, column 39: invalid effect "1": expected Allow or Deny)");
  EXPECT_EQ(error_of("{\n  \"Id\": 1,\n}"), "line 3, column 1: invalid JSON: syntax error");
  EXPECT_EQ(error_of(R"({"Id": 1, "I\u0064": 2})"), R"(line 1, column 11: duplicate name "Id")");
}

TEST(PolicyParser, malformed_documents_are_rejected) {
  const std::vector<std::pair<std::string, std::string>> cases{
      {"", "invalid JSON"},
      {"{} {}", "invalid JSON"},
      {"\"\xff\"", "invalid JSON"},
      {std::string(100, '['), "too deep"},
      {std::string(kDocumentMaxBytes + 1, ' '), "the limit is 20480"},
      {"[]", "expected a JSON object"},
      {R"({"Statement": []})", "must not be empty"},
      {R"({"Version": "2020-01-01"})", "invalid version"},
      {allowing(R"("Action": "*")"), "missing required field Resource"},
      {allowing(R"("Action": "*", "NotAction": "*")"), "either Action or NotAction"},
      {allowing(R"("Action": "GetObject")"), "invalid action"},
      {allowing(R"("Action": "")"), "invalid action"},
      {allowing(R"("Action": "*", "Resource": "bucket")"), "invalid resource"},
      {allowing(R"("Action": "*", "Resource": "arn:aws:s3:::${a")"), "malformed policy variable"},
      {allowing(R"("Conditions": {})"), "unknown field"},
      {open_if(""), "Principal is not allowed"},
  };
  for (const auto& [text, message] : cases) EXPECT_THAT(error_of(text), HasSubstr(message));
}

TEST(PolicyParser, bucket_policies_are_checked_against_their_bucket) {
  const ParseOptions options{PolicyKind::bucket, "", "b",
                             [](const std::string&) { return std::nullopt; }};
  const std::vector<std::pair<std::string, std::string>> cases{
      {open_if(R"("Bool": {"aws:SecureTransport": true})"), "accepted"},
      {open_if(R"("StringEqual": {"a:b": "c"})"), "unknown condition operator"},
      {open_if(R"("NullIfExists": {"a:b": true})"), "unknown condition operator"},
      {open_if(R"("Bool": {"a:b": "yes"})"), "expected true or false"},
      {open_if(R"("IpAddress": {"aws:SourceIp": "10.0.0.0/33"})"), "CIDR"},
      {allowing(R"("NotPrincipal": "*")"), "requires a Deny"},
      {allowing(R"("Principal": {"AWS": "app"})"), "expected an account id"},
      {allowing(R"("Principal": {"AWS": "arn:aws:iam::111111111111:user/x"})"), "does not exist"},
      {allowing(R"("Principal": "*", "Action": "s3:ListObjects")"), "no such action"},
      {allowing(R"("Principal": "*", "Action": "s3:Get*", "Resource": "arn:aws:s3:::bb/*")"),
       "expected arn:aws:s3:::b "},
  };
  for (const auto& [text, message] : cases)
    EXPECT_THAT(error_of(text, options), HasSubstr(message));
}

TEST(PolicyParser, only_fixed_principals_and_networks_make_a_policy_private) {
  const auto is_public = [](const std::string& condition) {
    return (*parse_policy(open_if(condition), {PolicyKind::bucket}))->is_public();
  };
  EXPECT_FALSE(is_public(R"("IpAddress": {"aws:SourceIp": "10.0.0.0/8"})"));
  EXPECT_FALSE(is_public(R"("ArnLike": {"aws:PrincipalArn": "arn:aws:iam::1:role/*"})"));
  EXPECT_TRUE(is_public(""));
  EXPECT_TRUE(is_public(R"("IpAddress": {"aws:SourceIp": ["10.0.0.1", "0.0.0.0/1"]})"));
  EXPECT_TRUE(is_public(R"("NotIpAddress": {"aws:SourceIp": "10.0.0.1"})"));
  EXPECT_TRUE(is_public(R"("StringEquals": {"aws:Referer": "x"})"));
  EXPECT_TRUE(is_public(R"("StringEquals": {"aws:PrincipalAccount": "anonymous"})"));
  EXPECT_TRUE(is_public(R"("StringEqualsIfExists": {"aws:PrincipalAccount": "1"})"));
  EXPECT_TRUE(is_public(R"("ArnLike": {"aws:PrincipalArn": "arn:aws:iam::*:role/a"})"));
}

}  // namespace
}  // namespace predastore::access::policy
