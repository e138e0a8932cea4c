#include "s3/logging/access_log.h"

#include <algorithm>
#include <sstream>

#include "s3/logging/access_record.h"
#include "s3/logging/redaction.h"
#include "s3/testing/gateway_fixture.h"

namespace predastore::s3 {
namespace {

using testing::GatewayTest;

TEST(AccessRecord, is_written_as_aws_writes_it) {
  AccessRecord record;
  record.owner = "79a5";
  record.bucket = "bucket";
  record.received = WallTime{std::chrono::milliseconds{1'549'411'238'999}};
  record.remote_address = "[2001:db8::1]:4711";
  record.requester = "79a5";
  record.request_id = "3E57427F3EXAMPLE";
  record.operation = "REST.GET.OBJECT";
  record.key = "a b/\"ü\"\n";
  record.request_line = "GET /bucket/a%20b?x=\" HTTP/1.1";
  record.status = 200;
  record.bytes_sent = 113;
  record.object_bytes = 0;
  record.total_ms = 7;
  record.user_agent = "S3Console/0.4 \"x\"\t";
  record.host_id = "n1";
  record.signature = "SigV4";
  record.authentication = "AuthHeader";
  record.host = "bucket.s3.example.org";
  record.region = "us-east-1";
  EXPECT_EQ(access_line(record),
            "79a5 bucket [06/Feb/2019:00:00:38 +0000] 2001:db8::1 79a5 3E57427F3EXAMPLE "
            "REST.GET.OBJECT a%20b/%22%C3%BC%22%0A \"GET /bucket/a%20b?x=%22 HTTP/1.1\" 200 - 113 "
            "0 7 - \"-\" \"S3Console/0.4 %22x%22%09\" - n1 SigV4 - AuthHeader "
            "bucket.s3.example.org - - - us-east-1\n");
}

TEST(AccessRecord, names_operations_as_aws_does) {
  const auto named = [](std::string_view name, std::string_view method, Level level) {
    return logged_operation(name, method, level);
  };
  EXPECT_EQ(named("GetObject", "GET", Level::object), "REST.GET.OBJECT");
  EXPECT_EQ(named("ListObjectsV2", "GET", Level::bucket), "REST.GET.BUCKET");
  EXPECT_EQ(named("GetBucketVersioning", "GET", Level::bucket), "REST.GET.VERSIONING");
  EXPECT_EQ(named("PutBucketRequestPayment", "PUT", Level::bucket), "REST.PUT.REQUEST_PAYMENT");
  EXPECT_EQ(named("UploadPart", "PUT", Level::object), "REST.PUT.PART");
  EXPECT_EQ(named("CopyObject", "PUT", Level::object), "REST.COPY.OBJECT");
  EXPECT_EQ(named("PostObject", "POST", Level::bucket), "REST.POST.OBJECT");
  EXPECT_EQ(named("Unknown", "GET", Level::object), "REST.GET.OBJECT");
}

class AccessLogTest : public GatewayTest {
 protected:
  void begin(AccessLogOptions log_options = {}) {
    log_options.region = "us-east-1";
    log_options.account_id = "123456789012";
    log_options.settings_kept_for = 0s;
    const Services services{host_.environment(), *objects_, meta_->service()};
    log_ = std::make_unique<AccessLog>(services, std::move(log_options));
    GatewayOptions options;
    options.access_log = log_.get();
    restart(std::move(options));
    writing_.spawn(log_->run());
  }
  void end() {
    wait_for_reports();
    log_->stop();
    (void)run_until_done(host_.loop, writing_.join());
  }
  void TearDown() override {
    if (writing_.running() > 0) end();
    GatewayTest::TearDown();
  }
  void log_into(const std::string& target, const std::string& format = "",
                const std::string& prefix = "p/") {
    const std::string document = "<BucketLoggingStatus><LoggingEnabled><TargetBucket>" + target +
                                 "</TargetBucket>" + format + "<TargetPrefix>" + prefix +
                                 "</TargetPrefix></LoggingEnabled>"
                                 "</BucketLoggingStatus>";
    const http::Headers md5{{"Content-MD5", to_base64(as_bytes(digest::md5(document)))}};
    ASSERT_EQ(code("PUT", "/bucket?logging", md5, document), "200 ");
  }
  // The lines of all objects of the bucket, and the keys of these.
  std::vector<std::string> lines_in(const std::string& bucket) {
    std::vector<std::string> lines;
    keys_found_ = send("GET", "/" + bucket + "?list-type=2").all("Contents", "Key");
    for (const std::string& key : keys_found_) {
      std::istringstream text{send("GET", "/" + bucket + "/" + key).body};
      for (std::string line; std::getline(text, line);) lines.push_back(line);
    }
    return lines;
  }
  static std::size_t count(const std::vector<std::string>& lines, const std::string& text) {
    return static_cast<std::size_t>(std::ranges::count_if(
        lines, [&](const std::string& line) { return line.find(text) != std::string::npos; }));
  }

