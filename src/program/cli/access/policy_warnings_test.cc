#include "cli/access/policy_warnings.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "access/policy/parse.h"
#include "admin/access/grants.h"

namespace predastore::cli {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

std::string deny_document(std::string_view action, std::string_view resource,
                          std::string_view resource_field = "Resource") {
  return fmt::format(R"({{"Version": "2012-10-17", "Statement":
      {{"Effect": "Deny", "Action": "{}", "{}": "arn:aws:s3:::{}"}}}})",
                     action, resource_field, resource);
}

std::vector<std::string> warnings_of(const std::string& document) {
  return policy_warnings(*access::policy::parse_policy(document, {}).value());
}

TEST(PolicyWarnings, name_actions_that_match_no_request) {
  EXPECT_THAT(warnings_of(deny_document("s3:DeleteObjects", "b/*")),
              ElementsAre("line 2: unknown action s3:deleteobjects matches no request"));
  EXPECT_THAT(warnings_of(deny_document("s3:DeleteObject*", "b")),
              ElementsAre(HasSubstr("applies to objects")));
  EXPECT_THAT(warnings_of(deny_document("s3:ListBucket", "b/*")),
              ElementsAre(HasSubstr("applies to buckets")));
}

TEST(PolicyWarnings, are_absent_if_an_action_can_match) {
  for (const std::string& document :
       {deny_document("s3:GetObject", "b/key"), deny_document("s3:GetObject", "b*"),
        deny_document("s3:GetObject", "${aws:username}/*"), deny_document("s3:Get*", "b"),
        deny_document("s3:GetObject", "b", "NotResource"), deny_document("s3:ListBucket", "b"),
        deny_document("s3:ListBucket", "*"), deny_document("s3:*", "b/*"),
        admin::policy_from_grants({{"*"}, {"abc/x"}, {"def"}}).value()})
    EXPECT_THAT(warnings_of(document), ElementsAre()) << document;
}

TEST(PolicyWarnings, name_the_entry_of_a_manifest) {
  admin::api::Manifest manifest;
  manifest.policies.emplace_back("p", admin::api::PolicySettings{deny_document("s3:Typo", "b")});
  manifest.groups.emplace_back("g", admin::api::GroupSettings{deny_document("s3:Typo", "b")});
  manifest.users.emplace_back("u", admin::api::UserSettings{});
  EXPECT_THAT(manifest_warnings(manifest),
              ElementsAre(HasSubstr("[policies.p]: line 2"), HasSubstr("[groups.g]: line 2")));
}

}  // namespace
}  // namespace predastore::cli
