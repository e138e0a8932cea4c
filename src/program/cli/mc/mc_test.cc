#include "cli/mc/mc.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cli/mc/aliases.h"
#include "cli/mc/anonymous_policy.h"
#include "cli/server/variables.h"

namespace predastore::cli::mc {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

Result<Invocation> parse_line(const char* line) {
  return parse_invocation(NamedValue{.text = line}.items());
}

TEST(Mc, flags_may_stand_anywhere) {
  const auto parsed = parse_line("-C /c admin --insecure policy attach s --user=a=b -- -p").value();
  EXPECT_EQ(parsed.command->names, "admin policy attach");
  EXPECT_THAT(parsed.arguments, ::testing::ElementsAre("s", "-p"));
  EXPECT_EQ(parsed.flags.at("config-dir"), "/c");
  EXPECT_EQ(parsed.flags.at("user"), "a=b");
}

TEST(Mc, errors_name_the_command_but_no_argument) {
  for (const auto& [line, message] : std::map<std::string, std::string>{
           {"admin config set s hunter22", "`mc admin config` is not supported"},
           {"policy set public s/b", "mc anonymous set"},
           {"admin user add s hunter22", "wrong number"},
           {"admin user add s app -hunter22", "a flag is not supported"},
           {"mb s/b --region", "needs a value"}}) {
    const std::string error = parse_line(line.c_str()).error().detail;
    EXPECT_THAT(error, HasSubstr(message));
    EXPECT_THAT(error, Not(HasSubstr("hunter22")));
  }
}

TEST(Mc, the_secret_of_a_host_variable_needs_no_escapes) {
  const Alias alias = parse_host_variable("https://key:a/b@c%20@host:9000");
  EXPECT_EQ(alias.url, "https://host:9000");
  EXPECT_EQ(alias.credentials.secret_access_key, "a/b@c%20");
}

TEST(Mc, anonymous_access_changes_only_its_prefix) {
  std::string policy = with_anonymous_access("", {"b", "in", true, true}).value();
  EXPECT_EQ(with_anonymous_access(policy, {"b", "in", true, true}).value(), policy);
  policy = with_anonymous_access(policy, {"b", "", true, false}).value();
  EXPECT_THAT(policy, HasSubstr("s3:PutObject"));
  policy = with_anonymous_access(policy, {"b", "in"}).value();
  EXPECT_THAT(policy, Not(HasSubstr("Multipart")));
  EXPECT_THAT(policy, HasSubstr("arn:aws:s3:::b/*"));
  EXPECT_EQ(with_anonymous_access(policy, {"b"}).value(), "");
}

TEST(Mc, anonymous_access_keeps_denials_and_other_principals) {
  const std::string policy =
      R"({"Statement":[{"Effect":"Deny","Principal":"*","Resource":"arn:aws:s3:::b/*"},)"
      R"({"Effect":"Allow","Principal":{"AWS":"app"},"Resource":"arn:aws:s3:::b/*"}]})";
  EXPECT_EQ(with_anonymous_access(policy, {"b"}).value(), policy);
}

}  // namespace
}  // namespace predastore::cli::mc
