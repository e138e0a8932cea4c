#include "s3/website/routing.h"

#include <gtest/gtest.h>

namespace predastore::s3 {
namespace {

S3Result<WebsiteUrl> site_url(const std::string& target, const std::string& host = "site.test:81") {
  return WebsiteUrl::parse({"GET", target, 1, {{"Host", host}}}, {"localhost"});
}

std::string redirect_of(const Website& site, const std::string& target, unsigned error = 0) {
  const auto redirect = find_redirect(site, *site_url(target), error);
  return redirect ? std::to_string(redirect->status) + " " + redirect->location : "";
}

TEST(WebsiteRouting, the_host_selects_the_bucket) {
  EXPECT_EQ(site_url("/", "Docs.localhost:8080")->bucket, "docs");
  EXPECT_EQ(site_url("/", "WWW.site.test.")->bucket, "www.site.test");
  for (const char* host :
       {"", "[::1]:80", "site.localhost:80@other.test:80", "a/b.localhost", "<b>"})
    EXPECT_FALSE(site_url("/", host)) << host;
}

TEST(WebsiteRouting, the_path_is_decoded_once_and_not_normalized) {
  EXPECT_EQ(site_url("/a/../b+%2541?x=%&x")->key, "a/../b+%41");
  EXPECT_EQ(site_url("//")->key, "/");
  EXPECT_EQ(site_url("/%zz").error().code, S3Code::InvalidURI);
  EXPECT_EQ(site_url("/" + std::string(1025, 'k')).error().code, S3Code::KeyTooLongError);
}

TEST(WebsiteRouting, the_first_rule_with_matching_prefix_and_status_applies) {
  Website site;
  site.rules.push_back({.prefix = "old/", .error_status = 404, .new_key = "gone.html"});
  site.rules.push_back({.prefix = "old/", .new_prefix = ""});
  site.rules.push_back({.prefix = "o", .redirect_status = 307, .protocol = "https", .host = "b"});
  EXPECT_EQ(redirect_of(site, "/old/a"), "301 http://site.test:81/a");
  EXPECT_EQ(redirect_of(site, "/old/a", 404), "301 http://site.test:81/gone.html");
  EXPECT_EQ(redirect_of(site, "/old/a", 403), "");
  EXPECT_EQ(redirect_of(site, "/other"), "307 https://b/other");
  EXPECT_EQ(redirect_of(site, "/new"), "");
}

TEST(WebsiteRouting, text_cannot_break_out_of_a_location) {
  Website site;
  site.rules.push_back({.host = "a\r\nb", .new_prefix = "#!/"});
  EXPECT_EQ(redirect_of(site, "/%0D%0A%3F%25"), "301 http://a%0D%0Ab/#!/%0D%0A%3F%25");
  EXPECT_EQ(site_url("//other.test")->directory_location(), "/%2Fother.test/");
  EXPECT_EQ(site_url("/\\other.test")->directory_location(), "/%5Cother.test/");
}

}  // namespace
}  // namespace predastore::s3
