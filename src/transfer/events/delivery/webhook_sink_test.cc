#include "events/delivery/webhook_sink.h"

#include <gtest/gtest.h>

#include "env/testing/fakes.h"
#include "events/delivery/testing/fake_webhook.h"

namespace predastore::notify {
namespace {

// No socket is opened: all requests go to the fake network.
class WebhookSinkTest : public ::testing::Test, public outbound::Network {
 protected:
  std::unique_ptr<outbound::Client> make_client(Environment env,
                                                outbound::Options options) override {
    options_ = options;
    return network_.make_client(env, std::move(options));
  }
  Result<Receipt> send(events::Target target = {}) {
    if (target.url.empty()) target.url = "http://hook.test/secret?secret";
    Environment env = world_.env(files_);
    env.external_network = this;
    PREDA_TRY(const auto sink, make_webhook_sink(env, target));
    return world_.run(sink->send({"id", "b/k", "{}"}));
  }
  std::string header_for(const events::Target& target, std::string_view name) {
    EXPECT_TRUE(send(target));
    const std::string* value = hook_.requests.back().headers.find(name);
    return value != nullptr ? *value : "absent";
  }

  fakes::TestWorld world_;
  fakes::TestDisk disk_;
  fakes::TestFiles files_{disk_};
  outbound::FakeNetwork network_;
  outbound::Options options_;
  FakeWebhook hook_{network_, world_.loop.get_executor(), world_.clock, "hook.test"};
};

TEST_F(WebhookSinkTest, the_signature_covers_id_timestamp_and_body) {
  // printf 'id.0.{}' | openssl dgst -sha256 -hmac keys -binary | base64
  for (const char* secret : {"keys", "whsec_a2V5cw==", "whsec_a2V5cw"})
    EXPECT_EQ(header_for({.signing_secret = secret}, "webhook-signature"),
              "v1,q1dfj6pe6lOYfJfT/o4SAVP66TA0zydLCINnd+lcY8o=");
  EXPECT_EQ(header_for({}, "webhook-signature"), "absent");
}

TEST_F(WebhookSinkTest, credentials_become_the_authorization_header) {
  EXPECT_EQ(header_for({.token = "t"}, "authorization"), "Bearer t");
  EXPECT_EQ(header_for({.token = "Splunk t"}, "authorization"), "Splunk t");
  EXPECT_EQ(header_for({.user = "u", .password = "p"}, "authorization"), "Basic dTpw");
  EXPECT_EQ(header_for({}, "authorization"), "absent");
}

TEST_F(WebhookSinkTest, only_413_and_listed_statuses_reject_an_event) {
  for (const unsigned status : {204U, 413U, 422U}) {
    hook_.respond_with(status);
    EXPECT_EQ(send({.skip_statuses = {422}}).value().rejection.empty(), status == 204);
  }
  for (const unsigned status : {0U, 307U, 400U, 401U, 404U, 422U, 429U, 500U}) {
    hook_.respond_with(status);
    const auto sent = send();
    ASSERT_FALSE(sent) << status;
    EXPECT_EQ(sent.error().detail.find("/secret"), std::string::npos);
  }
}

TEST_F(WebhookSinkTest, a_redirect_is_followed_only_within_the_server) {
  hook_.status_for = [this](const std::string&) { return hook_.requests.empty() ? 308U : 200U; };
  const auto follows = [this](const char* location) {
    hook_.requests.clear();
    hook_.response_headers.set("location", location);
    return send().has_value();
  };
  for (const char* location : {"/new/", "http://hook.test:80/new/"}) {
    EXPECT_TRUE(follows(location));
    EXPECT_EQ(hook_.requests.back().target, "/new/");
    EXPECT_EQ(hook_.requests.back().body, "{}");
  }
  for (const char* location :
       {"", "//other.test/", "http://other.test/", "http://hook.test:81/", "https://hook.test/"})
    EXPECT_FALSE(follows(location)) << location;
  hook_.respond_with(307);
  EXPECT_FALSE(follows("/loop"));
  EXPECT_EQ(hook_.requests.size(), 3U);
}

TEST_F(WebhookSinkTest, retry_after_is_a_bounded_delay_or_date) {
  hook_.respond_with(503);
  hook_.response_headers.set("date", "Sat, 31 Jan 2026 12:00:00 GMT");
  for (const auto& [value, end] : {std::pair{"7", " 7 s"},
                                   {"99999999999", " 600 s"},
                                   {"Sat, 31 Jan 2026 12:01:00 GMT", " 60 s"},
                                   {"-1", "503"},
                                   {"soon", "503"}}) {
    hook_.response_headers.set("retry-after", value);
    EXPECT_TRUE(send().error().detail.ends_with(end)) << value;
  }
}

TEST_F(WebhookSinkTest, invalid_targets_are_rejected) {
  const std::vector<events::Target> targets{
      {.url = "ftp://hook.test/"},    {.url = "http://hook.test/a b"},
      {.url = "http://169.254.7.7/"}, {.url = "http://0xa9fe0707/"},
      {.url = "http://[fe80::7]/"},   {.token = "a\r\nb: c"},
      {.user = "u", .token = "t"},    {.signing_secret = "whsec_"},
      {.client_key_pem = "key"}};
  for (const events::Target& target : targets)
    EXPECT_EQ(send(target).error().code, ErrorCode::InvalidArgument) << target.url;
  EXPECT_TRUE(hook_.requests.empty());
}

TEST_F(WebhookSinkTest, podmans_host_name_allows_only_podmans_host_address) {
  FakeWebhook host{network_, world_.loop.get_executor(), world_.clock, "host.containers.internal"};
  ASSERT_TRUE(send({.url = "http://host.containers.internal/"}));
  EXPECT_TRUE(options_.allows_address("169.254.1.2"));
  for (const char* address :
       {"169.254.169.254", "169.254.170.2", "fd00:ec2::254", "100.100.100.200"})
    EXPECT_FALSE(options_.allows_address(address)) << address;
}

TEST_F(WebhookSinkTest, a_name_must_not_resolve_to_a_link_local_address) {
  ASSERT_TRUE(send());
  for (const char* address :
       {"169.254.1.2", "169.254.7.7", "::ffff:169.254.7.7", "fe80::7", "fe80::7%1"})
    EXPECT_FALSE(options_.allows_address(address)) << address;
  for (const char* address : {"127.0.0.1", "::1", "192.0.2.1"})
    EXPECT_TRUE(options_.allows_address(address)) << address;
}

}  // namespace
}  // namespace predastore::notify
