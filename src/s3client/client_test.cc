#include "s3client/client.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <deque>
#include <vector>

#include "base/text.h"
#include "s3client/upload.h"

namespace predastore::s3client {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

// Returns scripted responses, and requires that all of them are used.
class S3Client : public ::testing::Test, public Transport {
 protected:
  ~S3Client() override { EXPECT_TRUE(script_.empty()); }

  Result<Response> send(const HttpRequest& request) override {
    requests_.push_back(request.method + " " + request.url);
    bodies_.emplace_back(request.body);
    if (request.method == "PUT") {
      EXPECT_EQ(request.headers.at("content-md5"), to_base64(as_bytes(digest::md5(request.body))));
    }
    if (script_.empty()) {
      ADD_FAILURE() << "unexpected request " << requests_.back();
      return ErrorCode::Internal;
    }
    Result<Response> response = script_.front();
    script_.pop_front();
    return response;
  }
  void pause(Duration duration) override { pauses_.push_back(duration); }
  void cancel() override {}

  void reply(std::string body, unsigned status = 200) {
    script_.emplace_back(Response{status, {}, std::move(body)});
  }
  void reply_error(const std::string& code, unsigned status) {
    reply("<Error><Code>" + code + "</Code></Error>", status);
  }
  void reply_etag(const std::string& etag) {
    reply("");
    script_.back()->headers["etag"] = etag;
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
    Upload upload{client_, name_, 4};
    Result<void> stored = upload.write(bytes);
    if (stored) stored = upload.finish();
    if (!stored) {
      EXPECT_TRUE(upload.abort());
    }
    return stored;
  }
  static ClientOptions options() {
    ClientOptions result;
    result.endpoint = parse_endpoint("http://s3.test").value();
    result.credentials = {"id", "secret"};
    result.now = [] { return WallTime{}; };
    return result;
  }

  std::deque<Result<Response>> script_;
  std::vector<std::string> requests_;
  std::vector<std::string> bodies_;
  std::vector<Duration> pauses_;
  const ObjectName name_{"b", "k"};
  Client client_{*this, options()};
};

// The expected value was generated with botocore's S3SigV4Auth.
TEST(SignV4, a_request_is_signed_as_the_aws_sdk_signs_it) {
  SigningInput input{"GET", "/bucket/key", "", "us-east-1", {}};
  input.headers["host"] = "127.0.0.1:9000";
  input.headers["x-amz-date"] = "20261125T120000Z";
  input.headers["x-amz-content-sha256"] =
      "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855";
  const Credentials key{"AKIDEXAMPLEAKIDEXAMP", "wJalrXUtnFEMI/K7MDENG+bPxRfiCYEXAMPLEKEY"};
  EXPECT_EQ(sign_v4(input, key),
            "AWS4-HMAC-SHA256 Credential=AKIDEXAMPLEAKIDEXAMP/20261125/us-east-1/s3/aws4_request, "
            "SignedHeaders=host;x-amz-content-sha256;x-amz-date, "
            "Signature=21847a6de0ff6d5af7ec1b55b0882451b400ba6415e4bd65085d8a8d660fc756");
}

TEST(S3Endpoint, only_scheme_host_and_port_are_accepted) {
  EXPECT_EQ(parse_endpoint("https://[::1]:9000/").value().authority, "[::1]:9000");
  EXPECT_TRUE(parse_endpoint("http://127.0.0.2").value().is_loopback);
  EXPECT_FALSE(parse_endpoint("http://127.test").value().is_loopback);
  for (const char* url : {"s3.test", "ftp://s3.test", "http://", "http://s3.test/b",
                          "http://u@s3.test", "http://s3.test:0", "http://s3.test:x", "http://a b"})
    EXPECT_FALSE(parse_endpoint(url)) << url;
}

TEST_F(S3Client, transient_errors_are_retried_a_limited_number_of_times) {
  script_.emplace_back(ErrorCode::Unavailable);
  reply_error("RequestTimeout", 400);
  reply("<html/>", 502);
  reply_error("InternalError", 200);
  reply_error("SlowDown", 503);
  EXPECT_THAT(client_.remove(name_).error().detail, HasSubstr("503 SlowDown"));
  EXPECT_THAT(pauses_, ElementsAre(250ms, 500ms, 1s, 2s));
}

TEST_F(S3Client, a_rejection_is_reported_without_a_retry) {
  reply_error("AccessDenied", 403);
  EXPECT_EQ(store("ab").error().detail, "PUT http://s3.test/b/k failed: HTTP 403 AccessDenied");
}

TEST_F(S3Client, a_listing_follows_tokens_but_not_in_a_circle) {
  int count = 0;
  const auto visit = [&count](const ListedObject&) { ++count; };
  reply_page("a/=&amp;");
  reply_listing(1);
  EXPECT_TRUE(client_.list(name_, visit));
  EXPECT_EQ(count, 1);
  EXPECT_THAT(requests_.back(), HasSubstr("?continuation-token=a%2F%3D%26&list-type=2&prefix=k"));
  for (const char* token : {"a", "b", "a", ""}) reply_page(token);
  EXPECT_THAT(client_.list(name_, visit).error().detail, HasSubstr("repeated"));
  EXPECT_THAT(client_.list(name_, visit).error().detail, HasSubstr("no continuation token"));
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
    script_.back()->headers["x-amz-server-side-encryption"] = encryption;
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
  script_.emplace_back(ErrorCode::Unavailable);
  reply_error("NoSuchUpload", 404);
  reply_listing(5);
  reply("abcd", 206);
  reply("e", 206);
  EXPECT_TRUE(store("abcde"));
}

}  // namespace
}  // namespace predastore::s3client
