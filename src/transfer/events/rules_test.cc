#include "events/rules.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace predastore::events {
namespace {

using ::testing::HasSubstr;

class NotificationRules : public ::testing::Test {
 protected:
  static constexpr const char* kAws = "arn:aws:sqs:us-east-1:000000000000:hook";
  static constexpr const char* kMinio = "arn:minio:sqs::_:webhook";

  static std::string queue(const char* arn, const std::string& more = {},
                           std::string_view event = "s3:ObjectCreated:*") {
    return fmt::format(
        "<QueueConfiguration><Queue>{}</Queue><Event>{}</Event>{}</QueueConfiguration>", arn, event,
        more);
  }
  static std::string filter(const KeyFilter& values, std::string_view second_name = "suffix") {
    return fmt::format(
        "<Filter><S3Key><FilterRule><Name>Prefix</Name><Value>{}</Value></FilterRule>"
        "<FilterRule><Name>{}</Name><Value>{}</Value></FilterRule></S3Key></Filter>",
        values.prefix, second_name, values.suffix);
  }
  static s3::S3Result<std::vector<Rule>> parse(const std::string& rules,
                                               Overlaps overlaps = Overlaps::rejected) {
    return parse_rules("<NotificationConfiguration>" + rules + "</NotificationConfiguration>",
                       overlaps);
  }
  static std::string problem(const std::string& rules) {
    const auto parsed = parse(rules);
    return parsed ? "" : fmt::format("{}: {}", parsed.error().name(), parsed.error().text());
  }
};

TEST_F(NotificationRules, an_arn_names_the_target) {
  EXPECT_EQ(parse(queue(kAws))->front().target, "hook");
  EXPECT_EQ(parse(queue(kMinio))->front().target, "_");
  const Rule rule = parse(queue("arn:minio:sqs:eu:PRIMARY:kafka"))->front();
  EXPECT_EQ(rule.target, "PRIMARY");
  EXPECT_EQ(rule.target_type, "kafka");
  for (const char* arn : {"", "hook", "arn:aws:sqs:::", "arn:aws:sns:::a", "arn:aws:sqs:::a:b",
                          "arn:aws:sqs:::a*", "arn:minio:sqs::a", "arn:other:sqs:::a"})
    EXPECT_THAT(problem(queue(arn)), HasSubstr("ARN could not be parsed")) << arn;
}

TEST_F(NotificationRules, a_rule_needs_an_event_that_can_occur) {
  EXPECT_THAT(problem(queue(kAws, "", "s3:ObjectCreated")), HasSubstr("event is not supported"));
  EXPECT_THAT(problem(queue(kMinio, "", "s3:ObjectAccessed:*")), HasSubstr("NotImplemented"));
  EXPECT_EQ(problem(queue(kMinio, "<Event>s3:ObjectAccessed:*</Event>")), "");
}

TEST_F(NotificationRules, the_arn_selects_the_syntax_of_filters) {
  EXPECT_EQ(parse(queue(kAws, filter({"a+b%3D c=", "*%2B"})))->front().decoded_filter,
            (KeyFilter{"a b= c=", "*+"}));
  EXPECT_EQ(parse(queue(kMinio, filter({"a+%/*", "*.jpg"})))->front().decoded_filter,
            (KeyFilter{"a+%/", ".jpg"}));
  EXPECT_THAT(problem(queue(kAws, filter({"100%"}))), HasSubstr("%25"));
  EXPECT_TRUE(parse(queue(kMinio, filter({"*/media/", ".*"})))->front().has_wildcards());
  EXPECT_FALSE(parse(queue(kAws, filter({"*/media/"})))->front().has_wildcards());
  EXPECT_THAT(problem(queue(kMinio, filter({"a?"}))), HasSubstr("wildcard"));
  EXPECT_THAT(problem(queue(kMinio, filter({std::string(1024, 'a'), ".*"}))),
              HasSubstr("together"));
}

TEST_F(NotificationRules, invalid_filters_are_not_ignored) {
  EXPECT_THAT(problem(queue(kAws, filter({}, "prefix"))), HasSubstr("more than one prefix"));
  EXPECT_THAT(problem(queue(kAws, filter({}, "regex"))), HasSubstr("either prefix or suffix"));
  EXPECT_THAT(problem(queue(kAws, "<Filter>a/</Filter>")), HasSubstr("MalformedXML"));
  EXPECT_THAT(problem(queue(kAws, "<Filter><S3Tags/></Filter>")), HasSubstr("MalformedXML"));
}

TEST_F(NotificationRules, rules_overlap_if_one_change_can_match_both) {
  const std::string first = queue(kAws, filter({"a=/", ".jpg"}));
  for (const KeyFilter& other : {KeyFilter{}, KeyFilter{"a%3D/b"}, KeyFilter{"a", "x.jpg"}}) {
    const std::string both = first + queue(kAws, filter(other), "s3:ObjectCreated:Put");
    EXPECT_THAT(problem(both), HasSubstr("ambiguously defined"));
    EXPECT_TRUE(parse(both, Overlaps::allowed));
  }
  EXPECT_EQ(problem(first + queue(kAws, filter({"a=/", ".png"})) + queue(kAws, filter({"b"})) +
                    queue(kAws, "", "s3:ObjectRemoved:*") + queue(kMinio)),
            "");
  EXPECT_THAT(problem(queue(kAws) + queue(kAws)), HasSubstr("Configurations overlap"));
  EXPECT_THAT(problem(queue(kMinio) + queue(kMinio)), HasSubstr("overlapping prefixes"));
}

TEST_F(NotificationRules, ids_are_unique_and_generated_reproducibly) {
  const std::string id = parse(queue(kAws))->front().id;
  EXPECT_EQ(id.size(), 16U);
  EXPECT_EQ(parse(queue(kAws))->front().id, id);
  const std::string named = queue(kAws, "<Id>" + id + "</Id>", "s3:ObjectAcl:Put");
  EXPECT_NE(parse(queue(kAws) + named)->front().id, id);
  EXPECT_THAT(problem(named + named), HasSubstr("Same ID"));
}

TEST_F(NotificationRules, sizes_are_limited) {
  std::string rules;
  for (std::size_t i = 0; i < meta::kFeedRulesMax; ++i)
    rules += queue(kAws, filter({fmt::format("{:x<1024}", i), std::string(1024, 'y')}));
  EXPECT_EQ(problem(rules), "");
  EXPECT_THAT(problem(rules + queue(kMinio)), HasSubstr("at most 100"));
  EXPECT_THAT(problem(rules + rules), HasSubstr("MaxMessageLengthExceeded"));
  EXPECT_THAT(problem(queue(kAws, filter({std::string(1025, 'x')}))), HasSubstr("1024 bytes"));
  EXPECT_THAT(problem(queue(kAws, fmt::format("<Id>{:x<256}</Id>", ""))), HasSubstr("255"));
}

}  // namespace
}  // namespace predastore::events
