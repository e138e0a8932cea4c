#include "access/policy/condition.h"

#include <fnmatch.h>
#include <gtest/gtest.h>

#include <random>

namespace predastore::access::policy {
namespace {

bool holds(std::string_view op, const Context::Values& listed, const Context::Values& sent) {
  Condition condition{Operator::parse(op).value(), "test:key"};
  for (const std::string& value : listed) EXPECT_TRUE(condition.add_value(value, true)) << value;
  MapContext context;
  context.add("aws:UserName", "a*");
  for (const std::string& value : sent) context.add("Test:Key", value);
  MatchState state{context};
  return condition.holds(state);
}

TEST(PolicyCondition, each_operator_separates_two_values) {
  struct Case {
    std::string op, listed, accepted, rejected;
  };
  const std::vector<Case> cases{
      {"StringEquals", "a*", "a*", "ab"},
      {"StringNotEquals", "a", "A", "a"},
      {"StringEqualsIgnoreCase", "aB", "Ab", "a"},
      {"StringNotEqualsIgnoreCase", "aB", "a", "Ab"},
      {"StringLike", "a?c*", "aäcd", "ac"},
      {"StringNotLike", "a*", "b", "a"},
      {"NumericEquals", "10", "10.0", "ten"},
      {"NumericNotEquals", "10", "11", "010"},
      {"NumericLessThan", "10", "9", "10"},
      {"NumericLessThanEquals", "10", "10", "nan"},
      {"NumericGreaterThan", "1.2", "1.3", "1.2"},
      {"NumericGreaterThanEquals", "1.2", "1.2", "1.1"},
      {"DateEquals", "2020-01-01T01:00:00+01:00", "1577836800", "1577836801"},
      {"DateNotEquals", "2020", "2020-02", "2020-01-01T00:00Z"},
      {"DateLessThan", "2020-01-01", "2019-12-31T23:59:59.9Z", "2020-01-01"},
      {"DateLessThanEquals", "2020-01-01", "2020-01-01", "2019-02-30"},
      {"DateGreaterThan", "2020-01-01", "2019-12-31T23:30-01:00", "2020-01-01"},
      {"DateGreaterThanEquals", "2020-01-01", "2020-01-01", "2019-12-31"},
      {"Bool", "True", "true", "false"},
      {"BinaryEquals", "YQ==", "YQ==", "Yg=="},
      {"IpAddress", "192.0.2.0/25", "::ffff:192.0.2.127", "192.0.2.128"},
      {"IpAddress", "::/0", "fe80::1%eth0", "192.0.2.1"},
      {"NotIpAddress", "2001:db8::/32", "2001:db9::1", "2001:db8::1"},
      {"ArnLike", "arn:aws:iam::*:user/a", "arn:aws:iam::1:user/a", "arn:aws:iam::1:x:user/a"},
      {"ArnEquals", "arn:aws:s3:::b/*", "arn:aws:s3:::b/c:d", "arn:aws:s3:::b"},
      {"ArnNotLike", "arn:aws:s3:::*", "b", "arn:aws:s3:::b"},
      {"ArnNotEquals", "arn:aws:s3:::b", "arn:aws:s3:::c", "arn:aws:s3:::b"},
  };
  for (const Case& each : cases) {
    SCOPED_TRACE(each.op);
    EXPECT_TRUE(holds(each.op, {each.listed}, {each.accepted}));
    EXPECT_FALSE(holds(each.op, {each.listed}, {each.rejected}));
    EXPECT_EQ(holds(each.op, {each.listed}, {}), each.op.find("Not") != std::string::npos);
    EXPECT_TRUE(holds(each.op + "IfExists", {each.listed}, {}));
    EXPECT_FALSE(holds(each.op + "IfExists", {each.listed}, {each.rejected}));
  }
}

TEST(PolicyCondition, an_empty_value_is_not_an_absent_key) {
  EXPECT_TRUE(holds("StringEquals", {"", "data/"}, {""}));
  EXPECT_FALSE(holds("StringEquals", {"", "data/"}, {}));
  EXPECT_TRUE(holds("Null", {"true"}, {}));
  EXPECT_FALSE(holds("Null", {"true"}, {""}));
}

TEST(PolicyCondition, set_operators_quantify_over_the_request) {
  EXPECT_TRUE(holds("ForAllValues:StringEquals", {"a", "b"}, {}));
  EXPECT_FALSE(holds("ForAllValues:StringEquals", {"a", "b"}, {"a", "c"}));
  EXPECT_TRUE(holds("ForAnyValue:StringEquals", {"a", "b"}, {"c", "a"}));
  EXPECT_TRUE(holds("ForAnyValue:StringNotEquals", {"a", "b"}, {"a", "c"}));
  EXPECT_FALSE(holds("ForAnyValue:StringNotEquals", {"a"}, {}));
  EXPECT_FALSE(holds("StringNotEquals", {"a", "b"}, {"b"}));
}

TEST(PolicyCondition, variables_are_substituted_as_text) {
  EXPECT_TRUE(holds("StringLike", {"home/${aws:username}/*"}, {"home/a*/x"}));
  EXPECT_FALSE(holds("StringLike", {"home/${aws:username}/*"}, {"home/ab/x"}));
  EXPECT_FALSE(holds("StringLike", {"${aws:userid}*"}, {"x"}));
  EXPECT_TRUE(holds("StringEquals", {"${aws:userid, 'none'}"}, {"none"}));
  EXPECT_TRUE(holds("StringLike", {"${*}${?}${$}"}, {"*?$"}));
  EXPECT_FALSE(holds("StringLike", {"${*}"}, {"x"}));
}

TEST(PolicyCondition, wildcards_agree_with_fnmatch) {
  std::seed_seq seed{1};
  std::mt19937 random{seed};
  const auto draw = [&](std::string_view alphabet) {
    std::string text(random() % 8, ' ');
    for (char& c : text) c = alphabet[random() % alphabet.size()];
    return text;
  };
  for (int round = 0; round < 5000; ++round) {
    const std::string pattern = draw("ab*?");
    const std::string text = draw("ab");
    ASSERT_EQ(holds("StringLike", {pattern}, {text}),
              ::fnmatch(pattern.c_str(), text.c_str(), 0) == 0)
        << pattern << " against " << text;
  }
}

}  // namespace
}  // namespace predastore::access::policy
