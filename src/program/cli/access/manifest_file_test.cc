#include "cli/access/manifest_file.h"

#include <gtest/gtest.h>

#include "access/policy/evaluate.h"
#include "access/policy/parse.h"
#include "admin/access/grants.h"
#include "cli/access/inputs.h"
#include "config/config.h"
#include "config/toml.h"

namespace predastore::cli {
namespace {

Result<admin::api::Manifest> parse_test_manifest(const std::string& text) {
  const auto echo = [](const std::string& name) -> Result<std::string> { return name; };
  return parse_manifest(text, "a.toml", {echo, echo});
}

bool grants_allow(const admin::Grants& grants, const char* action, const std::string& path,
                  const char* prefix = "") {
  namespace policy = access::policy;
  const std::array policies{*policy::parse_policy(*admin::policy_from_grants(grants), {})};
  policy::MapContext keys;
  keys.add("aws:username", "alice");
  keys.add("s3:prefix", prefix);
  const policy::Caller caller{policy::Caller::Type::user, "1"};
  return policy::evaluate({caller, action, "arn:aws:s3:::" + path, "1", keys}, {policies})
      .is_allowed();
}

TEST(ManifestFile, omitted_settings_stay_absent_and_empty_ones_clear) {
  const auto manifest = parse_test_manifest(
      "[users.a]\n[users.b]\nread = []\ngroups = []\nbytes_per_second = '1KiB'");
  ASSERT_TRUE(manifest) << manifest.error().detail;
  EXPECT_EQ(encode_json(manifest->users),
            R"({"a":{},"b":{"policy":"","groups":[],"bytes_per_second":1024}})");
}

TEST(ManifestFile, on_and_off_are_booleans_except_for_public_access) {
  EXPECT_EQ(
      encode_json(parse_test_manifest("[buckets.abc]\nversioning='on'\nobject_lock='off'").value()),
      encode_json(
          parse_test_manifest("[buckets.abc]\nversioning=true\nobject_lock=false").value()));
  EXPECT_FALSE(parse_test_manifest("[buckets.abc]\nversioning = 'yes'"));
  EXPECT_FALSE(parse_test_manifest("[buckets.abc]\npublic = 'on'"));
}

TEST(ManifestFile, a_file_without_notifications_has_no_field_that_older_servers_reject) {
  EXPECT_EQ(encode_json(parse_test_manifest("[buckets.abc]").value()),
            R"({"policies":{},"groups":{},"users":{},"keys":{},"buckets":{"abc":{}},)"
            R"("dry_run":false})");
}

TEST(ManifestFile, errors_name_the_problem_and_never_the_secret) {
  const std::string key = "[keys.abc]\nsecret = '1234567890'\n";
  const std::vector<std::pair<std::string, std::string>> cases{
      {"[users.a]\nraed = []", R"(a.toml:2:8: error: unknown key "raed")"},
      {"[targets.a]\nurl = 'http://h'\nbatch = -1", "whole number"},
      {"[targets.a]\nurl = 'http://h'\ntoken_file = ''", "is empty"},
      {"[targets.a]\nurl = 'http://h'\nsigned = false\nsigning_secret_env = 'x'", "conflicts"},
      {"[[buckets.abc.notifications]]", "[buckets.abc.notifications.NAME]"},
      {"[buckets.abc]\nkeep_changes = '7'", "must be a duration"},
      {"[buckets.abc.lifecycle.a]\nprefx = 'a'\nexpire_days = 1", R"(Did you mean "prefix"?)"},
      {"[buckets.abc.lifecycle.a]\nprefix = 'a'\nexpire_days = 0", "lifecycle rule a: 'Days'"},
      {"[buckets.abc.lifecycle.a]\nprefix = 'a'\nexpire_days = '30'", "without quotes"},
      {"[buckets.abc.lifecycle.a]\nprefix = 'a'\nexpire_date = '1.2.2030'", "a.toml:3:15"},
      {"[buckets.abc.lifecycle.a]\ntags = {a = 'b'}\nexpire_days = 1", R"(["a=b"])"},
      {"[buckets.abc]\npublic = ['']", "invalid public folder"},
      {"[buckets.abc]\npublic = ['/images']", "invalid public folder"},
      {"[buckets.abc]\npublic = ['*.png']", "invalid public folder"},
      {"[buckets.abc]\ncors = ['https://example.com/']", "invalid origin"},
      {"[[buckets.abc.cors]]\norigins = '*'", "needs origins and methods"},
      {"[buckets.abc]\nquota = '0'", "such as 10GiB"},
      {"[sso]\nclient_secret = '1234567890'", "needs url and client_id"},
      {"sso = 1", "as a table [sso]"},
      {"[buckets.abc.lifecycle.a]\nexpire_days = 1", "all_keys = true"},
      {"[buckets.abc.lifecycle.a]\nnoncurrent_expire_days = 1", "all_keys = true"},
      {"[buckets.abc.lifecycle.a]\ntags = []\nexpire_days = 1", "tags is empty"},
      {"[buckets.abc.lifecycle.a]\nprefix = 'a'\nall_keys = true", "excludes prefix"},
      {"[buckets.abc.replication.a]", "name of an s3 target"},
      {"[buckets.abc]\ndefault_retention = 'governance:1d'", "requires Object Lock"},
      {"[classes.COLD]\npool = 'hdd'", "not a supported storage class"},
      {"[pools.ssd]\nnew_buckets = false", "for another pool"},
      {"[buckets.abc.lifecycle.a]\nprefix = ''\nexpire_days = 1", "prefix is empty"},
      {"[[users]]\nname = 'a'", "[users.NAME]"},
      {"[users.a]\n[users.A]", "only in case"},
      {"[users.a]\nread = [1]", "list of"},
      {"[users.a]\nrequests_per_second = -1", "whole number"},
      {"[users.a]\npolicy = '{'", "invalid JSON"},
      {"[users.a]\npolicy_file = ''", "invalid JSON"},
      {"[buckets.www.example]", "in quotes"},
      {"[buckets.abc]\npublic = 'false'", "true or false"},
      {"[policies.a]", "a policy needs"},
      {key, "needs a user"},
      {key + "user = ''", "a.toml:3:8: error: user: invalid user name"},
      {key + "user = 'a'\nread = []", "permissions are empty"},
      {key + "user = 'a'\nexpires = '30d'", "invalid expiry"},
      {"[keys.abc]\nsecret = 12345678901234567890123", "invalid TOML"},
      {std::string(2000, '.'), "too long"}};
  for (const auto& [text, expected] : cases) {
    const auto manifest = parse_test_manifest(text);
    ASSERT_FALSE(manifest) << text;
    const std::string& message = manifest.error().detail;
    EXPECT_NE(message.find(expected), std::string::npos) << message;
    EXPECT_EQ(message.find("1234567890"), std::string::npos) << message;
  }
}

TEST(ManifestFile, deep_and_endless_files_are_rejected) {
  std::string nested = "x = [\n";
  for (int level = 0; level < 20; ++level) nested += "{a.'b'.\"c\".d = [ # ]}\n";
  for (const char* start : {"", "s = '''a''''\n", "s = \"\\\"\"\n", "s = '\\'\n", "# '''\n"}) {
    EXPECT_NE(parse_test_manifest(start + nested).error().detail.find("64 levels"),
              std::string::npos)
        << start;
    EXPECT_NE(node::check_config(start + nested, "a").report("a").find("64 levels"),
              std::string::npos);
  }
  const std::string dots(100, '.');
  EXPECT_TRUE(parse_test_manifest("[users.a] #" + dots + "\nread = ['abc/" + dots + "']"));
  EXPECT_FALSE(parse_test_manifest(std::string((1U << 20) + 1, ' ')));
  EXPECT_FALSE(load_text("/dev/zero"));
}

// toml++ recurses, and its stack frames are largest in this unoptimized folder.
TEST(ManifestFile, the_deepest_permitted_values_are_parsed) {
  const auto error_at = [](std::size_t depth) {
    std::string tables = "1";
    for (std::size_t level = 0; level < depth; ++level) tables = "{a = " + tables + "}";
    return node::parse_toml("x = " + std::string(depth, '[') + std::string(depth, ']') +
                            "\ny = " + tables)
        .error;
  };
  EXPECT_EQ(error_at(63), "");
  EXPECT_NE(error_at(64).find("64 levels"), std::string::npos);
}

TEST(GrantPolicy, a_prefix_is_a_folder_unless_it_ends_with_a_star) {
  const admin::Grants folder{.read = {"home/al"}};
  EXPECT_TRUE(grants_allow(folder, "s3:GetObject", "home/al"));
  EXPECT_TRUE(grants_allow(folder, "s3:GetObject", "home/al/x"));
  EXPECT_FALSE(grants_allow(folder, "s3:GetObject", "home/alice/x"));
  EXPECT_TRUE(grants_allow(folder, "s3:ListBucket", "home", "al/"));
  EXPECT_FALSE(grants_allow(folder, "s3:ListBucket", "home", "al"));
  EXPECT_TRUE(grants_allow({.read = {"home/al*"}}, "s3:GetObject", "home/alice/x"));
}

TEST(GrantPolicy, special_characters_are_literal_except_for_the_user_name) {
  const admin::Grants grants{.read = {"home/*/?\"${x}/", "home/${aws:username}"}};
  EXPECT_TRUE(grants_allow(grants, "s3:GetObject", "home/*/?\"${x}/a"));
  EXPECT_FALSE(grants_allow(grants, "s3:GetObject", "home/a/b\"${x}/a"));
  EXPECT_TRUE(grants_allow(grants, "s3:GetObject", "home/alice/a"));
  for (const char* scope : {"", "/a", "*/a", "ho*", "Home"})
    EXPECT_FALSE(admin::policy_from_grants({.read = {scope}})) << scope;
}

TEST(GrantPolicy, no_grant_allows_changing_access) {
  for (const char* action : {"s3:PutBucketPolicy", "s3:PutObjectAcl", "s3:DeleteBucket"})
    EXPECT_FALSE(grants_allow({.read_write = {"*"}}, action, "home/a")) << action;
  EXPECT_FALSE(grants_allow({.write = {"*"}}, "s3:GetObject", "home/a"));
  EXPECT_FALSE(grants_allow({.read = {"*"}}, "s3:PutObject", "home/a"));
}

TEST(KeyExpiry, accepts_durations_and_future_dates) {
  EXPECT_EQ(*parse_expiry("2h", 5), 7'200'005);
  EXPECT_EQ(*parse_expiry("1970-01-02", 5), 86'400'000);
  for (const char* text : {"", "3600", "0d", "-1d", "1w", "1970-01-01", "99999999999999d"})
    EXPECT_FALSE(parse_expiry(text, 5)) << text;
}

}  // namespace
}  // namespace predastore::cli
