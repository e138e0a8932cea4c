#include "s3/auth/sigv2.h"

#include "s3/auth/testing/test_support.h"

// Requests as botocore signs them in Version 2, and what is to be refused.
namespace predastore::s3::auth_testing {
namespace {

constexpr const char* kDate = "Fri, 24 May 2013 00:00:00 GMT";
const std::string kHostPort = "localhost:9000";

class SigV2 : public AuthTest {
 protected:
  SigV2() { options.domains = {"localhost"}; }
  static http::RequestHead signed_get(const std::string& signature) {
    return request("GET", "/bucket/photos/puppy.jpg",
                   {{"Host", kHostPort},
                    {"Date", kDate},
                    {"Authorization", "AWS " + kAccessKey + ":" + signature}});
  }
  static http::RequestHead link(const std::string& signature, const std::string& more = "") {
    return request("GET",
                   "/bucket/report.pdf?" + more + "AWSAccessKeyId=" + kAccessKey +
                       "&Signature=" + signature + "&Expires=1369354200",
                   {{"Host", kHostPort}});
  }
  static http::RequestHead signed_put() {
    return request("PUT", "/bucket/a%20key//x?uploadId=abc&partNumber=1&x-id=UploadPart",
                   {{"Host", kHostPort},
                    {"Date", kDate},
                    {"Content-Type", "text/plain"},
                    {"Content-MD5", "4gJE4saaMU4BqNR0kLY+lw=="},
                    {"X-Amz-Meta-B", " two  words "},
                    {"x-amz-meta-a", "1"},
                    {"Authorization", "AWS " + kAccessKey + "://tRIY9nhN2hAzFBY/OpS6Mmon4="}});
  }
};

const std::string kGetSignature = "bSxF1cSkfB+EYxo9jNZoHdiaen4=";
const std::string kLinkSignature = "ZtCQovr%2F8HIFrlDVO5h9zQo%2F34k%3D";

TEST_F(SigV2, what_botocore_signs_is_good) {
  EXPECT_EQ(judge(signed_get(kGetSignature)).code(), "");
  EXPECT_EQ(judge(link(kLinkSignature)).code(), "");
  EXPECT_EQ(judge(link("7rs2KpcH6LTpU6ixBi4kUQ71ZIs%3D",
                       "response-content-disposition=attachment%3B%20filename%3D%22a%2Bb.pdf%22&"))
                .code(),
            "");
  auto of_host =
      request("GET", "/key?acl&prefix=x",
              {{"Host", "bucket." + kHostPort},
               {"Date", kDate},
               {"Authorization", "AWS " + kAccessKey + ":5BGh273r7HutbTq3ht05AaoRswY="}});
  EXPECT_EQ(judge(of_host).code(), "");
  of_host.headers.set("Host", "another." + kHostPort);
  EXPECT_EQ(judge(of_host).code(), "SignatureDoesNotMatch");
}

TEST_F(SigV2, a_bucket_may_be_signed_with_a_slash_behind_it) {
  const auto sent = [](const std::string& target, const std::string& signature,
                       const std::string& host = kHostPort) {
    return request("GET", target,
                   {{"Host", host},
                    {"Date", kDate},
                    {"Authorization", "AWS " + kAccessKey + ":" + signature}});
  };
  const std::string signature = "R7CYrorpG0j9EGZmEqFcUpWkwpo=";  // of "/bucket/"
  EXPECT_EQ(judge(sent("/bucket", signature)).code(), "");
  EXPECT_EQ(judge(sent("/bucket?list-type=2", signature)).code(), "");
  EXPECT_EQ(judge(sent("/bucket?cors", "jqQEoWtU1yn5gr+nGVEFsfRRc3I=")).code(), "");
  EXPECT_EQ(judge(sent("/bucket?cors", signature)).code(), "SignatureDoesNotMatch");
  // "key" and "key/" are two objects.
  const std::string of_key = "SAuczWq3Ve9tE1uESuLDzgynCPo=";  // of "/bucket/key/"
  EXPECT_EQ(judge(sent("/bucket/key", of_key)).code(), "SignatureDoesNotMatch");
  EXPECT_EQ(judge(sent("/key", of_key, "bucket." + kHostPort)).code(), "SignatureDoesNotMatch");
}

TEST_F(SigV2, the_headers_of_a_link_are_in_its_query) {
  const auto put = [](const std::string& author) {
    return request("PUT",
                   "/bucket/new?AWSAccessKeyId=" + kAccessKey +
                       "&Signature=8Vp9FDGnOGMQugti0zCR%2FQlvwv0%3D&content-type=text%2Fplain"
                       "&x-amz-meta-author=" +
                       author + "&Expires=1369354200",
                   {{"Host", kHostPort}});
  };
  EXPECT_EQ(judge(put("me%20%26%20you"), "body").code(), "");
  EXPECT_EQ(judge(put("me"), "body").code(), "SignatureDoesNotMatch");
  auto sent_as_well = put("me%20%26%20you");
  sent_as_well.headers.add("x-amz-meta-author", "another");
  EXPECT_EQ(judge(sent_as_well, "body").code(), "SignatureDoesNotMatch");
}

TEST_F(SigV2, every_change_of_what_is_signed_is_refused) {
  const auto good = signed_put();
  const std::string body = "part";
  EXPECT_EQ(judge(good, body).failed->kind, AuthErrorKind::BadDigest);  // that of another body
  const auto expect_refused = [&](const http::RequestHead& head, const std::string& what) {
    EXPECT_EQ(judge(head, body).code(), "SignatureDoesNotMatch") << what;
  };
  auto head = good;
  head.method = "POST";
  expect_refused(head, "method");
  for (const char* target : {"/bucket/a%20key//y?uploadId=abc&partNumber=1",
                             "/bucket/a%20key//x?uploadId=abd&partNumber=1",
                             "/bucket/a%20key//x?uploadId=abc", "/bucket/a%20key/x?uploadId=abc"}) {
    head = good;
    head.target = target;
    expect_refused(head, target);
  }
  for (const char* name : {"Content-Type", "Content-MD5", "X-Amz-Meta-B", "x-amz-meta-a"}) {
    head = good;
    head.headers.remove(name);
    expect_refused(head, std::string("without ") + name);
  }
  head = good;
  head.headers.add("x-amz-acl", "public-read");
  expect_refused(head, "a header more");
  for (std::size_t i = 0; i < kGetSignature.size(); ++i) {
    std::string changed = kGetSignature;
    changed[i] = changed[i] == 'a' ? 'b' : 'a';
    EXPECT_EQ(judge(signed_get(changed)).code(), "SignatureDoesNotMatch") << changed;
  }
}

TEST_F(SigV2, what_is_missing_late_or_unknown_is_refused_as_aws_does) {
  EXPECT_EQ(judge(request("GET", "/b/k?Signature=x&Expires=1369354200", {})).code(),
            "AccessDenied");
  EXPECT_EQ(judge(request("GET", "/b/k?AWSAccessKeyId=x&Expires=1", {})).code(), "AccessDenied");
  EXPECT_EQ(judge(link(kLinkSignature, "Expires=1&")).code(), "InvalidArgument");
  auto undated = signed_get(kGetSignature);
  undated.headers.remove("date");
  EXPECT_EQ(judge(undated).code(), "AccessDenied");
  EXPECT_EQ(judge(request("GET", "/b", {{"Date", kDate}, {"Authorization", "AWS key"}})).code(),
            "InvalidArgument");
  auto unknown = signed_get(kGetSignature);
  unknown.headers.set("Authorization", "AWS AKIAIOSFODNN7EXAMPLF:" + kGetSignature);
  EXPECT_EQ(judge(unknown).code(), "InvalidAccessKeyId");
  auto token = signed_get(kGetSignature);
  token.headers.add("x-amz-security-token", "t");
  EXPECT_EQ(judge(token).code(), "InvalidToken");
  clock.wall = kNowTime + 600s + 1ms;  // behind the link's end
  EXPECT_EQ(judge(link(kLinkSignature)).refused->message, "Request has expired");
  clock.wall = kNowTime + 15min + 1ms;
  EXPECT_EQ(judge(signed_get(kGetSignature)).code(), "RequestTimeTooSkewed");
  clock.wall = kNowTime;
  options.takes_version_2 = false;
  EXPECT_EQ(judge(signed_get(kGetSignature)).code(), "InvalidRequest");
  EXPECT_EQ(judge(link(kLinkSignature)).code(), "InvalidRequest");
}

TEST_F(SigV2, only_a_header_signature_may_omit_a_newer_sub_resource) {
  auto head = signed_get(kGetSignature);
  for (const std::string name : {"attributes", "retention", "legal-hold"}) {
    head.target = "/bucket/photos/puppy.jpg?" + name;
    EXPECT_EQ(judge(head).code(), "") << name;
    EXPECT_EQ(judge(link(kLinkSignature, name + "&")).code(), "SignatureDoesNotMatch") << name;
  }
  for (const std::string name : {"acl", "tagging", "uploadId=1", "response-expires=1"}) {
    head.target = "/bucket/photos/puppy.jpg?" + name;
    EXPECT_EQ(judge(head).code(), "SignatureDoesNotMatch") << name;
  }
  head = signed_get(v2_signature(kSecret, std::string{"GET\n\n\n"} + kDate + "\n/bucket/"));
  head.target = "/bucket?ownershipControls";
  EXPECT_EQ(judge(head).code(), "");
}

TEST_F(SigV2, the_signature_of_a_url_is_not_valid_in_a_header) {
  auto head = signed_get("ZtCQovr/8HIFrlDVO5h9zQo/34k=");
  head.target = "/bucket/report.pdf?attributes";
  head.headers.set("Date", "1369354200");
  EXPECT_EQ(judge(head).code(), "AccessDenied");
  head.headers.add("x-amz-date", kDate);
  EXPECT_EQ(judge(head).code(), "SignatureDoesNotMatch");
}

TEST_F(SigV2, a_plus_in_the_query_is_a_space) {
  const auto head = link("7rs2KpcH6LTpU6ixBi4kUQ71ZIs%3D",
                         "response-content-disposition=attachment%3B+filename%3D%22a%2Bb.pdf%22&");
  EXPECT_EQ(judge(head).code(), "");
}

TEST_F(SigV2, the_date_may_have_any_time_zone) {
  const auto code_at = [&](const std::string& date) {
    auto head =
        signed_get(v2_signature(kSecret, "GET\n\n\n" + date + "\n/bucket/photos/puppy.jpg"));
    head.headers.set("Date", date);
    return judge(head).code();
  };
  EXPECT_EQ(code_at("Fri, 24 May 2013 00:00:00 UTC"), "");
  EXPECT_EQ(code_at("Fri, 24 May 2013 05:30:00 +0530"), "");
  EXPECT_EQ(code_at("Thu, 23 May 2013 16:00:00 -0800"), "");
  EXPECT_EQ(code_at("Fri, 24 May 2013 00:00:00 +0100"), "RequestTimeTooSkewed");
  EXPECT_EQ(code_at("Fri, 24 May 2013 00:00:00 +01"), "AccessDenied");
}

}  // namespace
}  // namespace predastore::s3::auth_testing
