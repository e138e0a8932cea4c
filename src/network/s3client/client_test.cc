#include "s3client/client.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <deque>
#include <vector>

#include "base/text.h"
#include "env/loop.h"
#include "env/no_files.h"
#include "env/testing/fakes.h"
#include "outbound/testing/fake_network.h"
#include "s3client/upload.h"

namespace predastore::s3client {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

// Returns scripted responses, and requires that all of them are used.
class S3Client : public ::testing::Test {
 protected:
  ~S3Client() override { EXPECT_TRUE(script_.empty()); }

  S3Client() {
    network_.serve("s3.test", env_.executor, [this](http::Exchange& each) { return serve(each); });
  }

  struct Reply {
    http::ResponseHead head;
    std::string body;
  };

  Task<void> serve(http::Exchange& exchange) {
    const http::RequestHead& request = exchange.request();
    const Result<Buffer> body = co_await exchange.body().read(1 << 20);
    requests_.push_back(request.method + " http://s3.test" + request.target);
    bodies_.emplace_back(body->text());
    times_.push_back(world_.clock.now());
    if (request.method == "PUT") {
      EXPECT_EQ(request.headers.get("content-md5"), to_base64(as_bytes(digest::md5(body->text()))));
    }
    if (script_.empty()) {
      ADD_FAILURE() << "unexpected request " << requests_.back();
      co_return;
    }
    const std::optional<Reply> next = script_.front();
    script_.pop_front();
    if (next) (void)co_await exchange.respond(next->head, Buffer::copy_of(next->body));
  }

  void reply(std::string body, unsigned status = 200) {
    script_.emplace_back(Reply{{status, {}, 1, {}}, std::move(body)});
  }
  void reply_error(const std::string& code, unsigned status) {
    reply("<Error><Code>" + code + "</Code></Error>", status);
  }
  void reply_etag(const std::string& etag) {
    reply("");
    script_.back()->head.headers.add("etag", etag);
  }
  void reply_listing(std::size_t size_bytes) {
    reply("<ListBucketResult><Contents><Key>k</Key><Size>" + std::to_string(size_bytes) +
          "</Size></Contents></ListBucketResult>");
  }
  void reply_page(const std::string& token) {
    reply("<ListBucketResult><IsTruncated>true</IsTruncated><NextContinuationToken>" + token +
          "</NextContinuationToken></ListBucketResult>");
  }
  void reply_parts(int count) {
    reply("<InitiateMultipartUploadResult><UploadId>u+</UploadId></InitiateMultipartUploadResult>");
    for (int i = 0; i < count; ++i) reply_etag("part");
  }
  Result<void> store(std::string_view bytes) {
    Upload upload{*client_, world_.blocking, name_, 4};
    Result<void> stored = world_.run(upload.write(Buffer::copy_of(bytes)));
    if (stored) stored = world_.run(upload.finish());
    if (!stored) {
      EXPECT_TRUE(world_.run(upload.abort(*client_)));
    }
    return stored;
  }
  static ClientOptions options() {
    ClientOptions result;
    result.endpoint = outbound::parse_endpoint("http://s3.test").value();
    result.credentials = {"id", "secret"};
    result.backoff = {500ms, 4s};
    result.attempts_max = 5;
    return result;
  }

