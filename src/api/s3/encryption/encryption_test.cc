#include <gmock/gmock.h>

#include "base/text.h"
#include "kms/object_keys.h"
#include "s3/encryption/data_keys.h"
#include "s3/testing/access_fixture.h"
#include "s3wire/encryption/configuration.h"
#include "s3wire/encryption/headers.h"

namespace predastore::s3 {
namespace {

http::Headers customer_headers(char fill, const CustomerKeyHeaders& names = kCustomerKeyHeaders) {
  const std::string key(32, fill);
  return {{names.algorithm, "AES256"},
          {names.key, to_base64(as_bytes(key))},
          {names.key_md5, to_base64(as_bytes(digest::md5(key)))}};
}

http::Headers with_header(http::Headers headers, const char* name, std::string value) {
  headers.set(name, std::move(value));
  return headers;
}

std::string encryption_rule(const std::string& content) {
  return "<ServerSideEncryptionConfiguration><Rule>" + content +
         "</Rule></ServerSideEncryptionConfiguration>";
}

std::string encryption_default(const std::string& algorithm, const std::string& key_id = "") {
  return encryption_rule("<ApplyServerSideEncryptionByDefault><SSEAlgorithm>" + algorithm +
                         "</SSEAlgorithm><KMSMasterKeyID>" + key_id +
                         "</KMSMasterKeyID></ApplyServerSideEncryptionByDefault>");
}

std::string blocked_encryption(const std::string& type) {
  return encryption_rule("<BlockedEncryptionTypes><EncryptionType>" + type +
                         "</EncryptionType></BlockedEncryptionTypes>");
}

TEST(EncryptionHeaders, invalid_combinations_are_rejected_without_repeating_the_key) {
  const http::Headers customer = customer_headers('a');
  const http::Headers with_kms{{kEncryptionHeader, "aws:kms"}};
  const auto outcome = [&](const http::Headers& headers) {
    const auto parsed = parse_encryption_headers(headers);
    if (parsed) return std::string{"accepted"};
    EXPECT_THAT(error_xml(parsed.error(), "", "", ""),
                ::testing::Not(::testing::HasSubstr(customer.get(kCustomerKeyHeaders.key))));
    return std::string{parsed.error().name()};
  };
  EXPECT_EQ(outcome(customer), "accepted");
  EXPECT_EQ(outcome(with_header(with_kms, kKmsContextHeader, "eyJhIjoiYiJ9")), "accepted");
  for (const http::Headers& invalid : {
           with_header(customer, kEncryptionHeader, "AES256"),
           with_header(customer, kCustomerKeyHeaders.key, "c2hvcnQ="),
           with_header(customer, kCustomerKeyHeaders.key_md5, "AAAAAAAAAAAAAAAAAAAAAA=="),
           with_header(customer, kKmsKeyIdHeader, "name"),
           with_header({}, kCustomerKeyHeaders.algorithm, "AES256"),
           with_header({}, kEncryptionHeader, "aes256"),
           with_header(with_kms, kKmsContextHeader, "eyJhIjoxfQ=="),  // {"a":1}
           with_header(with_kms, kKmsContextHeader, std::string(kKmsContextMaxBytes + 4, 'A')),
           with_header(with_kms, kBucketKeyHeader, "yes"),
       })
    EXPECT_EQ(outcome(invalid), "InvalidArgument") << invalid.entries().back().name;
  EXPECT_EQ(outcome(with_header(customer, kCustomerKeyHeaders.algorithm, "AES128")),
            "InvalidEncryptionAlgorithmError");
  EXPECT_EQ(outcome(with_header(with_kms, kKmsKeyIdHeader, "a\r\nb")), "KMS.NotFoundException");
}

TEST(EncryptionHeaders, a_key_id_is_a_name_or_an_arn) {
  EXPECT_EQ(master_key_name("name"), "name");
  EXPECT_EQ(master_key_name("arn:aws:kms:us-east-1:111122223333:key/name"), "name");
  EXPECT_FALSE(check_kms_key_id("arn:aws:kms:us-east-1:111122223333:key/"));
}

TEST(EncryptionConfiguration, invalid_documents_are_rejected) {
  const auto outcome = [](const std::string& document) {
    const auto parsed = parse_encryption_configuration(document);
    return std::string{parsed ? "accepted" : parsed.error().name()};
  };
  EXPECT_EQ(outcome(blocked_encryption("NONE")), "accepted");
  EXPECT_EQ(outcome(blocked_encryption("SSE-S3")), "MalformedXML");
  EXPECT_EQ(outcome(encryption_rule("")), "MalformedXML");
  EXPECT_EQ(outcome(encryption_default("AES128")), "MalformedXML");
  EXPECT_EQ(outcome(encryption_default("AES256", "name")), "InvalidArgument");
  EXPECT_EQ(outcome(encryption_default("aws:kms:dsse")), "NotImplemented");
}

// The client is a trusted proxy.
class EncryptedRequests : public testing::AccessFixture {
 protected:
  void SetUp() override {
    AccessFixture::SetUp();
    GatewayOptions options;
    options.trusted_proxies = {*access::policy::IpRange::parse("127.0.0.1")};
    restart(std::move(options));
  }
  static http::Headers secure_key(char fill) {
    return with_header(customer_headers(fill), "x-forwarded-proto", "https");
  }
  Task<void> set_bucket_default() {
    const BucketEncryption setting{.mode = EncryptionMode::sse_s3};
    EXPECT_TRUE(co_await meta_->service().set_bucket_encryption("bucket", setting, deadline()));
  }

