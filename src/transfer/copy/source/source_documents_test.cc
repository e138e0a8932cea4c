#include <fmt/format.h>
#include <gtest/gtest.h>

#include "copy/source/details.h"
#include "copy/source/documents.h"

namespace predastore::copy::s3source {
namespace {

std::string listed_entry(std::string_view element, std::string_view key, std::string_view id) {
  return fmt::format(
      "<{0}><Key>{1}</Key><VersionId>{2}</VersionId><ETag>&#34;e&#34;</ETag><Size>7</Size>"
      "<LastModified>1970-01-01T00:00:01.234Z</LastModified></{0}>",
      element, key, id);
}

std::string version_listing(const std::string& entries, std::string_view next_key = {},
                            std::string_view next_id = {}) {
  return fmt::format(
      "<ListVersionsResult><IsTruncated>{}</IsTruncated><NextKeyMarker>{}</NextKeyMarker>"
      "<NextVersionIdMarker>{}</NextVersionIdMarker>{}<EncodingType>url</EncodingType>"
      "</ListVersionsResult>",
      !next_key.empty(), next_key, next_id, entries);
}

TEST(SourceListing, keeps_the_order_of_versions_and_delete_markers) {
  const auto page = parse_version_listing(
      version_listing(listed_entry("Version", "a%2Bb+%25%01", "v3") +
                          listed_entry("DeleteMarker", "a%2Bb%20%25%01", "v2") +
                          listed_entry("Version", "a%2Bb+%25%01", ""),
                      "a%2Bb+%25%01%5Bminio_cache%5D", "null"),
      {});
  ASSERT_TRUE(page) << page.error().detail;
  std::vector<std::string> entries;
  for (const SourceVersion& v : page->versions) {
    EXPECT_EQ(v.key, "a+b %\x01");
    EXPECT_EQ(v.last_modified_ms, 1234);
    entries.push_back(
        fmt::format("{} {} {} {}", v.version_id, v.is_delete_marker, v.etag, v.size_bytes));
  }
  EXPECT_EQ(entries, (std::vector<std::string>{"v3 false e 7", "v2 true  0", "null false e 7"}));
  EXPECT_EQ(page->next, (ListMarker{"a+b %\x01", "null", "a+b %\x01[minio_cache]"}));
}

TEST(SourceListing, decodes_keys_only_if_the_server_encoded_them) {
  const auto page = parse_object_listing(
      "<ListBucketResult><IsTruncated>true</IsTruncated>" + listed_entry("Contents", "a+%41", "") +
          "<NextContinuationToken>t+=</NextContinuationToken></ListBucketResult>",
      {});
  ASSERT_TRUE(page) << page.error().detail;
  EXPECT_EQ(page->next, (ListMarker{"a+%41", "", "t+="}));
}

TEST(SourceListing, rejects_every_truncation_and_other_documents) {
  const std::string xml = version_listing(listed_entry("Version", "a", "v1"));
  ASSERT_TRUE(parse_version_listing(xml, {}));
  for (std::size_t size = 0; size < xml.size(); ++size)
    EXPECT_FALSE(parse_version_listing(std::string_view{xml}.substr(0, size), {})) << size;
  EXPECT_FALSE(parse_object_listing(xml, {}));
  EXPECT_FALSE(parse_version_listing(xml + xml, {}));
  EXPECT_FALSE(parse_version_listing("<ListVersionsResult/>", {}));
  EXPECT_FALSE(parse_version_listing(version_listing("<Version><Key>a</Key></Version>"), {}));
  EXPECT_FALSE(parse_object_listing(
      "<ListBucketResult><IsTruncated>true</IsTruncated></ListBucketResult>", {}));
}

TEST(SourceListing, merges_delete_markers_that_are_listed_apart_from_the_versions) {
  const auto entry = [](std::string_view element, std::string_view id, bool is_latest) {
    return fmt::format(
        "<{0}><Key>{1}</Key><VersionId>{1}{2}</VersionId><IsLatest>{3}</IsLatest><Size>1</Size>"
        "<LastModified>2020-01-0{2}T00:00:00Z</LastModified></{0}>",
        element, id[0], id[1], is_latest);
  };
  const auto ids_of = [](const std::string& entries) {
    const SourcePage page = parse_version_listing(version_listing(entries), {}).value();
    std::string ids;
    for (const SourceVersion& version : page.versions) ids += version.version_id;
    return ids;
  };
  EXPECT_EQ(ids_of(entry("Version", "a1", false) + entry("DeleteMarker", "a2", true)), "a2a1");
  EXPECT_EQ(ids_of(entry("DeleteMarker", "a1", false) + entry("Version", "a2", true)), "a2a1");
  EXPECT_EQ(ids_of(entry("Version", "a3", true) + entry("Version", "a1", false) +
                   entry("Version", "b1", true) + entry("DeleteMarker", "a2", false)),
            "a3a2a1b1");
  // A multipart upload that started before the delete, and completed after it.
  EXPECT_EQ(ids_of(entry("Version", "a3", true) + entry("Version", "a1", false) +
                   entry("DeleteMarker", "a2", false)),
            "a3a1a2");
}

TEST(SourceListing, rejects_a_page_that_does_not_advance) {
  const std::string a = listed_entry("Version", "a", "v1");
  const std::string b = listed_entry("Version", "b", "v1");
  EXPECT_TRUE(parse_version_listing(version_listing(b + a, "a", "v1"), {"a0", "v1", "a0"}));
  EXPECT_FALSE(parse_version_listing(version_listing(a, "a", "v1"), {"b", "v1", "b"}));
  EXPECT_FALSE(parse_version_listing(version_listing(b, "b[2]", "v1"), {"b", "v1", "b[1]"}));
  EXPECT_FALSE(parse_version_listing(version_listing("", "b", "v1"), {"b", "v1", "b"}));
  EXPECT_TRUE(parse_version_listing(version_listing(b, "b", "v1"), {"b", "v2", "b"}));
  EXPECT_TRUE(parse_version_listing(version_listing("", "c", "v1"), {"b", "v1", "b"}));
}

TEST(SourceListing, shows_which_versions_cannot_be_imported) {
  const SourceVersion good{.key = "../a//b/", .version_id = "null", .etag = "e-10000"};
  EXPECT_TRUE(check_importable(good));
  const auto with = [&good](std::string SourceVersion::* field, std::string value) {
    SourceVersion version = good;
    version.*field = std::move(value);
    return version;
  };
  EXPECT_FALSE(check_importable(with(&SourceVersion::key, std::string(1025, 'k'))));
  EXPECT_FALSE(check_importable(with(&SourceVersion::key, "\xff")));
  EXPECT_FALSE(check_importable(with(&SourceVersion::version_id, "a\r\nb")));
  EXPECT_FALSE(check_importable(with(&SourceVersion::etag, "")));
  SourceVersion archived = with(&SourceVersion::storage_class, "GLACIER");
  EXPECT_FALSE(check_importable(archived));
  archived.is_restored = true;
  EXPECT_TRUE(check_importable(archived));

  EXPECT_EQ(part_count_of(good.etag), 10'000U);
  for (const char* etag : {"e", "e-", "e-0", "e-10001", "e-1x"}) EXPECT_EQ(part_count_of(etag), 0U);
}

using HeaderMap = std::map<std::string, std::string>;

Result<VersionDetails> details_from(const http::Headers& headers, const SourceTags& tags = {}) {
  return details_of({"b", true, true}, {.etag = "e-3"}, headers, tags);
}

TEST(SourceDetails, equal_what_a_put_would_store) {
  const auto details =
      details_from({{"Content-Type", "binary/octet-stream"},
                    {"Content-Encoding", "gzip"},
                    {"Server", "MinIO"},
                    {"X-Amz-Storage-Class", "REDUCED_REDUNDANCY"},
                    {"X-Amz-Meta-Name", "=?UTF-8?B?WsO8?="},
                    {"X-Amz-Checksum-Crc32", "8lJpdQ==-3"},
                    {"X-Amz-Object-Lock-Mode", "COMPLIANCE"},
                    {"X-Amz-Object-Lock-Retain-Until-Date", "1970-01-01T00:00:02.500Z"},
                    {"X-Amz-Object-Lock-Legal-Hold", "ON"},
                    {"X-Amz-Server-Side-Encryption", "aws:kms"},
                    {"X-Amz-Server-Side-Encryption-Aws-Kms-Key-Id", "arn:aws:kms:k1"}},
                   {{"a", "b c"}});
  ASSERT_TRUE(details) << details.error().detail;
  EXPECT_EQ(details->headers, (HeaderMap{{"content-encoding", "gzip"},
                                         {"x-amz-storage-class", "REDUCED_REDUNDANCY"},
                                         {"x-amz-tagging", "a=b%20c"}}));
  EXPECT_EQ(details->user_metadata, (HeaderMap{{"name", "Zü"}}));
  EXPECT_EQ(details->checksum,
            (ObjectChecksum{ChecksumAlgorithm::crc32, ChecksumType::composite, "\xf2Riu"}));
  EXPECT_EQ(details->lock, (ObjectLock{{RetentionMode::compliance, 2500}, LegalHold::on}));
  EXPECT_EQ(details->encryption, EncryptionMode::sse_kms);
  EXPECT_EQ(details->kms_key_id, "k1");
  EXPECT_TRUE(details->losses.empty());
}

TEST(SourceDetails, keep_or_report_what_a_put_would_reject) {
  const std::string large(5000, 'x');
  const auto details = details_from({{"x-amz-meta-large", large},
                                     {"x-amz-meta-latin", "\xfc"},
                                     {"x-amz-website-redirect-location", "relative"},
                                     {"x-amz-storage-class", "WARM-TIER"},
                                     {"x-amz-missing-meta", "1"},
                                     {"x-amz-checksum-unknown", "AAAA"},
                                     {"x-amz-server-side-encryption", "aws:kms:dsse"}},
                                    {{"good", "1"}, {"aws:reserved", "1"}, {"bad", "a&b"}});
  ASSERT_TRUE(details) << details.error().detail;
  EXPECT_EQ(details->user_metadata, (HeaderMap{{"large", large}, {"latin", "ü"}}));
  EXPECT_EQ(details->headers, (HeaderMap{{"x-amz-tagging", "good=1"}}));
  EXPECT_EQ(details->encryption, EncryptionMode::sse_kms);
  EXPECT_EQ(details->losses.size(), 8U) << testing::PrintToString(details->losses);

  const auto unlocked = details_of({"b"}, {}, {{"x-amz-object-lock-legal-hold", "ON"}}, {});
  ASSERT_TRUE(unlocked);
  EXPECT_EQ(unlocked->lock, ObjectLock{});
  EXPECT_EQ(unlocked->losses.size(), 1U);
}

TEST(SourceDetails, are_unsupported_if_the_record_cannot_hold_them) {
  for (const http::Header& header :
       {http::Header{"x-amz-meta-a", std::string(kImportedHeadersMaxBytes, 'x')},
        http::Header{"x-amz-object-lock-mode", "GOVERNANCE"},
        http::Header{"x-amz-server-side-encryption-customer-algorithm", "AES256"}}) {
    const auto details = details_from({header});
    ASSERT_FALSE(details) << header.name;
    EXPECT_EQ(details.error().code, ErrorCode::Unsupported);
  }
}

}  // namespace
}  // namespace predastore::copy::s3source
