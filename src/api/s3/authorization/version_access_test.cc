// Access decisions about versions and their locks.
#include "s3/testing/access_fixture.h"
#include "s3wire/dates.h"
#include "s3wire/object_lock.h"
#include "s3wire/versioning.h"

namespace predastore::s3 {
namespace {

using testing::statement;

class VersionAccess : public testing::AccessFixture {
 protected:
  void SetUp() override {
    AccessFixture::SetUp();
    ASSERT_EQ(status(root_, "PUT", "/bucket?versioning", {}, versioning_xml(Versioning::enabled)),
              200U);
    ASSERT_EQ(status(root_, "PUT", "/bucket?object-lock", {}, lock_configuration_xml({})), 200U);
  }
  static std::string allow(std::string_view action, std::string_view more = "") {
    return statement("Allow", action, "*", more);
  }
  static std::string all_but(std::string_view action, std::string_view more = "") {
    return allow("s3:*") + "," + statement("Deny", action, "*", more);
  }
  Retention governance_for(int days) {
    const auto until = host_.loop.clock().wall_now() + std::chrono::days{days};
    return {RetentionMode::governance, until.time_since_epoch().count()};
  }
  http::Headers retained_for(int days) {
    http::Headers headers;
    add_retention_headers(headers, governance_for(days));
    return headers;
  }
  std::string put_version(http::Headers headers = {}) {
    return send_as(root_, "PUT", "/bucket/key", std::move(headers), "data")
        .header(kVersionIdHeader);
  }