  fakes::TestWorld world_;
  NoFiles files_;
  outbound::FakeNetwork network_;
  Environment env_{
      world_.loop.get_executor(), world_.clock, world_.random, files_, world_.blocking, &network_};
  std::deque<std::optional<Reply>> script_;  // none: the connection breaks
  std::vector<std::string> requests_;
  std::vector<std::string> bodies_;
  std::vector<Instant> times_;
  const ObjectName name_{"b", "k"};
  std::unique_ptr<Client> client_ = Client::create(env_, options()).value();
};

// The expected value was generated with botocore's S3SigV4Auth.
TEST(SignV4, a_request_is_signed_as_the_aws_sdk_signs_it) {
  http::RequestHead head{"GET", "/bucket/key", 1, {{"Host", "127.0.0.1:9000"}}};
  head.headers.add("x-amz-content-sha256",
                   "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855");
  s3::sign_request(head, {"AKIDEXAMPLEAKIDEXAMP", "wJalrXUtnFEMI/K7MDENG+bPxRfiCYEXAMPLEKEY"},
                   "us-east-1", std::chrono::sys_days{2026y / 11 / 25} + 12h);
  EXPECT_EQ(head.headers.get("authorization"),
            "AWS4-HMAC-SHA256 Credential=AKIDEXAMPLEAKIDEXAMP/20261125/us-east-1/s3/aws4_request, "
            "SignedHeaders=host;x-amz-content-sha256;x-amz-date, "
            "Signature=21847a6de0ff6d5af7ec1b55b0882451b400ba6415e4bd65085d8a8d660fc756");
}

TEST(RequestWindowTest, halves_once_per_burst_and_recovers) {
  Loop loop;
  RequestWindow window(loop.clock(), 32);
  std::vector<Gate::Permit> in_flight(8);
  for (Gate::Permit& permit : in_flight) permit = window.gate().enter_beyond_limit();
  const std::uint64_t epoch = window.epoch();
  window.on_throttled(epoch);
  window.on_throttled(epoch);
  EXPECT_EQ(window.gate().limit(), 4U);
  for (int i = 0; i < 5; ++i) window.on_throttled(window.epoch());
  EXPECT_EQ(window.gate().limit(), 1U);
  for (int i = 0; i < 1000; ++i) window.on_served();
  EXPECT_EQ(window.gate().limit(), 32U);
}

TEST_F(S3Client, transient_errors_are_retried_a_limited_number_of_times) {
  script_.emplace_back();
  reply_error("RequestTimeout", 400);
  reply("<html/>", 502);
  reply_error("InternalError", 200);
  reply_error("SlowDown", 503);
  EXPECT_THAT(world_.run(client_->remove(name_)).error().detail, HasSubstr("503 SlowDown"));
  for (std::size_t i = 0; i < 4; ++i) {
    EXPECT_GE(times_.at(i + 1) - times_[i], 250ms * (1 << i));
    EXPECT_LE(times_.at(i + 1) - times_[i], 510ms * (1 << i));
  }
}

TEST_F(S3Client, another_client_aborts_the_upload_of_a_stopped_one) {
  Upload upload{*client_, world_.blocking, name_, 4};
  reply_parts(1);
  EXPECT_TRUE(world_.run(upload.write(Buffer::copy_of("abcde"))));
  client_->stop();
  EXPECT_EQ(world_.run(upload.finish()).error().code, ErrorCode::Cancelled);
  reply("", 204);
  EXPECT_TRUE(world_.run(upload.abort(*Client::create(env_, options()).value())));
  EXPECT_EQ(requests_.back(), "DELETE http://s3.test/b/k?uploadId=u%2B");
}

TEST_F(S3Client, a_rejection_is_reported_without_a_retry) {
  reply_error("AccessDenied", 403);
  EXPECT_EQ(store("ab").error().detail, "PUT http://s3.test/b/k failed: HTTP 403 AccessDenied");
}

TEST_F(S3Client, a_listing_follows_tokens_but_not_in_a_circle) {
  reply_page("a/=&amp;");
  reply_listing(1);
  EXPECT_EQ(world_.run(client_->list(name_)).value().size(), 1U);
  EXPECT_THAT(requests_.back(), HasSubstr("?continuation-token=a%2F%3D%26&list-type=2&prefix=k"));
  for (const char* token : {"a", "b", "a", ""}) reply_page(token);
  EXPECT_THAT(world_.run(client_->list(name_)).error().detail, HasSubstr("repeated"));
  EXPECT_THAT(world_.run(client_->list(name_)).error().detail, HasSubstr("no continuation token"));
}

TEST_F(S3Client, an_upload_counts_only_if_it_is_listed_with_its_size) {
  const std::string etag = to_hex(as_bytes(digest::md5("abcd")));
  for (const char* listing : {"<html>Welcome</html>", "<ListBucketResult/>", ""}) {
    reply_etag(etag);
    reply(listing);
    EXPECT_FALSE(store("abcd")) << listing;
  }
  for (const std::size_t size_bytes : {3U, 4U}) {
    reply_etag(etag);
    reply_listing(size_bytes);
    EXPECT_EQ(store("abcd").has_value(), size_bytes == 4);
  }
}

TEST_F(S3Client, an_unexpected_etag_makes_the_client_compare_the_content) {
  for (const std::string stored : {"abcd", "abcX"}) {
    reply_etag("opaque");
    reply_listing(4);
    reply(stored, 206);
    EXPECT_EQ(store("abcd").has_value(), stored == "abcd");
  }
  for (const std::string encryption : {"aws:kms", "AES256"}) {
    reply_etag("opaque");
    script_.back()->head.headers.add("x-amz-server-side-encryption", encryption);
    reply_listing(4);
    reply_error("AccessDenied", 403);
    EXPECT_EQ(store("abcd").has_value(), encryption == "aws:kms");
  }
}

TEST_F(S3Client, a_long_stream_is_uploaded_in_parts) {
  reply_parts(2);
  const std::string md5 = to_hex(as_bytes(digest::md5(digest::md5("abcd") + digest::md5("efgh"))));
  reply("<CompleteMultipartUploadResult><ETag>&quot;" + md5 +
        "-2&quot;</ETag></CompleteMultipartUploadResult>");
  reply_listing(8);
  EXPECT_TRUE(store("abcdefgh"));
  EXPECT_THAT(bodies_, ElementsAre("", "abcd", "efgh", HasSubstr("<PartNumber>2<"), ""));
}

TEST_F(S3Client, parts_grow_and_a_failed_upload_is_aborted) {
  reply_parts(1001);
  reply_error("InvalidPart", 200);
  reply("", 204);
  EXPECT_THAT(store(std::string(4008, 'x')).error().detail, HasSubstr("InvalidPart"));
  EXPECT_EQ(bodies_.at(1001).size(), 8U);
  EXPECT_EQ(requests_.back(), "DELETE http://s3.test/b/k?uploadId=u%2B");
}

TEST_F(S3Client, a_lost_completion_response_is_resolved_by_reading_the_object) {
  reply_parts(2);
  script_.emplace_back();
  reply_error("NoSuchUpload", 404);
  reply_listing(5);
  reply("abcd", 206);
  reply("e", 206);
  EXPECT_TRUE(store("abcde"));
}

}  // namespace
}  // namespace predastore::s3client
