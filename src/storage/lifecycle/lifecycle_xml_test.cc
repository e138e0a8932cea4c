#include "lifecycle/lifecycle_xml.h"

#include <gtest/gtest.h>

#include <string>

namespace predastore::s3 {
namespace {

std::string tagged(const std::string& name, const std::string& content) {
  return "<" + name + ">" + content + "</" + name + ">";
}
std::string enabled_rule(const std::string& content) {
  return tagged("Rule", "<Status>Enabled</Status>" + content);
}
std::string_view lifecycle_verdict(const std::string& rules) {
  const auto parsed = parse_lifecycle(tagged("LifecycleConfiguration", rules));
  return parsed ? "ok" : parsed.error().name();
}
std::string transition_xml(const std::string& days, const std::string& storage_class) {
  return tagged("Transition", tagged("Days", days) + tagged("StorageClass", storage_class));
}

constexpr const char* kAfterOneDay = "<Expiration><Days>1</Days></Expiration>";
constexpr const char* kTagXml = "<Tag><Key>k</Key><Value>v</Value></Tag>";

TEST(LifecycleXml, filters_are_validated) {
  const std::string tag = kTagXml;
  const std::pair<std::string, std::string_view> cases[] = {
      {"<Filter/>", "ok"},
      {"<Prefix/>", "ok"},
      {"", "MalformedXML"},
      {"<Prefix/><Filter/>", "MalformedXML"},
      {"<Filter>logs/</Filter>", "MalformedXML"},
      {"<Filter><And/></Filter>", "MalformedXML"},
      {"<Filter><Suffix>.tmp</Suffix></Filter>", "MalformedXML"},
      {tagged("Filter", "<Prefix>a</Prefix>" + tag), "MalformedXML"},
      {tagged("Filter", tagged("And", "<Prefix>a</Prefix>" + tag)), "ok"},
      {tagged("Filter", tagged("And", tag + tag)), "InvalidRequest"},
      {"<Filter><Tag><Key/><Value/></Tag></Filter>", "InvalidTag"},
      {tagged("Filter", tagged("Prefix", std::string(1025, 'a'))), "InvalidRequest"},
      {"<Filter><ObjectSizeLessThan>0</ObjectSizeLessThan></Filter>", "InvalidRequest"},
      {"<Filter><And><ObjectSizeGreaterThan>5</ObjectSizeGreaterThan>"
       "<ObjectSizeLessThan>5</ObjectSizeLessThan></And></Filter>",
       "InvalidRequest"},
  };
  for (const auto& [filter, verdict] : cases)
    EXPECT_EQ(lifecycle_verdict(enabled_rule(filter + kAfterOneDay)), verdict) << filter;
}

TEST(LifecycleXml, actions_are_validated) {
  const auto expiration = [](const std::string& content) { return tagged("Expiration", content); };
  const std::string midnight = "<Date>2030-01-01T00:00:00.000Z</Date>";
  const std::pair<std::string, std::string_view> cases[] = {
      {"", "InvalidRequest"},
      {"<Expiration/>", "MalformedXML"},
      {expiration(midnight), "ok"},
      {expiration("<Date>2030-01-01T00:00:01Z</Date>"), "InvalidArgument"},
      {expiration("<Date>2030-01-01T00:00:00.5Z</Date>"), "InvalidArgument"},
      {expiration("<Date>tomorrow</Date>"), "MalformedXML"},
      {expiration("<Days>1</Days>" + midnight), "MalformedXML"},
      {expiration("<Days>0</Days>"), "InvalidArgument"},
      {expiration("<Days>-1</Days>"), "InvalidArgument"},
      {expiration("<Days>4294967297</Days>"), "MalformedXML"},
      {expiration("<Days>1</Days><ExpiredObjectDeleteMarker>true</ExpiredObjectDeleteMarker>"),
       "MalformedXML"},
      {expiration("<Days>1</Days><ExpiredObjectAllVersions>true</ExpiredObjectAllVersions>"),
       "NotImplemented"},
      {transition_xml("0", "GLACIER_IR") + kAfterOneDay, "ok"},
      {transition_xml("1", "GLACIER_IR") + kAfterOneDay, "InvalidArgument"},
      {transition_xml("1", "GLACIER_IR") + expiration(midnight), "InvalidRequest"},
      {transition_xml("1", "GLACIER_IR") + transition_xml("30", "STANDARD_IA"), "InvalidArgument"},
      {transition_xml("30", "ONEZONE_IA") + transition_xml("60", "ONEZONE_IA"), "InvalidRequest"},
      {transition_xml("1", "STANDARD"), "MalformedXML"},
      {transition_xml("1", "GLACIER"), "NotImplemented"},
      {"<NoncurrentVersionExpiration><NoncurrentDays>1</NoncurrentDays>"
       "<NewerNoncurrentVersions>101</NewerNoncurrentVersions></NoncurrentVersionExpiration>",
       "InvalidArgument"},
  };
  for (const auto& [actions, verdict] : cases)
    EXPECT_EQ(lifecycle_verdict(enabled_rule("<Filter/>" + actions)), verdict) << actions;
}

TEST(LifecycleXml, rules_are_validated_together) {
  const auto rule = [](const std::string& head) { return enabled_rule(head + kAfterOneDay); };
  EXPECT_EQ(lifecycle_verdict(""), "MalformedXML");
  EXPECT_EQ(lifecycle_verdict(rule("<ID>a</ID><Filter/>") + rule("<ID>a</ID><Filter/>")),
            "InvalidArgument");
  EXPECT_EQ(lifecycle_verdict(rule("<Prefix>a</Prefix>") + rule("<Prefix>ab</Prefix>")),
            "InvalidRequest");
  EXPECT_EQ(lifecycle_verdict(rule("<Prefix>a</Prefix>") + rule("<Filter/>")), "InvalidRequest");
  std::string rules;
  for (std::size_t i = 0; i < lifecycle::kRulesMax; ++i) rules += rule("<Filter/>");
  EXPECT_EQ(lifecycle_verdict(rules), "ok");
  EXPECT_EQ(lifecycle_verdict(rules + rule("<Filter/>")), "MalformedXML");
}

}  // namespace
}  // namespace predastore::s3