  const http::Headers bypass_{{"x-amz-bypass-governance-retention", "true"}};
};

TEST_F(VersionAccess, conditions_see_the_id_and_the_tags_of_the_named_version) {
  const std::string open = put_version({{"x-amz-tagging", "class=open"}});
  const std::string secret = put_version({{"x-amz-tagging", "class=secret"}});
  put_version({{"x-amz-tagging", "class=open"}});
  const auto by_tag = add_user(
      allow("s3:Get*", R"("Condition": {"StringEquals": {"s3:ExistingObjectTag/class": "open"}})") +
      "," + allow("s3:Put*"));
  const auto by_id = add_user(
      allow("s3:Get*", R"("Condition": {"StringEquals": {"s3:VersionId": ")" + open + R"("}})") +
      "," + allow("s3:Put*"));
  for (const access::TestKey& caller : {by_tag, by_id}) {
    for (const auto& [id, expected] : {std::pair{open, 200U}, std::pair{secret, 403U}}) {
      EXPECT_EQ(status(caller, "GET", "/bucket/key?versionId=" + id), expected);
      EXPECT_EQ(status(caller, "PUT", "/bucket/copy",
                       {{"x-amz-copy-source", "bucket/key?versionId=" + id}}),
                expected);
    }
  }
}

TEST_F(VersionAccess, a_reader_who_cannot_list_learns_nothing_about_missing_versions) {
  const std::string id = put_version();
  ASSERT_EQ(status(root_, "DELETE", "/bucket/key?versionId=" + id), 204U);
  ASSERT_EQ(status(root_, "DELETE", "/bucket/key"), 204U);
  const auto reader = add_user(allow("s3:Get*"));
  EXPECT_EQ(status(reader, "GET", "/bucket/key?versionId=" + id), 403U);
  const testing::Answer deleted = send_as(reader, "GET", "/bucket/key");
  EXPECT_EQ(deleted.status, 403U);
  EXPECT_EQ(deleted.header(kDeleteMarkerHeader), "");
  EXPECT_EQ(code("GET", "/bucket/key?versionId="), "400 InvalidArgument");
}

TEST_F(VersionAccess, excluding_an_etag_needs_the_right_to_read) {
  const auto writer = add_user(allow("s3:PutObject"));
  EXPECT_EQ(status(writer, "PUT", "/bucket/key", {{"If-None-Match", "\"guess\""}}, "x"), 403U);
  EXPECT_EQ(status(writer, "PUT", "/bucket/key", {{"If-None-Match", "*"}}, "x"), 412U);
}

TEST_F(VersionAccess, a_bypass_needs_the_header_and_the_permission) {
  const std::string id = put_version(retained_for(5));
  const std::string version = "/bucket/key?versionId=" + id;
  const std::string batch =
      "<Delete><Object><Key>key</Key><VersionId>" + id + "</VersionId></Object></Delete>";
  const auto user = add_user(all_but("s3:BypassGovernanceRetention"));
  EXPECT_EQ(status(root_, "DELETE", version), 403U);
  EXPECT_EQ(status(user, "DELETE", version, bypass_), 403U);
  EXPECT_EQ(send_as(user, "POST", "/bucket?delete", bypass_, batch).at("Error/Code"),
            "AccessDenied");
  EXPECT_EQ(status(user, "PUT", version + "&retention", bypass_, "<Retention/>"), 403U);
  EXPECT_EQ(status(user, "DELETE", "/bucket/key?versionId=" + put_version(), bypass_), 204U);
  EXPECT_EQ(send_as(root_, "POST", "/bucket?delete", bypass_, batch).at("Deleted/VersionId"), id);
}

TEST_F(VersionAccess, lock_headers_need_their_own_actions) {
  const http::Headers held{{kLegalHoldHeader, "ON"}};
  const auto no_retention = add_user(all_but("s3:*ObjectRetention"));
  const auto no_hold = add_user(all_but("s3:*ObjectLegalHold"));
  EXPECT_EQ(status(no_retention, "PUT", "/bucket/key", retained_for(1), "x"), 403U);
  EXPECT_EQ(status(no_retention, "POST", "/bucket/key?uploads", retained_for(1)), 403U);
  EXPECT_EQ(status(no_hold, "PUT", "/bucket/key", held, "x"), 403U);

  http::Headers both = retained_for(1);
  both.add(kLegalHoldHeader, "ON");
  put_version(both);
  const auto visible = [&](const access::TestKey& caller) {
    const testing::Answer head = send_as(caller, "HEAD", "/bucket/key");
    return head.header(kLockModeHeader) + "/" + head.header(kLegalHoldHeader);
  };
  EXPECT_EQ(visible(no_retention), "/ON");
  EXPECT_EQ(visible(no_hold), "GOVERNANCE/");

  for (const char* action : {"s3:PutBucketVersioning", "s3:PutBucketObjectLockConfiguration"})
    EXPECT_EQ(status(add_user(all_but(action)), "PUT", "/locked", {{kBucketLockHeader, "true"}}),
              403U);
}

TEST_F(VersionAccess, a_write_acl_does_not_allow_locks_or_deleting_versions) {
  open_bucket();
  ASSERT_EQ(status(root_, "PUT", "/bucket?acl", {{"x-amz-acl", "public-read-write"}}), 200U);
  EXPECT_EQ(status(anonymous_, "PUT", "/bucket/key", {}, "x"), 200U);
  EXPECT_EQ(status(anonymous_, "PUT", "/bucket/key", retained_for(1), "x"), 403U);
  EXPECT_EQ(status(anonymous_, "DELETE", "/bucket/key?versionId=null"), 403U);
}

TEST_F(VersionAccess, a_policy_limits_the_retention_period) {
  const auto user = add_user(all_but(
      "s3:PutObjectRetention",
      R"("Condition": {"NumericGreaterThan": {"s3:object-lock-remaining-retention-days": "10"}})"));
  EXPECT_EQ(status(user, "PUT", "/bucket/key", retained_for(11), "x"), 403U);
  EXPECT_EQ(status(user, "PUT", "/bucket/key", retained_for(9), "x"), 200U);
  EXPECT_EQ(status(user, "PUT", "/bucket/key?retention", {}, retention_xml(governance_for(11))),
            403U);
  EXPECT_EQ(status(user, "PUT", "/bucket/key?retention", {}, retention_xml(governance_for(10))),
            200U);
}

TEST_F(VersionAccess, a_policy_that_requires_a_lock_allows_the_parts_of_a_locked_upload) {
  const auto user = add_user(
      all_but("s3:PutObject",
              R"("Condition": {"StringNotEquals": {"s3:object-lock-mode": "GOVERNANCE"}})"));
  EXPECT_EQ(status(user, "POST", "/bucket/key?uploads"), 403U);
  const std::string id =
      send_as(user, "POST", "/bucket/key?uploads", retained_for(1)).at("UploadId");
  EXPECT_EQ(status(user, "PUT", "/bucket/key?partNumber=1&uploadId=" + id, {}, "x"), 200U);
}

}  // namespace
}  // namespace predastore::s3
