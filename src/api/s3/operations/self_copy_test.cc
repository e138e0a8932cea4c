// Requests that read a version and then commit to its key, while another client changes that key.
#include "base/text.h"
#include "s3/testing/gateway_fixture.h"
#include "s3wire/tagging.h"

namespace predastore::s3 {
namespace {

class SelfCopyRace : public testing::GatewayTest,
                     public ::testing::WithParamInterface<std::string> {
 protected:
  struct Rival {
    std::string method;
    std::string query{};
    http::Headers headers{};
    std::string body{};
  };

  void SetUp() override {
    GatewayTest::SetUp();
    make_bucket();
    if (versioning() != "Off") set_versioning(versioning());
    put("/bucket/key", "old");
  }
  static std::string versioning() { return GetParam(); }
  void set_versioning(const std::string& status) {
    ASSERT_EQ(
        code("PUT", "/bucket?versioning", {},
             "<VersioningConfiguration><Status>" + status + "</Status></VersioningConfiguration>"),
        "200 ");
  }

  // Completes the rival's request in the next `count` calls of the hook.
  void race(std::function<Task<void>()>& hook, Rival rival, int count = 1) {
    rival_ = std::move(rival);
    races_left_ = count;
    hook = [this] { return send_rival(); };
  }
  Task<void> send_rival() {
    if (is_racing_ || races_left_ == 0) co_return;
    is_racing_ = true;
    http::RequestHead head;
    head.method = rival_.method;
    head.target = "/bucket/key" + rival_.query;
    head.headers = rival_.headers;
    head.headers.set("Host", "127.0.0.1:" + std::to_string(server_->port()));
    head.headers.set("x-amz-meta-race", std::to_string(races_left_--));
    testing::sign(head, rival_.body, key_, host_.loop.clock().wall_now());
    auto connecting = http::Client::connect(host_.environment(), "127.0.0.1", server_->port(), {});
    const auto client = co_await std::move(connecting);
    PREDA_ASSERT(client.has_value());
    auto fetching = (*client)->fetch(std::move(head), Buffer::take(std::string{rival_.body}), 4096);
    const auto response = co_await std::move(fetching);
    EXPECT_TRUE(response && response->head.status < 300);
    is_racing_ = false;
  }

  static http::Headers copy_headers(const std::string& query = {}) {
    return {{"x-amz-copy-source", "bucket/key" + query}, {"x-amz-storage-class", "STANDARD_IA"}};
  }
  testing::Answer copy(http::Headers headers = {}, const std::string& query = {}) {
    headers.add(copy_headers(query));
    return send("PUT", "/bucket/key", std::move(headers));
  }
  testing::Answer current() { return send("GET", "/bucket/key"); }
  std::string tag() { return send("GET", "/bucket/key?tagging").at("TagSet/Tag/Value"); }

  Rival overwrite_{"PUT", "", {}, "new"};
  int races_left_ = 0;

 private:
  Rival rival_;
  bool is_racing_ = false;
};

TEST_P(SelfCopyRace, copies_the_data_of_a_concurrent_put) {
  race(objects_->before_commit, overwrite_);
  const testing::Answer copied = copy();
  ASSERT_EQ(copied.status, 200U);
  EXPECT_EQ(current().body, "new");
  EXPECT_EQ(current().header("x-amz-storage-class"), "STANDARD_IA");
  EXPECT_EQ(current().header("etag"), copied.at("ETag"));
  if (versioning() != "Enabled") return;
  const auto ids = send("GET", "/bucket?versions").all("Version", "VersionId");
  ASSERT_EQ(ids.size(), 3U);
  EXPECT_EQ(copied.header("x-amz-copy-source-version-id"), ids[1]);
}

TEST_P(SelfCopyRace, fails_after_a_concurrent_delete) {
  race(objects_->before_commit, {"DELETE"});
  EXPECT_EQ(copy().code(), "NoSuchKey");
  EXPECT_EQ(current().status, 404U);
}

TEST_P(SelfCopyRace, detects_a_write_after_its_lookup) {
  race(objects_->after_lookup, overwrite_);
  EXPECT_EQ(copy().status, 200U);
  ASSERT_EQ(races_left_, 0);
  EXPECT_EQ(current().body, "new");
  race(objects_->after_lookup, {"DELETE"});
  EXPECT_EQ(copy().code(), "NoSuchKey");
  EXPECT_EQ(current().status, 404U);
}

TEST_P(SelfCopyRace, keeps_the_metadata_of_a_put_with_the_same_etag) {
  race(objects_->before_commit, {"PUT", "", {{"Content-Type", "text/new"}}, "old"});
  EXPECT_EQ(copy().status, 200U);
  EXPECT_EQ(current().header("content-type"), "text/new");
}

TEST_P(SelfCopyRace, keeps_concurrent_tags) {
  race(objects_->before_commit, {"PUT", "?tagging", {}, tagging_xml({{"t", "new"}})});
  EXPECT_EQ(copy().status, 200U);
  EXPECT_EQ(tag(), "new");
}

TEST_P(SelfCopyRace, encrypts_the_data_of_a_concurrent_put) {
  const http::Headers encrypted{{"x-amz-server-side-encryption", "aws:kms"}};
  race(objects_->before_commit, {"PUT", "", encrypted, "new"});
  EXPECT_EQ(copy(encrypted).status, 200U);
  EXPECT_EQ(current().body, "new");
  EXPECT_EQ(current().header("x-amz-server-side-encryption"), "aws:kms");
}

TEST_P(SelfCopyRace, applies_the_conditions_of_the_client_to_each_attempt) {
  EXPECT_EQ(copy({{"If-None-Match", "*"}}).status, 412U);
  for (const char* condition : {"If-Match", "x-amz-copy-source-if-match"}) {
    put("/bucket/key", "old");
    race(objects_->before_commit, overwrite_);
    EXPECT_EQ(copy({{condition, current().header("etag")}}).status, 412U) << condition;
    EXPECT_EQ(current().body, "new");
  }
}

TEST_P(SelfCopyRace, limits_its_attempts_by_the_size_of_the_object) {
  race(objects_->before_commit, overwrite_, 6);
  EXPECT_EQ(copy().status, 200U);
  overwrite_.body.resize((1 << 20) + 1);
  race(objects_->before_commit, overwrite_, 6);
  EXPECT_EQ(copy().code(), "ServiceUnavailable");
  EXPECT_EQ(races_left_, 1);
  EXPECT_EQ(current().body.size(), overwrite_.body.size());
  EXPECT_NE(current().header("x-amz-storage-class"), "STANDARD_IA");
}

TEST_P(SelfCopyRace, restores_a_named_version_unless_a_put_has_replaced_it) {
  const bool is_null = versioning() != "Enabled";
  const std::string id = is_null ? "null" : current().header("x-amz-version-id");
  if (versioning() == "Suspended") {
    set_versioning("Enabled");
    put("/bucket/key", "above the null version");
    set_versioning("Suspended");
  }
  race(objects_->before_commit, overwrite_);
  EXPECT_EQ(copy({}, "?versionId=" + id).status, 200U);
  EXPECT_EQ(current().body, is_null ? "new" : "old");
}

TEST_P(SelfCopyRace, tags_reach_the_version_that_a_concurrent_copy_adds) {
  set_versioning("Enabled");
  race(objects_->after_lookup, {"PUT", "", copy_headers()});
  const auto tagged = send("PUT", "/bucket/key?tagging", {}, tagging_xml({{"t", "new"}}));
  ASSERT_EQ(races_left_, 0);
  const std::string named = "/bucket/key?tagging&versionId=" + tagged.header("x-amz-version-id");
  EXPECT_EQ(send("GET", named).at("TagSet/Tag/Value"), "new");
  EXPECT_EQ(tag(), "new");
}

INSTANTIATE_TEST_SUITE_P(Buckets, SelfCopyRace, ::testing::Values("Off", "Enabled", "Suspended"));

// Log entries contain the digest, so a build that computed another value would diverge.
TEST(GuardDigest, never_changes) {
  ObjectRecord record;
  record.etag = "etag";
  record.size_bytes = 3;
  record.last_modified_ms = 4;
  record.checksum.algorithm = ChecksumAlgorithm::crc32;
  record.encryption.mode = EncryptionMode::sse_kms;
  record.headers["a"] = "b";
  record.user_metadata["c"] = "d";
  EXPECT_EQ(to_hex(as_bytes(meta::guard_digest(record))),
            "7691dd552afa4c307300be75a0788cd1f8c85a5318a6b0999a1619c92ade2f4e");
}

}  // namespace
}  // namespace predastore::s3
