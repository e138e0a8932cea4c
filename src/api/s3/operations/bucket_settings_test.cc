#include "s3/testing/gateway_fixture.h"

namespace predastore::s3 {
namespace {

using testing::Answer;
using testing::GatewayTest;

constexpr const char* kTags = "/v20180820/tags/arn%3Aaws%3As3%3A%3A%3Abucket";
constexpr const char* kCors =
    "<CORSConfiguration><CORSRule><AllowedOrigin>http://page</AllowedOrigin><AllowedMethod>GET"
    "</AllowedMethod><AllowedMethod>PUT</AllowedMethod><AllowedHeader>*</AllowedHeader></CORSRule>"
    "</CORSConfiguration>";

class BucketSettingsTest : public GatewayTest {
 protected:
  void SetUp() override {
    GatewayTest::SetUp();
    GatewayOptions options;
    options.settings_kept_for = 1h;  // but a change that is made here counts at once
    restart(std::move(options));
    make_bucket();
  }
  std::string store(const std::string& setting, const std::string& document) {
    return code("PUT", "/bucket?" + setting,
                {{"Content-MD5", to_base64(as_bytes(digest::md5(document)))}}, document);
  }
  Answer control(std::string method, const std::string& query = "", std::string body = "") {
    return send(std::move(method), kTags + query, {{"x-amz-account-id", "123456789012"}},
                std::move(body));
  }
  Answer preflight(const std::string& method, const std::string& target = "/bucket/key") {
    http::RequestHead head;
    head.method = "OPTIONS";
    head.target = target;
    head.headers = {{"Host", "127.0.0.1"},
                    {"Origin", "http://page"},
                    {"Access-Control-Request-Method", method}};
    return send_as_it_is(std::move(head), "");
  }
};

TEST_F(BucketSettingsTest, are_stored_answered_and_taken_away) {
  const std::string website =
      "<WebsiteConfiguration><IndexDocument><Suffix>i</Suffix></IndexDocument>"
      "</WebsiteConfiguration>";
  EXPECT_EQ(code("GET", "/bucket?website"), "404 NoSuchWebsiteConfiguration");
  EXPECT_EQ(code("PUT", "/bucket?website", {}, website), "400 InvalidRequest");  // no checksum
  EXPECT_EQ(store("website", website), "200 ");
  EXPECT_EQ(send("GET", "/bucket?website").at("IndexDocument/Suffix"), "i");
  EXPECT_EQ(store("website", "<WebsiteConfiguration/>"), "400 InvalidArgument");
  EXPECT_EQ(send("GET", "/bucket?website").at("IndexDocument/Suffix"), "i");
  EXPECT_EQ(send("DELETE", "/bucket?website").status, 204u);
  EXPECT_EQ(send("DELETE", "/bucket?website").status, 204u);
  EXPECT_EQ(code("GET", "/bucket?website"), "404 NoSuchWebsiteConfiguration");
  EXPECT_EQ(code("GET", "/nosuchbucket?website"), "404 NoSuchBucket");
  EXPECT_EQ(code("DELETE", "/nosuchbucket?website"), "404 NoSuchBucket");
}

TEST_F(BucketSettingsTest, logs_need_a_bucket_that_can_take_them) {
  make_bucket("logs");
  const auto into = [](const std::string& bucket) {
    return "<BucketLoggingStatus><LoggingEnabled><TargetBucket>" + bucket +
           "</TargetBucket><TargetPrefix/></LoggingEnabled></BucketLoggingStatus>";
  };
  EXPECT_EQ(store("logging", into("nosuchbucket")), "400 InvalidTargetBucketForLogging");
  EXPECT_EQ(store("logging", into("logs")), "200 ");
  EXPECT_EQ(send("GET", "/bucket?logging").at("LoggingEnabled/TargetBucket"), "logs");
  EXPECT_EQ(code("GET", "/bucket/key?logging"), "400 NoLoggingStatusForKey");
  EXPECT_EQ(code("GET", "/bucket/key?cors"), "404 NoSuchCORSConfiguration");  // of the bucket
  EXPECT_EQ(send("HEAD", "/bucket?logging").status, 405u);
  EXPECT_EQ(send("HEAD", "/bucket?logging").header("allow"), "GET");
  EXPECT_EQ(store("logging", "<BucketLoggingStatus/>"), "200 ");
  EXPECT_EQ(send("GET", "/bucket?logging").at("LoggingEnabled/TargetBucket"), "");
  EXPECT_EQ(store("requestPayment",
                  "<RequestPaymentConfiguration><Payer>Requester</Payer>"
                  "</RequestPaymentConfiguration>"),
            "200 ");
  EXPECT_EQ(store("logging", into("bucket")), "400 InvalidTargetBucketForLogging");
}

TEST_F(BucketSettingsTest, that_have_defaults_answer_them) {
  EXPECT_EQ(send("GET", "/bucket?requestPayment").at("Payer"), "BucketOwner");
  EXPECT_EQ(store("requestPayment",
                  "<RequestPaymentConfiguration><Payer>Requester</Payer>"
                  "</RequestPaymentConfiguration>"),
            "200 ");
  EXPECT_EQ(send("GET", "/bucket?requestPayment").at("Payer"), "Requester");
  EXPECT_EQ(send("GET", "/bucket?ownershipControls").at("Rule/ObjectOwnership"),
            "BucketOwnerEnforced");
  EXPECT_EQ(send("DELETE", "/bucket?ownershipControls").status, 204u);
  EXPECT_EQ(code("GET", "/bucket?ownershipControls"), "404 OwnershipControlsNotFoundError");
}

TEST_F(BucketSettingsTest, come_with_a_new_bucket) {
  const std::string tagged =
      "<CreateBucketConfiguration><Tags><Tag><Key>a</Key><Value>1</Value></Tag></Tags>"
      "</CreateBucketConfiguration>";
  const http::Headers writer{{"x-amz-object-ownership", "ObjectWriter"}};
  EXPECT_EQ(send("PUT", "/other", writer, tagged).status, 200u);
  EXPECT_EQ(send("GET", "/other?ownershipControls").at("Rule/ObjectOwnership"), "ObjectWriter");
  EXPECT_EQ(send("GET", "/other?tagging").at("TagSet/Tag/Key"), "a");
  EXPECT_EQ(code("PUT", "/other", {}, tagged), "409 BucketAlreadyOwnedByYou");
  EXPECT_EQ(code("PUT", "/third", {{"x-amz-object-ownership", "Nobody"}}), "400 InvalidArgument");
}

TEST_F(BucketSettingsTest, tags_are_also_those_of_s3_control) {
  const auto tag = [](const std::string& key) {
    return "<TagResourceRequest xmlns=\"http://awss3control.amazonaws.com/doc/2018-08-20/\"><Tags>"
           "<Tag><Key>" +
           key + "</Key><Value>v</Value></Tag></Tags></TagResourceRequest>";
  };
  EXPECT_EQ(control("GET").status, 200u);
  EXPECT_EQ(control("POST", "", tag("a")).status, 204u);
  EXPECT_EQ(control("POST", "", tag("b")).status, 204u);
  EXPECT_EQ(control("POST", "", tag("c")).status, 204u);
  EXPECT_EQ(control("GET").all("Tags", "Tag/Key"), std::vector<std::string>{"a"});
  EXPECT_EQ(control("DELETE", "?tagKeys=a&tagKeys=c").status, 204u);
  EXPECT_EQ(send("GET", "/bucket?tagging").at("TagSet/Tag/Key"), "b");
  EXPECT_EQ(control("DELETE", "?tagKeys=b").status, 204u);
  EXPECT_EQ(code("GET", "/bucket?tagging"), "404 NoSuchTagSet");
  ASSERT_EQ(send("DELETE", "/bucket").status, 204u);
  const Answer missing = control("GET");
  EXPECT_EQ(missing.status, 404u);
  EXPECT_EQ(missing.at("Error/Code"), "NoSuchBucket");
  // A bucket may have that name.
  make_bucket("v20180820");
  EXPECT_EQ(code("GET", kTags), "404 NoSuchKey");
}

TEST_F(BucketSettingsTest, let_pages_of_other_origins_in) {
  put("/bucket/key", "body");
  EXPECT_EQ(preflight("GET").code(), "AccessForbidden");
  EXPECT_EQ(preflight("GET", "/nosuchbucket").status, 403u);
  ASSERT_EQ(store("cors", kCors), "200 ");
  const Answer allowed = preflight("PUT");
  EXPECT_EQ(allowed.status, 200u);
  EXPECT_EQ(allowed.body, "");
  EXPECT_EQ(allowed.header("access-control-allow-methods"), "GET, PUT");
  EXPECT_EQ(preflight("DELETE").status, 403u);
  const http::Headers from_page{{"Origin", "http://page"}};
  for (const char* target : {"/bucket/key", "/bucket/missing", "/bucket?list-type=2"}) {
    const Answer answer = send("GET", target, from_page);
    EXPECT_EQ(answer.header("access-control-allow-origin"), "http://page") << target;
    EXPECT_NE(answer.header("vary"), "") << target;
  }
  http::RequestHead unsigned_head;
  unsigned_head.target = "/bucket/key";
  unsigned_head.headers = {{"Host", "127.0.0.1"}, {"Origin", "http://page"}};
  const Answer refused = send_as_it_is(std::move(unsigned_head), "");
  EXPECT_EQ(refused.status, 403u);
  EXPECT_EQ(refused.header("access-control-allow-origin"), "http://page");
  const Answer other = send("GET", "/bucket/key", {{"Origin", "http://other"}});
  EXPECT_EQ(other.body, "body");
  EXPECT_EQ(other.header("access-control-allow-origin") + other.header("vary"), "");
  ASSERT_EQ(send("DELETE", "/bucket?cors").status, 204u);
  EXPECT_EQ(preflight("GET").status, 403u);
}

}  // namespace
}  // namespace predastore::s3
