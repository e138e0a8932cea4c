#include "s3wire/settings/settings.h"

#include <gtest/gtest.h>

#include "s3wire/settings/cors.h"

namespace predastore::s3 {
namespace {

std::string outcome(std::string_view kind, const std::string& document,
                    std::string_view bucket = "bucket") {
  const auto checked = setting_named(kind).check(document, bucket);
  return checked ? "good" : std::string(checked.error().name());
}
std::string website(const std::string& content) {
  return outcome("website", "<WebsiteConfiguration>" + content + "</WebsiteConfiguration>");
}
std::string routed(const std::string& rule) {
  return website("<IndexDocument><Suffix>i</Suffix></IndexDocument><RoutingRules><RoutingRule>" +
                 rule + "</RoutingRule></RoutingRules>");
}
std::string cors_document(const std::string& rules) {
  return "<CORSConfiguration xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\">" + rules +
         "</CORSConfiguration>";
}
std::string cors_rule(const std::string& origin, const std::string& method,
                      const std::string& more = "") {
  return "<CORSRule><AllowedOrigin>" + origin + "</AllowedOrigin><AllowedMethod>" + method +
         "</AllowedMethod>" + more + "</CORSRule>";
}

TEST(Settings, what_is_stored_is_checked_again_as_the_same) {
  const std::vector<std::pair<std::string, std::string>> documents{
      {"cors", cors_document(cors_rule("http://a&amp;b", "GET", "<ID> x </ID>"))},
      {"tagging", "<Tagging><TagSet><Tag><Key>a</Key><Value/></Tag></TagSet></Tagging>"},
      {"ownershipControls",
       "<OwnershipControls><Rule><ObjectOwnership>ObjectWriter</ObjectOwnership></Rule>"
       "</OwnershipControls>"},
      {"requestPayment",
       "<RequestPaymentConfiguration><Payer>Requester</Payer></RequestPaymentConfiguration>"},
      {"accelerate", "<AccelerateConfiguration><Status>Enabled</Status></AccelerateConfiguration>"},
      {"logging",
       "<BucketLoggingStatus><LoggingEnabled><TargetBucket>b</TargetBucket><TargetPrefix/>"
       "</LoggingEnabled></BucketLoggingStatus>"},
      {"website",
       "<WebsiteConfiguration><RedirectAllRequestsTo><HostName>h</HostName>"
       "</RedirectAllRequestsTo></WebsiteConfiguration>"},
  };
  for (const auto& [name, document] : documents) {
    const auto stored = setting_named(name).check("\n" + document, "bucket");
    ASSERT_TRUE(stored) << name;
    EXPECT_EQ(*setting_named(name).check(*stored, "bucket"), *stored);
    EXPECT_EQ(outcome(name, document + "<more/>"), "MalformedXML");
    EXPECT_EQ(outcome(name, ""), "MalformedXML");
  }
  EXPECT_EQ(*setting_named("tagging").check("<Tagging><TagSet/></Tagging>", "b"), "");
}

TEST(Settings, logs_are_refused_as_aws_refuses_them) {
  const auto logging = [](const std::string& more, const std::string& bucket = "b") {
    return outcome("logging", "<BucketLoggingStatus><LoggingEnabled><TargetBucket>" + bucket +
                                  "</TargetBucket>" + more +
                                  "</LoggingEnabled></BucketLoggingStatus>");
  };
  const std::string prefix = "<TargetPrefix>p</TargetPrefix>";
  const auto named_by = [&](const std::string& format) {
    return logging(prefix + "<TargetObjectKeyFormat>" + format + "</TargetObjectKeyFormat>");
  };
  EXPECT_EQ(*setting_named("logging").check("<BucketLoggingStatus/>", "b"), "");
  EXPECT_EQ(logging(prefix), "good");
  EXPECT_EQ(logging(""), "MalformedXML");
  EXPECT_EQ(logging(prefix, ""), "MalformedXML");
  EXPECT_EQ(logging(prefix + "<TargetGrants><Grant><Grantee><ID>1</ID></Grantee><Permission>READ"
                             "</Permission></Grant></TargetGrants>"),
            "AccessControlListNotSupported");
  EXPECT_EQ(named_by("<SimplePrefix/>"), "good");
  EXPECT_EQ(named_by("<PartitionedPrefix/>"), "good");
  EXPECT_EQ(named_by("<PartitionedPrefix><PartitionDateSource>x</PartitionDateSource>"
                     "</PartitionedPrefix>"),
            "MalformedXML");
  EXPECT_EQ(named_by("<SimplePrefix/><PartitionedPrefix/>"), "MalformedXML");
}

TEST(Settings, a_website_is_refused_as_aws_refuses_it) {
  EXPECT_EQ(website("<IndexDocument><Suffix>index.html</Suffix></IndexDocument>"), "good");
  EXPECT_EQ(website(""), "InvalidArgument");
  EXPECT_EQ(website("<IndexDocument/>"), "InvalidArgument");
  EXPECT_EQ(website("<IndexDocument><Suffix>a/b</Suffix></IndexDocument>"), "InvalidArgument");
  EXPECT_EQ(website("<RedirectAllRequestsTo><HostName>h</HostName></RedirectAllRequestsTo>"
                    "<IndexDocument><Suffix>i</Suffix></IndexDocument>"),
            "InvalidArgument");
  EXPECT_EQ(website("<RedirectAllRequestsTo><HostName>h</HostName><Protocol>ftp</Protocol>"
                    "</RedirectAllRequestsTo>"),
            "InvalidRequest");
  EXPECT_EQ(website("<IndexDocument><Suffix>i</Suffix></IndexDocument><RoutingRules/>"),
            "MalformedXML");
}

TEST(Settings, the_routing_rules_of_a_website_are_checked) {
  EXPECT_EQ(routed("<Condition><KeyPrefixEquals>a/</KeyPrefixEquals></Condition>"
                   "<Redirect><ReplaceKeyPrefixWith/></Redirect>"),
            "good");
  EXPECT_EQ(routed("<Redirect/>"), "MalformedXML");
  EXPECT_EQ(routed("<Condition/><Redirect><HostName>h</HostName></Redirect>"), "InvalidRequest");
  EXPECT_EQ(routed("<Redirect><ReplaceKeyWith>a</ReplaceKeyWith><ReplaceKeyPrefixWith>b"
                   "</ReplaceKeyPrefixWith></Redirect>"),
            "InvalidRequest");
  for (const char* code : {"300", "306", "309", "x"}) {
    EXPECT_EQ(routed("<Redirect><HttpRedirectCode>" + std::string(code) +
                     "</HttpRedirectCode></Redirect>"),
              "InvalidRequest");
  }
  EXPECT_EQ(routed("<Condition><HttpErrorCodeReturnedEquals>418</HttpErrorCodeReturnedEquals>"
                   "</Condition><Redirect><HostName>h</HostName></Redirect>"),
            "InvalidRequest");
}

TEST(Settings, small_documents_have_their_values_only) {
  EXPECT_EQ(outcome("requestPayment",
                    "<RequestPaymentConfiguration><Payer>Me</Payer></RequestPaymentConfiguration>"),
            "MalformedXML");
  const std::string enabled =
      "<AccelerateConfiguration><Status>Enabled</Status></AccelerateConfiguration>";
  EXPECT_EQ(outcome("accelerate", enabled, "with.dot"), "InvalidRequest");
  EXPECT_EQ(outcome("accelerate", "<AccelerateConfiguration/>"), "MalformedXML");
  EXPECT_EQ(outcome("ownershipControls", "<OwnershipControls/>"), "MalformedXML");
  std::string tags;
  for (int i = 0; i < 51; ++i)
    tags += "<Tag><Key>k" + std::to_string(i) + "</Key><Value>v</Value></Tag>";
  EXPECT_EQ(outcome("tagging", "<Tagging><TagSet>" + tags + "</TagSet></Tagging>"), "BadRequest");
}

TEST(Cors, refuses_rules_that_aws_refuses) {
  const auto checked = [](const std::string& rules) {
    return outcome("cors", cors_document(rules));
  };
  EXPECT_EQ(checked(cors_rule("", "GET")), "good");
  EXPECT_EQ(checked(""), "MalformedXML");
  EXPECT_EQ(checked("<CORSRule><AllowedOrigin>*</AllowedOrigin></CORSRule>"), "MalformedXML");
  EXPECT_EQ(checked(cors_rule("*", "get")), "InvalidRequest");
  EXPECT_EQ(checked(cors_rule("*", "OPTIONS")), "InvalidRequest");
  EXPECT_EQ(checked(cors_rule("http://*.*", "GET")), "InvalidRequest");
  EXPECT_EQ(checked(cors_rule("*", "GET", "<AllowedHeader>x-*-*</AllowedHeader>")),
            "InvalidRequest");
  EXPECT_EQ(checked(cors_rule("*", "GET", "<AllowedHeader>a b</AllowedHeader>")), "InvalidRequest");
  EXPECT_EQ(checked(cors_rule("*", "GET", "<ExposeHeader>*</ExposeHeader>")), "InvalidRequest");
  EXPECT_EQ(checked(cors_rule("*", "GET", "<MaxAgeSeconds>x</MaxAgeSeconds>")), "MalformedXML");
  std::string many;
  for (int i = 0; i < 101; ++i) many += cors_rule("*", "GET");
  EXPECT_EQ(checked(many), "MalformedXML");
}

class CorsRulesTest : public ::testing::Test {
 protected:
  http::Headers preflight(std::string_view origin, std::string_view method,
                          std::string_view wanted = "") const {
    http::Headers request{{"Origin", std::string(origin)},
                          {"Access-Control-Request-Method", std::string(method)}};
    if (!wanted.empty()) request.add("Access-Control-Request-Headers", std::string(wanted));
    const auto answer = preflight_headers(&rules_, request, Level::object);
    return answer ? *answer : http::Headers{};
  }

