#include "s3wire/object_lock.h"

#include <gtest/gtest.h>

#include "s3wire/dates.h"
#include "s3wire/versioning.h"

namespace predastore::s3 {
namespace {

template <class T>
std::string_view error_name_of(const S3Result<T>& result) {
  return result ? "" : result.error().name();
}

TEST(Timestamp, keeps_milliseconds_and_applies_the_offset) {
  const auto normalized = [](std::string_view text) {
    const auto time_ms = parse_timestamp_ms(text);
    return time_ms ? iso8601(*time_ms) : "";
  };
  EXPECT_EQ(normalized("2140-01-01T00:00:00Z"), "2140-01-01T00:00:00.000Z");
  EXPECT_EQ(normalized("2030-01-01T00:00:00.5Z"), "2030-01-01T00:00:00.500Z");
  EXPECT_EQ(normalized("2030-01-01T00:00:00.123456789-01:30"), "2030-01-01T01:30:00.123Z");
  for (const char* text : {"", "2030-01-01", "2030-01-01T00:00:00", "2030-02-30T00:00:00Z",
                           "2030-01-01T00:00:00+24:00", "9999-12-31T23:59:59-01:00",
                           "1969-12-31T23:59:59Z", "Tue, 01 Jan 2030 00:00:00 GMT"})
    EXPECT_EQ(normalized(text), "") << text;
}

TEST(VersioningDocument, is_rejected_unless_all_of_it_is_supported) {
  const auto error = [](const std::string& content) {
    return error_name_of(
        parse_versioning("<VersioningConfiguration>" + content + "</VersioningConfiguration>"));
  };
  const std::string enabled = "<Status>Enabled</Status>";
  EXPECT_EQ(error(enabled + "<MfaDelete>Disabled</MfaDelete>"), "");
  EXPECT_EQ(error(enabled + "<MfaDelete>Enabled</MfaDelete>"), "NotImplemented");
  EXPECT_EQ(error(enabled + "<ExcludeFolders>true</ExcludeFolders>"), "NotImplemented");
  EXPECT_EQ(error(enabled + "<MfaDelete>on</MfaDelete>"), "MalformedXML");
  EXPECT_EQ(error("<Status>Disabled</Status>"), "MalformedXML");
  EXPECT_EQ(error(""), "IllegalVersioningConfigurationException");
}

TEST(LockConfiguration, has_one_period_within_the_limits) {
  const auto error = [](const std::string& period) {
    return error_name_of(parse_lock_configuration(
        "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule>"
        "<DefaultRetention><Mode>COMPLIANCE</Mode>" +
        period + "</DefaultRetention></Rule></ObjectLockConfiguration>"));
  };
  EXPECT_EQ(error("<Days>36500</Days>"), "");
  EXPECT_EQ(error("<Years>100</Years>"), "");
  for (const char* period : {"<Days>0</Days>", "<Days>36501</Days>", "<Years>-1</Years>",
                             "<Years>101</Years>", "<Days>4294967297</Days>"})
    EXPECT_EQ(error(period), "InvalidRetentionPeriod") << period;
  for (const char* period : {"", "<Days>1</Days><Years>1</Years>", "<Days>1.5</Days>", "<Days/>"})
    EXPECT_EQ(error(period), "MalformedXML") << period;
  EXPECT_EQ(error("<DefaultEventHold><Days>1</Days></DefaultEventHold>"), "NotImplemented");
}

TEST(RetentionDocument, has_a_mode_and_a_date_or_neither) {
  EXPECT_EQ(parse_retention("<Retention/>")->mode, RetentionMode::none);
  EXPECT_EQ(error_name_of(parse_retention("<Retention><Mode>GOVERNANCE</Mode></Retention>")),
            "MalformedXML");
  EXPECT_EQ(error_name_of(parse_retention("<Retention><EventHold>ON</EventHold></Retention>")),
            "NotImplemented");
  EXPECT_EQ(error_name_of(parse_retention("")), "MissingRequestBodyError");
}

}  // namespace
}  // namespace predastore::s3
