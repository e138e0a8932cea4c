#include "s3/auth/sigv2.h"
#include "s3/testing/gateway_fixture.h"
#include "s3wire/sigv4.h"

namespace predastore::s3 {
namespace {

using testing::Answer;
using testing::GatewayTest;
using Fields = std::vector<std::pair<std::string, std::string>>;

class PostObjectTest : public GatewayTest {
 protected:
  void SetUp() override {
    GatewayTest::SetUp();
    make_bucket();
  }
  // A policy that allows these fields and nothing else.
  static std::string policy_for(const Fields& fields, const std::string& more = "") {
    std::string text =
        "{\"expiration\": \"2099-01-01T00:00:00Z\", \"conditions\": [{\"bucket\": \"bucket\"}";
    for (const auto& [name, value] : fields) text += ",[\"starts-with\", \"$" + name + "\", \"\"]";
    text += more + "]}";
    return to_base64(as_bytes(text));
  }
  Fields signed_form(Fields fields, const std::string& more = "") {
    const std::string date = testing::amz_date(host_.loop.clock().wall_now());
    fields.emplace_back("x-amz-algorithm", "AWS4-HMAC-SHA256");
    fields.emplace_back("x-amz-credential", key_.id + "/" + testing::scope_of(key_, date));
    fields.emplace_back("x-amz-date", date);
    const std::string policy = policy_for(fields, more);
    SigV4Claim claim;
    claim.date = date.substr(0, 8);
    claim.region = key_.region;
    claim.service = "s3";
    claim.terminator = "aws4_request";
    fields.emplace_back("x-amz-signature", signature_of(signing_key(key_.secret, claim), policy));
    fields.emplace_back("Policy", policy);
    return fields;
  }
  Answer post(const Fields& fields, const std::string& file,
              const std::string& target = "/bucket") {
    http::RequestHead head;
    head.method = "POST";
    head.target = target;
    head.headers = {{"Host", "127.0.0.1"}, {"Content-Type", "multipart/form-data; boundary=----b"}};
    std::string body;
    for (const auto& [name, value] : fields) {
      body += "------b\r\nContent-Disposition: form-data; name=\"" + name + "\"\r\n\r\n" + value +
              "\r\n";
    }
    body +=
        "------b\r\nContent-Disposition: form-data; name=\"file\"; filename=\"dir/photo.png\"\r\n"
        "Content-Type: image/png\r\n\r\n" +
        file + "\r\n------b--\r\n";
    return send_as_it_is(std::move(head), std::move(body));
  }
  std::string refused(const Fields& fields, const std::string& file = "x") {
    const Answer answer = post(fields, file);
    EXPECT_EQ(send("GET", "/bucket?list-type=2").at("KeyCount"), "0");
    return answer.code();
  }
};

TEST_F(PostObjectTest, stores_the_file_with_what_the_fields_say) {
  const std::string file(300'000, 'f');
  const Answer stored =
      post(signed_form({{"key", "user/${filename}"},
                        {"Content-Type", "image/png"},
                        {"x-amz-meta-a", "b"},
                        {"tagging",
                         "<Tagging><TagSet><Tag><Key>t</Key><Value>1</Value></Tag>"
                         "</TagSet></Tagging>"},
                        {"success_action_status", "201"}}),
           file);
  EXPECT_EQ(stored.status, 201u) << stored.body;
  EXPECT_EQ(stored.at("Key"), "user/photo.png");
  EXPECT_EQ(stored.at("Location"), "http://127.0.0.1/bucket/user/photo.png");
  const Answer found = send("GET", "/bucket/user/photo.png");
  EXPECT_EQ(found.body, file);
  EXPECT_EQ(found.header("content-type"), "image/png");
  EXPECT_EQ(found.header("x-amz-meta-a"), "b");
  EXPECT_EQ(found.header("x-amz-tagging-count"), "1");
}

TEST_F(PostObjectTest, answers_as_the_page_wants_it) {
  EXPECT_EQ(post(signed_form({{"key", "k"}}), "x").status, 204u);
  EXPECT_EQ(post(signed_form({{"key", "k"}, {"success_action_status", "200"}}), "x").status, 200u);
  const Answer redirected = post(
      signed_form({{"key", "a b"}, {"success_action_redirect", "https://page/done?x=1"}}), "x");
  EXPECT_EQ(redirected.status, 303u);
  EXPECT_TRUE(redirected.header("location")
                  .starts_with("https://page/done?x=1&bucket=bucket&key=a%20b&etag=%22"));
  EXPECT_EQ(post(signed_form({{"key", "k"}, {"redirect", "/relative"}}), "x").status, 204u);
}

TEST_F(PostObjectTest, takes_version_2) {
  Fields fields{{"key", "k"}};
  const std::string policy = policy_for(fields);
  fields.emplace_back("AWSAccessKeyId", key_.id);
  fields.emplace_back("policy", policy);
  fields.emplace_back("signature", v2_signature(key_.secret, policy));
  EXPECT_EQ(post(fields, "x").status, 204u);
  EXPECT_EQ(send("DELETE", "/bucket/k").status, 204u);
  fields.back().second[3] ^= 1;
  EXPECT_EQ(refused(fields), "SignatureDoesNotMatch");
}

TEST_F(PostObjectTest, refuses_what_the_policy_does_not_allow) {
  const std::string range = ",[\"content-length-range\", 2, 1000]";
  EXPECT_EQ(refused(signed_form({{"key", "k"}}, range), "x"), "EntityTooSmall");
  EXPECT_EQ(refused(signed_form({{"key", "k"}}, range), std::string(1001, 'x')), "EntityTooLarge");
  EXPECT_EQ(refused(signed_form({{"key", "k"}}, ",{\"key\": \"other\"}")), "AccessDenied");
  Fields more = signed_form({{"key", "k"}});
  more.emplace_back("x-amz-meta-a", "not signed");
  EXPECT_EQ(refused(more), "AccessDenied");
  EXPECT_EQ(refused(signed_form({})), "UserKeyMustBeSpecified");
  EXPECT_EQ(refused(signed_form({{"key", "k"}, {"Content-MD5", "1B2M2Y8AsgTpgAmY7PhCfg=="}})),
            "BadDigest");
}

TEST_F(PostObjectTest, refuses_forms_that_are_not_signed) {
  EXPECT_EQ(refused({{"key", "k"}}), "AccessDenied");
  for (const char* name : {"x-amz-signature", "Policy", "x-amz-credential", "x-amz-date"}) {
    Fields fields = signed_form({{"key", "k"}});
    std::erase_if(fields, [&](const auto& field) { return field.first == name; });
    EXPECT_EQ(refused(fields), "InvalidArgument") << name;
  }
  Fields changed = signed_form({{"key", "k"}});
  changed.back().second = policy_for({{"key", "k"}, {"acl", ""}});
  EXPECT_EQ(refused(changed), "SignatureDoesNotMatch");
  key_.id = "AKIDUNKNOWNUNKNOWNUN";
  const Fields unknown = signed_form({{"key", "k"}});
  key_.id = "AKIDTESTTESTTESTTEST";
  EXPECT_EQ(refused(unknown), "InvalidAccessKeyId");
  EXPECT_EQ(code("POST", "/bucket", {}, "x"), "412 PreconditionFailed");
  EXPECT_EQ(post(signed_form({{"key", "k"}}), "x", "/bucket/key").code(), "MethodNotAllowed");
}

TEST_F(PostObjectTest, rejects_every_repeated_field_except_metadata) {
  const Fields form = signed_form({{"key", "k"}, {"Content-Type", "a/b"}, {"acl", "private"}});
  for (const auto& [name, value] : form) {
    Fields repeated = form;
    repeated.emplace_back(http::to_lower(name), value);
    EXPECT_EQ(refused(repeated), "InvalidArgument") << name;
  }
  EXPECT_EQ(refused(signed_form({{"key", "k"}, {"acl", "private"}, {"x-amz-acl", "other"}})),
            "InvalidArgument");
  const Fields joined = signed_form({{"key", "k"}, {"x-amz-meta-a", "1"}, {"X-Amz-Meta-A", "2"}},
                                    R"(,{"x-amz-meta-a": "1,2"})");
  EXPECT_EQ(post(joined, "x").status, 204u);
  EXPECT_EQ(send("GET", "/bucket/k").header("x-amz-meta-a"), "1,2");
}

TEST_F(PostObjectTest, whatever_metadata_is_accepted_can_be_read) {
  for (int byte = 0; byte < 130; ++byte) {
    const std::string name = std::string("x-amz-meta-a") + static_cast<char>(byte);
    const unsigned status =
        post(signed_form({{"key", "k"}, {name, "=?UTF-8?Q?=0A=7F?="}}), "x").status;
    if (byte != 'a' && (status == 400 || status == 403)) continue;
    EXPECT_NE(send("GET", "/bucket/k").header(name), "") << byte;
  }
}

TEST_F(PostObjectTest, a_redirect_keeps_its_fragment_last) {
  const std::string location =
      post(signed_form({{"key", "k"}, {"redirect", "https://page/#a?b"}}), "x").header("location");
  EXPECT_TRUE(location.starts_with("https://page/?bucket=bucket&key=k&etag=")) << location;
  EXPECT_TRUE(location.ends_with("%22#a?b")) << location;
}

}  // namespace
}  // namespace predastore::s3