  const CorsRules rules_ = read_cors(
      cors_document(cors_rule("https://*.example.com", "PUT",
                              "<AllowedHeader>X-Amz-*</AllowedHeader><AllowedHeader>content-type"
                              "</AllowedHeader><ExposeHeader>ETag</ExposeHeader>"
                              "<ExposeHeader>x-amz-version-id</ExposeHeader>"
                              "<MaxAgeSeconds>3000</MaxAgeSeconds>") +
                    cors_rule("*", "GET")));
};

TEST_F(CorsRulesTest, the_first_rule_that_allows_everything_decides) {
  const http::Headers answer =
      preflight("https://www.example.com", "PUT", "x-amz-date, Content-Type");
  EXPECT_EQ(answer.get("access-control-allow-origin"), "https://www.example.com");
  EXPECT_EQ(answer.get("access-control-allow-credentials"), "true");
  EXPECT_EQ(answer.get("access-control-allow-methods"), "PUT");
  EXPECT_EQ(answer.get("access-control-allow-headers"), "x-amz-date, content-type");
  EXPECT_EQ(answer.get("access-control-expose-headers"), "ETag, x-amz-version-id");
  EXPECT_EQ(answer.get("access-control-max-age"), "3000");
  EXPECT_EQ(answer.get("vary"),
            "Origin, Access-Control-Request-Headers, Access-Control-Request-Method");
  EXPECT_EQ(preflight("https://www.example.com", "PUT", "x-other").size(), 0u);
  EXPECT_EQ(preflight("http://www.example.com", "PUT").size(), 0u);
  EXPECT_EQ(preflight("https://www.example.com.evil", "PUT").size(), 0u);
  EXPECT_EQ(preflight("https://.example.com", "PUT").size(), 6u);  // '*' may stand for nothing
}

TEST_F(CorsRulesTest, everybody_gets_a_star_and_no_credentials) {
  const http::Headers answer = cors_headers(rules_, "http://anywhere", "GET");
  EXPECT_EQ(answer.get("access-control-allow-origin"), "*");
  EXPECT_EQ(answer.find("access-control-allow-credentials"), nullptr);
  EXPECT_EQ(answer.find("access-control-allow-headers"), nullptr);
  EXPECT_EQ(cors_headers(rules_, "http://anywhere", "DELETE").size(), 0u);
}

TEST_F(CorsRulesTest, a_preflight_that_says_too_little_is_refused) {
  const auto code = [&](const CorsRules* rules, const http::Headers& request) {
    return std::string(preflight_headers(rules, request, Level::bucket).error().name());
  };
  EXPECT_EQ(code(&rules_, {}), "BadRequest");
  EXPECT_EQ(code(&rules_, {{"Origin", "http://a"}}), "AccessForbidden");
  EXPECT_EQ(code(nullptr, {{"Origin", "http://a"}, {"Access-Control-Request-Method", "GET"}}),
            "AccessForbidden");
}

}  // namespace
}  // namespace predastore::s3