  const http::Headers sse_s3_{{kEncryptionHeader, "AES256"}};
  const http::Headers sse_kms_{{kEncryptionHeader, "aws:kms"}};
};

TEST_F(EncryptedRequests, headers_override_the_bucket_which_overrides_the_cluster) {
  key_service_.master_keys.insert("named");
  ASSERT_TRUE(wait(meta_->service().set_default_encryption(true, deadline())));
  EXPECT_EQ(send("PUT", "/bucket/key", {}, "x").header(kEncryptionHeader), "AES256");
  ASSERT_EQ(code("PUT", "/bucket?encryption", {}, encryption_default("aws:kms", "named")), "200 ");
  EXPECT_EQ(send("PUT", "/bucket/key", {}, "x").header(kKmsKeyIdHeader), "named");
  EXPECT_EQ(send("PUT", "/bucket/key", sse_kms_, "x").header(kKmsKeyIdHeader), "default");
  EXPECT_EQ(send("PUT", "/bucket/key", sse_s3_, "x").header(kEncryptionHeader), "AES256");
}

TEST_F(EncryptedRequests, a_default_that_is_set_during_an_upload_prevents_plaintext) {
  objects_->before_commit = [this] { return set_bucket_default(); };
  EXPECT_EQ(code("PUT", "/bucket/new", {}, "x"), "503 ServiceUnavailable");
  EXPECT_EQ(send("HEAD", "/bucket/new").status, 404U);
  EXPECT_EQ(send("PUT", "/bucket/new", {}, "x").header(kEncryptionHeader), "AES256");
}

TEST_F(EncryptedRequests, a_missing_master_key_fails_only_requests_that_need_it) {
  ASSERT_EQ(code("PUT", "/bucket?encryption", {}, encryption_default("aws:kms")), "200 ");
  put("/bucket/key", "secret");
  key_service_.failure = make_error(ErrorCode::Unavailable, "master key default is missing");
  EXPECT_THAT(send("GET", "/bucket/key").at("Message"), ::testing::HasSubstr("default is missing"));
  EXPECT_EQ(code("GET", "/bucket/key"), "503 ServiceUnavailable");
  EXPECT_EQ(code("PUT", "/bucket/new", {}, "x"), "503 ServiceUnavailable");
  EXPECT_EQ(code("POST", "/bucket/new?uploads"), "503 ServiceUnavailable");
  EXPECT_EQ(send("HEAD", "/bucket/key", {{"x-amz-checksum-mode", "ENABLED"}}).status, 503U);
  EXPECT_EQ(send("HEAD", "/bucket/key").status, 200U);
  EXPECT_EQ(code("PUT", "/bucket/own", secure_key('a'), "x"), "200 ");
  EXPECT_EQ(code("DELETE", "/bucket/key"), "204 ");
}

TEST_F(EncryptedRequests, without_a_master_key_the_error_names_the_command) {
  key_service_.failure = make_error(ErrorCode::Unsupported, "no master key");
  for (const auto& answer : {send("PUT", "/bucket/new", sse_s3_, "x"),
                             send("PUT", "/bucket?encryption", {}, encryption_default("AES256"))}) {
    EXPECT_EQ(answer.status, 501U);
    EXPECT_THAT(answer.at("Message"), ::testing::HasSubstr("kms init"));
  }
}

TEST_F(EncryptedRequests, a_data_key_follows_a_bucket_that_was_created_again) {
  const auto old_bucket = wait(meta_->service().get_bucket("bucket", deadline())).value();
  ASSERT_EQ(code("PUT", "/bucket?encryption", {}, encryption_default("AES256")), "200 ");
  const Services services{host_.environment(), *objects_, meta_->service(), &key_service_};
  const auto encryption = wait(kms::default_encryption(services.objects.metadata(), services.keys,
                                                       "bucket", deadline(), {}))
                              .value();
  ObjectRecord record;
  record.encryption = encryption.record;
  record.incarnation = Incarnation{old_bucket.incarnation.value() + 1};
  ASSERT_TRUE(
      wait(kms::follow_bucket(services.keys, old_bucket.name, encryption, record, deadline())));
  EXPECT_NE(record.encryption.bucket_key_id, encryption.record.bucket_key_id);
  const kms::WrappedKey wrapped{record.encryption.bucket_key_id, record.encryption.wrapped_key};
  EXPECT_TRUE(wait(key_service_.unwrap(wrapped, deadline())).value() == encryption.data_key);
}

TEST_F(EncryptedRequests, a_customer_key_is_checked_only_for_a_caller_who_may_read) {
  ASSERT_EQ(code("PUT", "/bucket/key", secure_key('a'), "secret"), "200 ");
  EXPECT_EQ(send("GET", "/bucket/key", secure_key('a')).body, "secret");
  EXPECT_EQ(code("GET", "/bucket/key", secure_key('b')), "403 AccessDenied");
  EXPECT_EQ(code("GET", "/bucket/key", customer_headers('a')), "400 InvalidArgument");
  EXPECT_EQ(code("GET", "/bucket/key"), "400 InvalidRequest");
  EXPECT_EQ(send_as(other_, "GET", "/bucket/key", secure_key('a')).at("Message"),
            send_as(other_, "GET", "/bucket/key", secure_key('b')).at("Message"));
  put("/bucket/key", "plain");
  EXPECT_EQ(code("GET", "/bucket/key", secure_key('a')), "400 InvalidRequest");
}

TEST_F(EncryptedRequests, a_blocked_customer_key_still_reads_existing_objects) {
  ASSERT_EQ(code("PUT", "/bucket/key", secure_key('a'), "secret"), "200 ");
  ASSERT_EQ(code("PUT", "/bucket?encryption", {}, blocked_encryption("SSE-C")), "200 ");
  EXPECT_EQ(code("PUT", "/bucket/key", secure_key('a'), "x"), "403 AccessDenied");
  EXPECT_EQ(code("POST", "/bucket/key?uploads", secure_key('a')), "403 AccessDenied");
  EXPECT_EQ(send("GET", "/bucket/key", secure_key('a')).body, "secret");
}

TEST_F(EncryptedRequests, parts_are_authorized_with_the_encryption_of_their_upload) {
  key_service_.master_keys.insert("named");
  const access::TestKey user = add_user(testing::statement(
      "Allow", "s3:PutObject", "bucket/*",
      R"("Condition": {"StringEquals": {"s3:x-amz-server-side-encryption": "aws:kms",
         "s3:x-amz-server-side-encryption-aws-kms-key-id": "named"}})"));
  const auto named = with_header(sse_kms_, kKmsKeyIdHeader, "arn:aws:kms:r:1:key/named");
  EXPECT_EQ(status(user, "PUT", "/bucket/key", sse_kms_, "x"), 403U);
  EXPECT_EQ(status(user, "PUT", "/bucket/key", named, "x"), 200U);
  const std::string part = "/bucket/key?partNumber=1&uploadId=";
  const std::string own = send_as(user, "POST", "/bucket/key?uploads", named).at("UploadId");
  EXPECT_EQ(status(user, "PUT", part + own, {}, "x"), 200U);
  const std::string plain = send("POST", "/bucket/key?uploads").at("UploadId");
  EXPECT_EQ(status(user, "PUT", part + plain, named, "x"), 403U);
  EXPECT_EQ(code("PUT", part + plain, named, "x"), "400 InvalidRequest");
}

TEST_F(EncryptedRequests, an_sse_kms_object_is_never_public) {
  open_bucket();
  set_policy(testing::statement("Allow", "s3:GetObject", "bucket/*", R"("Principal": "*")"));
  ASSERT_EQ(code("PUT", "/bucket/key", sse_s3_, "x"), "200 ");
  EXPECT_EQ(status(anonymous_, "GET", "/bucket/key"), 200U);
  ASSERT_EQ(code("PUT", "/bucket/key", sse_kms_, "x"), "200 ");
  EXPECT_EQ(status(anonymous_, "GET", "/bucket/key"), 400U);
}

}  // namespace
}  // namespace predastore::s3
