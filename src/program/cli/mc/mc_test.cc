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
           {"admin tier add s hunter22", "`mc admin tier` is not supported"},
           {"admin user info s app hunter22", "wrong number"},
           {"admin user add s app -hunter22", "a flag is not supported"},
           {"mb s/b --region", "needs a value"}}) {
    const std::string error = parse_line(line.c_str()).error().detail;
    EXPECT_THAT(error, HasSubstr(message));
    EXPECT_THAT(error, Not(HasSubstr("hunter22")));
  }
}

TEST(Mc, old_spellings_select_the_same_flags) {
  const auto parsed = parse_line("ilm add --expiry-days 3 s/b").value();
  EXPECT_EQ(parsed.command, parse_line("ilm rule add s/b").value().command);
  EXPECT_EQ(parsed.flags.at("expire-days"), "3");
  EXPECT_EQ(parse_line("policy download s/b").value().verb, "download");
  EXPECT_FALSE(parse_line("rm -r --force=0 s/b").value().flags.contains("force"));
}

TEST(Mc, sizes_and_ages_are_exact_or_rejected) {
  EXPECT_EQ(parse_byte_count("1.5GB"), 1'500'000'000U);
  EXPECT_EQ(parse_byte_count("2 mi"), 2U << 20U);
  EXPECT_EQ(parse_age_ms("1d1s"), 86'401'000);
  for (const char* text : {"", "-1", "nan", "1x", "1kk", "99999PiB"})
    EXPECT_FALSE(parse_byte_count(text)) << text;
  for (const char* text : {"", "7", "d", "-1d", "1ms", "999999999w"})
    EXPECT_FALSE(parse_age_ms(text)) << text;
}

TEST(Mc, an_imported_rule_never_loses_a_condition) {
  EXPECT_THAT(lifecycle_from_json(R"({"Rules":[{"Id":"a","filter":{"Prefx":"<"}}]})").value(),
              HasSubstr("<Rule><ID>a</ID><Filter><Prefx>&lt;</Prefx></Filter></Rule>"));
  EXPECT_FALSE(lifecycle_from_json(R"({"Rules":[{"Prefix":"\u0000a"}]})"));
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
