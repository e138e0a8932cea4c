#include "replication/rules/rules.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "events/s3_target.h"
#include "meta/replication.h"
#include "meta/replication.pb.h"

namespace predastore::replication {
namespace {

std::string rule_xml(std::string_view body, std::string_view target = "t",
                     std::string_view destination = "") {
  return fmt::format(
      "<Rule><Status>Enabled</Status>{}<Destination><Bucket>arn:aws:s3:::{}</Bucket>{}"
      "</Destination></Rule>",
      body, target, destination);
}

std::string switch_xml(std::string_view name, std::string_view status = "Enabled") {
  return fmt::format("<{0}><Status>{1}</Status></{0}>", name, status);
}

std::string filtered(std::string_view filter, int priority = 1,
                     std::string_view markers = "Disabled") {
  return fmt::format("<Priority>{}</Priority><Filter>{}</Filter>{}", priority, filter,
                     switch_xml("DeleteMarkerReplication", markers));
}

s3::S3Result<Configuration> parse_rules(std::string_view rules) {
  return parse_configuration(
      fmt::format("<ReplicationConfiguration><Role/>{}</ReplicationConfiguration>", rules));
}

const std::string kTagXml = "<Tag><Key>a b</Key><Value>1</Value></Tag>";

TEST(ReplicationRules, a_handover_does_not_change_them) {
  const std::string plain = parse_rules(rule_xml(filtered("")))->xml;
  std::string served = plain;
  meta::ensure_handover(served, Incarnation{7}, false);
  meta::ensure_handover(served, Incarnation{8}, false);
  EXPECT_EQ(parse_configuration(served).value().xml, plain);
  EXPECT_EQ(meta::take_handover(served).incarnation(), 7U);
  EXPECT_EQ(served, plain);
  served += "<!--predastore-handover ?-->";
  EXPECT_EQ(meta::take_handover(served).origins_size(), 0);
}

TEST(ReplicationRules, are_ordered_by_priority) {
  const std::string second = filtered("<And><Prefix>p</Prefix>" + kTagXml + "</And>", 7) +
                             switch_xml("ExistingObjectReplication");
  const auto parsed = parse_rules(rule_xml(filtered("")) +
                                  rule_xml(second, "u/copy", "<StorageClass>COLD</StorageClass>"));
  ASSERT_TRUE(parsed);
  const Rule expected{.priority = 7,
                      .prefix = "p",
                      .tags = {{"a b", "1"}},
                      .sends_existing = true,
                      .target = "u",
                      .bucket = "copy",
                      .storage_class = "COLD"};
  EXPECT_EQ(parsed->rules.at(0), expected);
  const std::string rest = *without_target(parsed->xml, "t");
  EXPECT_EQ(parse_configuration(rest)->rules, std::vector{expected});
  EXPECT_EQ(*without_target(rest, "u"), "");
}

TEST(ReplicationRules, without_a_filter_send_delete_markers) {
  const Rule rule = parse_rules(rule_xml("<Prefix>p</Prefix>"))->rules.at(0);
  EXPECT_TRUE(rule.sends_deletes);
  EXPECT_EQ(rule.prefix, "p");
}

TEST(ReplicationRules, reject_ambiguous_and_unsupported_settings) {
  using enum s3::S3Code;
  std::string many;
  for (int i = 0; i <= 100; ++i) many += rule_xml(filtered("", i));
  const std::vector<std::pair<s3::S3Code, std::string>> cases{
      {MalformedXML, ""},
      {MalformedXML, rule_xml(filtered("logs/"))},
      {MalformedXML, rule_xml(filtered("<Prefix/>" + kTagXml))},
      {MalformedXML, rule_xml(filtered("") + "<Prefix>p</Prefix>")},
      {MalformedXML, rule_xml(filtered("", -1))},
      {MalformedXML, rule_xml(filtered("", 1, "disabled"))},
      {InvalidRequest, many},
      {InvalidRequest, rule_xml("<Filter/>")},
      {InvalidRequest, rule_xml("<Priority>1</Priority>")},
      {InvalidRequest, rule_xml(filtered(kTagXml, 1, "Enabled"))},
      {InvalidRequest, rule_xml(filtered("<And>" + kTagXml + kTagXml + "</And>"))},
      {InvalidRequest, rule_xml(filtered("")) + rule_xml(filtered(""), "u")},
      {InvalidRequest, rule_xml(filtered("")) + rule_xml("")},
      {InvalidRequest, rule_xml("<Prefix>a</Prefix>") + rule_xml("<Prefix>ab</Prefix>")},
      {InvalidRequest, rule_xml("<Prefix>a</Prefix>") + rule_xml("<Prefix>b</Prefix>", "u")},
      {InvalidArgument, rule_xml("<ID>a</ID>") + rule_xml("<ID>a</ID>")},
      {InvalidArgument, rule_xml("", "t/copy/../other")},
      {InvalidStorageClass, rule_xml("", "t", "<StorageClass>A\nB: c</StorageClass>")},
      {NotImplemented, rule_xml(filtered("<Not><Prefix>a</Prefix></Not>"))},
      {NotImplemented, rule_xml(filtered("<And><Not><Or>" + kTagXml + "</Or></Not></And>"))},
      {NotImplemented, rule_xml(switch_xml("DeleteReplication"))},
      {NotImplemented, rule_xml("", "t", switch_xml("ReplicationTime"))},
      {NotImplemented, rule_xml("", "t", "<Account>1</Account>")},
  };
  for (const auto& [code, rules] : cases) {
    const auto parsed = parse_rules(rules);
    ASSERT_FALSE(parsed) << rules;
    EXPECT_EQ(parsed.error().code, code) << rules;
  }
}

TEST(ReplicationTarget, covers_only_the_buckets_in_its_url) {
  const auto one = events::parse_s3_address("s3+https://host:1/copy?region=r&addressing=virtual");
  EXPECT_EQ(one->endpoint, "https://host:1");
  EXPECT_EQ(one->region, "r");
  EXPECT_TRUE(one->is_virtual_hosted);
  EXPECT_TRUE(one->covers("copy"));
  EXPECT_FALSE(one->covers("copy2"));
  const auto several = events::parse_s3_address("s3+http://host/dr-*");
  EXPECT_TRUE(several->covers("dr-a"));
  EXPECT_FALSE(several->covers("dra"));
  for (const std::string path : {"", "/", "/copy/prefix", "/a*b", "/copy?acl", "/copy?region="})
    EXPECT_FALSE(events::parse_s3_address("s3+https://host" + path)) << path;
}

}  // namespace
}  // namespace predastore::replication
