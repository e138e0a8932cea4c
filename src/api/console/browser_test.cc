#include "console/browser.h"

#include <gtest/gtest.h>

#include <utility>

namespace predastore::console {
namespace {

http::RequestHead post_with(http::Headers headers) {
  headers.add("Host", "node:7979");
  return {.method = "POST", .headers = std::move(headers)};
}

TEST(Origin, ignores_case_path_and_default_port) {
  EXPECT_EQ(origin_of("HTTPS://Example.com:443/console/?x").value().to_string(),
            "https://example.com");
  EXPECT_EQ(origin_of("http://example.com:443").value().authority, "example.com:443");
  EXPECT_TRUE(origin_of("http://[::1]:7979").value().is_loopback);
  EXPECT_FALSE(origin_of("http://localhost.example.com").value().is_loopback);
  for (const char* url : {"", "null", "ftp://host", "http://", "http://user@host"})
    EXPECT_FALSE(origin_of(url)) << url;
}

TEST(Origin, a_change_must_name_the_host_or_the_configured_url) {
  const Options proxied{.url = "https://admin.example.com/console/"};
  EXPECT_TRUE(is_same_origin(post_with({{"Origin", "http://node:7979"}}), {}));
  EXPECT_TRUE(is_same_origin(post_with({{"Origin", "https://admin.example.com"}}), proxied));
  EXPECT_FALSE(is_same_origin(post_with({{"Origin", "http://admin.example.com"}}), proxied));
  EXPECT_FALSE(is_same_origin(post_with({{"Origin", "http://node:9000"}}), {}));
  EXPECT_FALSE(is_same_origin(post_with({{"Origin", "http://node:7979"}}), {.has_tls = true}));
  EXPECT_FALSE(is_same_origin(post_with({}), {}));
}

TEST(Origin, the_browser_can_vouch_for_a_proxy_that_rewrites_the_host) {
  EXPECT_TRUE(is_same_origin(
      post_with({{"Origin", "https://proxy"}, {"Sec-Fetch-Site", "same-origin"}}), {}));
  EXPECT_FALSE(is_same_origin({.headers = {{"Sec-Fetch-Site", "same-site"}}}, {}));
}

TEST(Cookie, prefers_the_secure_name_and_requires_it_with_tls) {
  const Cookie plain{"session", {.cluster_tag = "ab"}};
  const Cookie secure{"session", {.has_tls = true, .cluster_tag = "ab"}};
  http::Headers headers{{"Cookie", "predastore-session-abc=other; x; predastore-session-ab=a=="}};
  EXPECT_EQ(plain.find(headers), "a==");
  EXPECT_EQ(secure.find(headers), "");
  headers.add("cookie", "__Host-predastore-session-ab=b");
  EXPECT_EQ(plain.find(headers), "b");
  EXPECT_EQ(secure.find(headers), "b");
}

}  // namespace
}  // namespace predastore::console