  std::unique_ptr<AccessLog> log_;
  std::vector<std::string> keys_found_;
  TaskGroup writing_{host_.loop.executor(), host_.loop.clock()};
};

TEST_F(AccessLogTest, stays_readable_in_a_bucket_that_strips_leading_slashes) {
  begin();
  make_bucket();
  make_bucket("logs");
  const meta::BucketDocumentChange flag{"logs", access::kStripSlashesDocument, "", std::nullopt};
  const Instant deadline = host_.loop.clock().now() + 60s;
  ASSERT_TRUE(run_until_done(host_.loop, meta_->service().set_bucket_document(flag, deadline)));
  log_into("logs", "", "/p/");
  put("/bucket/key", "1");
  end();
  EXPECT_EQ(count(lines_in("logs"), "REST.PUT.OBJECT"), 1u);
  EXPECT_TRUE(keys_found_.at(0).starts_with("p/"));
}

TEST_F(AccessLogTest, goes_into_the_bucket_that_the_setting_names) {
  begin();
  make_bucket();
  make_bucket("logs");
  make_bucket("silent");
  log_into("logs");
  put("/bucket/a%20b", "12345");
  put("/silent/key", "1");
  EXPECT_EQ(send("GET", "/bucket/a%20b", {{"User-Agent", "a \"b\""}}).body, "12345");
  EXPECT_EQ(code("GET", "/bucket/none"), "404 NoSuchKey");
  ASSERT_EQ(send("PUT", "/bucket/copy", {{"x-amz-copy-source", "/bucket/a%20b"}}).status, 200u);
  const std::string both =
      "<Delete><Object><Key>copy</Key></Object><Object><Key>x</Key></Object></Delete>";
  const http::Headers md5{{"Content-MD5", to_base64(as_bytes(digest::md5(both)))}};
  ASSERT_EQ(send("POST", "/bucket?delete", md5, both).status, 200u);
  end();
  const std::vector<std::string> lines = lines_in("logs");
  ASSERT_EQ(keys_found_.size(), 1u);
  EXPECT_TRUE(keys_found_[0].starts_with("p/20")) << keys_found_[0];
  EXPECT_EQ(keys_found_[0].size(), std::string("p/2026-01-31-23-59-59-0123456789ABCDEF").size());
  EXPECT_EQ(count(lines, "REST.PUT.OBJECT a%20b \"PUT /bucket/a%20b HTTP/1.1\" 200 - - 5 "), 1u);
  EXPECT_EQ(count(lines, " 200 - 5 5 "), 1u) << "what was sent, and the size";
  EXPECT_EQ(count(lines, "\"a %22b%22\""), 1u);
  EXPECT_EQ(count(lines, " 404 NoSuchKey "), 1u);
  EXPECT_EQ(count(lines, "REST.COPY.OBJECT copy "), 1u);
  EXPECT_EQ(count(lines, "REST.COPY.OBJECT_GET a%20b "), 1u);
  EXPECT_EQ(count(lines, "BATCH.DELETE.OBJECT "), 2u);
  EXPECT_EQ(count(lines, "silent"), 0u);
  EXPECT_EQ(count(lines, " bucket ["), lines.size());
  EXPECT_EQ(log_->lost_lines(), 0u);
}

TEST_F(AccessLogTest, may_be_parted_by_day) {
  begin();
  make_bucket();
  log_into("bucket",
           "<TargetObjectKeyFormat><PartitionedPrefix><PartitionDateSource>EventTime"
           "</PartitionDateSource></PartitionedPrefix></TargetObjectKeyFormat>");
  end();
  EXPECT_FALSE(lines_in("bucket").empty()) << "a bucket may log into itself";
  ASSERT_EQ(keys_found_.size(), 1u);
  EXPECT_TRUE(keys_found_[0].starts_with("p/123456789012/us-east-1/bucket/20"));
  EXPECT_NE(keys_found_[0].find("-00-00-00-"), std::string::npos);
}

TEST_F(AccessLogTest, counts_what_it_cannot_keep_or_write) {
  AccessLogOptions options;
  options.memory_bytes = 8000;
  begin(std::move(options));
  make_bucket();
  make_bucket("logs");
  log_into("logs");
  ASSERT_EQ(send("GET", "/bucket", {{"User-Agent", std::string(8000, 'u')}}).status, 200u);
  wait_for_reports();
  const std::uint64_t lost = log_->lost_lines();
  EXPECT_EQ(lost, 1u);
  ASSERT_EQ(send("DELETE", "/logs").status, 204u);
  end();
  EXPECT_GT(log_->lost_lines(), lost);
}

TEST_F(AccessLogTest, delivers_early_when_other_loops_fill_the_shared_memory) {
  AccessLogOptions options;
  *options.held_bytes = options.memory_bytes / 2;
  begin(options);
  make_bucket();
  make_bucket("logs");
  log_into("logs");
  const Instant until = deadline();
  while (lines_in("logs").empty()) ASSERT_LT(host_.loop.clock().now(), until);
  end();
  EXPECT_EQ(options.held_bytes->load(), options.memory_bytes / 2);
}

TEST_F(AccessLogTest, lines_go_to_the_target_that_was_in_force) {
  begin();
  for (const char* name : {"bucket", "first", "second"}) make_bucket(name);
  for (const std::string target : {"first", "second"}) {
    log_into(target);
    put("/bucket/" + target, "x");
  }
  const std::string off = "<BucketLoggingStatus/>";
  ASSERT_EQ(
      code("PUT", "/bucket?logging", {{"Content-MD5", to_base64(as_bytes(digest::md5(off)))}}, off),
      "200 ");
  put("/bucket/unlogged", "x");
  end();
  for (const std::string target : {"first", "second"}) {
    const auto lines = lines_in(target);
    EXPECT_EQ(count(lines, "REST.PUT.OBJECT "), 1u);
    EXPECT_EQ(count(lines, "REST.PUT.OBJECT " + target), 1u);
  }
}

TEST_F(AccessLogTest, shows_anonymous_requests_access_keys_and_sources_of_parts) {
  make_bucket();
  make_bucket("logs");
  log_into("logs");
  put("/bucket/source", "x");
  wait_for_reports();
  begin();
  const http::RequestHead anonymous{
      "GET", "/bucket/denied", 1, {{"Host", "h"}, {"User-Agent", "caf\xe9"}}};
  EXPECT_EQ(send_as_it_is(anonymous, "").status, 403u);
  const std::string id = send("POST", "/logs/copy?uploads").at("UploadId");
  EXPECT_EQ(send("PUT", "/logs/copy?partNumber=1&uploadId=" + id,
                 {{"x-amz-copy-source", "bucket/source"}})
                .status,
            200u);
  end();
  const auto lines = lines_in("logs");
  EXPECT_EQ(count(lines, "\"caf%E9\""), 1u);
  EXPECT_EQ(count(lines, "REST.COPY.PART_GET source "), 1u);
  EXPECT_EQ(count(lines, " arn:aws:iam::000000000000:root "), 1u);
}

TEST_F(AccessLogTest, anonymous_requests_cause_few_lookups) {
  begin();
  int lookups = 0;
  for (int i = 0; i < 1000; ++i)
    lookups += log_->wants("bucket" + std::to_string(i), false) ? 1 : 0;
  EXPECT_EQ(lookups, 16);
  EXPECT_TRUE(log_->wants("signed", true));
}

TEST_F(AccessLogTest, no_log_contains_a_signature_or_token) {
  begin();
  make_bucket();
  make_bucket("logs");
  log_into("logs");
  for (const char* query :
       {"?X-Amz-Signature=SECRET", "?a=1&Signature=SECRET&b", "?%53ignatur%65=SECRET",
        "?x-amz-security-token=SECRET", "?a=%&amp;Signature=SECRET", "%3FSignature%3DSECRET",
        "?url=%2526Signature%253DSECRET"}) {
    for (const char* method : {"GET", "OPTIONS"}) {
      const std::string url = std::string("/bucket/key") + query;
      (void)send_as_it_is({method, url, 1, {{"Host", "h"}, {"Referer", url}}}, "");
      wait_for_reports();
      EXPECT_EQ(last_log_line().find("SECRET"), std::string::npos) << last_log_line();
    }
  }
  end();
  const auto lines = lines_in("logs");
  EXPECT_EQ(count(lines, "XXXX"), 14u);
  EXPECT_EQ(count(lines, "SECRET"), 0u);
  EXPECT_EQ(redact_credentials("/k?a=%31&Signature=s&b=2"), "/k?a=%31&Signature=XXXX&b=2");
  EXPECT_EQ(redact_credentials("/k?x-amz-server-side-encryption-Customer-Key=a%3D&"
                               "x-amz-server-side-encryption-customer-key-MD5=b=="),
            "/k?x-amz-server-side-encryption-Customer-Key=XXXX&"
            "x-amz-server-side-encryption-customer-key-MD5=XXXX");
}

TEST_F(AccessLogTest, keys_are_valid_whatever_the_prefix) {
  const auto setting = [](std::size_t prefix_bytes) {
    return "<BucketLoggingStatus><LoggingEnabled><TargetBucket>bucket</"
           "TargetBucket><TargetPrefix>" +
           std::string(prefix_bytes, 'p') +
           "</TargetPrefix></LoggingEnabled></BucketLoggingStatus>";
  };
  EXPECT_TRUE(check_logging(setting(988), "bucket"));
  EXPECT_FALSE(check_logging(setting(989), "bucket"));
  begin();
  make_bucket();
  meta::BucketDocumentChange stored;
  stored.bucket = "bucket";
  stored.name = "logging";
  stored.value = setting(1000);
  ASSERT_TRUE(run_until_done(host_.loop, meta_->service().set_bucket_document(stored, deadline())));
  EXPECT_EQ(send("HEAD", "/bucket").status, 200u);
  end();
  EXPECT_EQ(count(lines_in("bucket"), "REST.HEAD.BUCKET"), 1u);
}

}  // namespace
}  // namespace predastore::s3
