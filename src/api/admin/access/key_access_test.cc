#include "admin/access/key_access.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "access/identity/credentials.h"
#include "access/policy/s3_actions.h"
#include "access/rules/entities.h"
#include "access/rules/key_users.h"
#include "access/rules/lists.h"
#include "access/testing/access_fixture.h"
#include "admin/access/grants.h"

namespace predastore::admin {
namespace {

using access::allow_policy;

class KeyAccessTest : public access::AccessFixture {
 protected:
  std::string add_key(const std::string& user_policy, const std::string& key_policy = {}) {
    const std::string id = run(here_.add_user("u" + std::to_string(++users_), user_policy)).id;
    if (!key_policy.empty()) set_permissions(id, key_policy);
    return id;
  }
  std::string add_generated_key(const std::string& id, const std::string& policy) {
    access::pb::AccessKey key = new_key(id, policy);
    EXPECT_TRUE(change([&](access::Transaction& transaction) -> Result<void> {
      PREDA_CHECK(access::create_standalone_key(transaction, key));
      return {};
    }));
    return id;
  }
  void add_key_like(const std::string& original, const std::string& id, const std::string& policy) {
    EXPECT_TRUE(change([&](access::Transaction& transaction) -> Result<void> {
      PREDA_TRY(const access::Record* model, access::get_key(transaction.state(), original));
      PREDA_CHECK(access::create_key_like(transaction, model->key(), new_key(id, policy)));
      return {};
    }));
  }
  void set_permissions(const std::string& id, const std::string& policy) {
    EXPECT_TRUE(change([&](access::Transaction& transaction) {
      return access::set_key_permissions(transaction, id, policy);
    }));
  }
  access::AccessStatePtr state() { return run(here_.cache().latest(soon())).value(); }
  api::KeyAccess access_of(const std::string& id) {
    const access::AccessStatePtr current = state();
    return describe_key_access(*current, *access::get_key(*current, id).value(),
                               BucketPolicies{buckets_});
  }
  static std::string statement_for(const std::string& principal, const std::string& effect) {
    return R"({"Statement": {"Effect": ")" + effect + R"(", "Principal": {"AWS": ")" + principal +
           R"("}, "Action": "s3:GetObject*", "Resource": "arn:aws:s3:::photos/*"}})";
  }
  access::BucketAccess with_policy(access::BucketAccess bucket, const std::string& text) {
    bucket.set_document("policy", access::encode_bucket_policy(text, bucket, *state()).value());
    return bucket;
  }
  void set_bucket(const access::BucketAccess& bucket) {
    buckets_ = {std::make_shared<const access::BucketAccess>(bucket)};
  }
  static std::string grants(const Grants& wanted) { return policy_from_grants(wanted).value(); }

  const access::BucketAccess photos_{.name = "photos", .owner = "root"};

 private:
  static access::pb::AccessKey new_key(const std::string& id, const std::string& policy) {
    access::pb::AccessKey key = access::generate_key().value();
    key.set_id(id);
    key.set_account(access::kTestAccount);
    key.set_policy(policy);
    return key;
  }

  std::vector<access::BucketAccessPtr> buckets_;
  int users_ = 0;
};

TEST_F(KeyAccessTest, grants_are_summarized_in_the_words_of_their_options) {
  const std::string all =
      grants({{"logs/web"}, {"inbox/new/"}, {"photos", "home/${aws:username}/"}});
  EXPECT_EQ(access_of(add_key(all)).summary,
            "read logs/web; read-write home/u1/*, photos; write inbox/new/*");
  EXPECT_EQ(access_of(add_key(grants({.read = {"*", "logs"}}))).summary, "read all buckets");
  EXPECT_EQ(access_of(add_key(grants({.replicate = {"copy"}}))).summary,
            "read-write-replicate copy");
  EXPECT_EQ(access_of(add_key("")).summary, "no access");
  EXPECT_EQ(access_of(add_generated_key("app", "")).summary, "full access to all buckets");
}

TEST_F(KeyAccessTest, a_key_has_what_both_its_user_and_its_policy_allow) {
  const api::KeyAccess narrowed =
      access_of(add_key(allow_policy("*"), grants({.read = {"photos"}})));
  EXPECT_EQ(narrowed.summary, "read photos");
  EXPECT_FALSE(narrowed.is_limited_by_user);
  const api::KeyAccess widened =
      access_of(add_key(grants({.read = {"photos/2030/"}}), grants({.read_write = {"*"}})));
  EXPECT_EQ(widened.summary, "read photos/2030/*");
  EXPECT_TRUE(widened.is_limited_by_user);
}

TEST_F(KeyAccessTest, what_the_scopes_cannot_express_is_flagged) {
  const std::string from_office = R"({"IpAddress": {"aws:SourceIp": "10.0.0.0/8"}})";
  for (const std::string& policy :
       {allow_policy("s3:GetObject", "*", from_office),
        allow_policy("s3:GetObject", "arn:aws:s3:::photos/*.jpg"),
        allow_policy("s3:GetObject", "arn:aws:s3:::photos/*/*"),
        allow_policy("s3:GetObject", "arn:aws:s3:::photos/${aws:SourceIp}/*"),
        allow_policy("s3:ListBucketVersions")})
    EXPECT_EQ(access_of(add_key(policy)).summary, "custom rules") << policy;
  EXPECT_EQ(access_of(add_key(allow_policy("iam:CreateAccessKey"))).summary, "administration");
  EXPECT_EQ(access_of(add_key(allow_policy("s3:DeleteBucket", "arn:aws:s3:::logs-*"))).summary,
            "configure logs-*");
  EXPECT_EQ(access_of(add_key(allow_policy("s3:DeleteObjectVersion"))).summary,
            "delete all buckets");
  EXPECT_EQ(access_of(add_key(allow_policy("s3:PutObjectRetention"))).summary, "custom rules");
}

TEST_F(KeyAccessTest, no_allowed_action_is_hidden) {
  for (const std::string& action : access::policy::s3_action_names())
    EXPECT_NE(access_of(add_key(allow_policy(action))).summary, "no access") << action;
  const std::string with_acl = R"({"Statement": {"Effect": "Allow", "Action":
      ["s3:GetObject", "s3:PutObjectAcl"], "Resource": "arn:aws:s3:::photos/*"}})";
  EXPECT_EQ(access_of(add_key(with_acl)).summary, "read photos; custom rules");
  EXPECT_EQ(access_of(add_key(with_acl, grants({.read = {"photos"}}))).summary, "read photos");
}

TEST_F(KeyAccessTest, bucket_policies_grant_and_deny) {
  const std::string stranger = add_key("");
  const std::string reader = add_key(grants({.read = {"photos"}}));
  set_bucket(with_policy(photos_, statement_for("arn:aws:iam::000000000000:user/u1", "Allow")));
  EXPECT_EQ(access_of(stranger).summary, "read photos");
  set_bucket(with_policy(photos_, statement_for("*", "Deny")));
  EXPECT_EQ(access_of(reader).summary, "list photos; custom rules");
  set_bucket(
      {.name = "photos", .owner = run(here_.add_account("111111111111")).arn.substr(13, 12)});
  EXPECT_EQ(access_of(reader).summary, "no access");
}

TEST_F(KeyAccessTest, a_bucket_policy_can_select_users_by_a_condition) {
  const std::string selected = add_key("");
  const std::string other = add_key("");
  set_bucket(with_policy(photos_, R"({"Statement": {"Effect": "Allow", "Principal": "*",
      "Action": "s3:GetObject", "Resource": "arn:aws:s3:::photos/*", "Condition":
      {"ArnEquals": {"aws:PrincipalArn": "arn:aws:iam::000000000000:user/u1"}}}})"));
  EXPECT_EQ(access_of(selected).summary, "read photos");
  EXPECT_EQ(access_of(other).summary, "no access");
}

TEST_F(KeyAccessTest, access_that_depends_on_the_request_is_flagged) {
  const std::string selected = add_key("");
  const std::string other = add_key("");
  const std::string reader = add_key(allow_policy("s3:GetObject", "arn:aws:s3:::photos/*"));
  const auto set_statement = [this](const std::string& effect, const std::string& conditions) {
    set_bucket(with_policy(photos_, R"({"Statement": {"Effect": ")" + effect + R"(",
        "Principal": "*", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::photos/*",
        "Condition": {)" + conditions + "}}}"));
  };
  const std::string office = R"({"aws:SourceIp": "10.0.0.0/8"})";
  set_statement("Allow", R"("StringEquals": {"aws:username": "u1"}, "IpAddress": )" + office);
  EXPECT_EQ(access_of(selected).summary, "custom rules");
  EXPECT_EQ(access_of(other).summary, "no access");
  set_statement("Allow", R"("IpAddress": )" + office);
  EXPECT_EQ(access_of(other).summary, "custom rules");
  EXPECT_EQ(access_of(reader).summary, "read photos");
  set_statement("Deny", R"("NotIpAddress": )" + office);
  EXPECT_EQ(access_of(reader).summary, "custom rules");
  EXPECT_EQ(access_of(other).summary, "no access");
}

TEST_F(KeyAccessTest, a_successor_with_its_own_user_keeps_the_tags) {
  add_generated_key("first", grants({.read = {"photos"}}));
  ASSERT_TRUE(change([](access::Transaction& transaction) -> Result<void> {
    const access::AccessState& current = transaction.state();
    access::Entity user =
        access::user_of(current, access::get_key(current, "first").value()->key());
    access::set_named(*user.mutable_tags(), "team", "guests");
    PREDA_CHECK(access::save_entity(transaction, std::move(user)));
    return {};
  }));
  add_key_like("first", "wider", grants({.read_write = {"photos"}}));
  set_bucket(with_policy(photos_, R"({"Statement": {"Effect": "Deny", "Principal": "*",
      "Action": "s3:*", "Resource": "arn:aws:s3:::photos/*", "Condition":
      {"StringEquals": {"aws:PrincipalTag/team": "guests"}}}})"));
  EXPECT_EQ(access_of("wider").summary, "list photos; custom rules");
}

TEST_F(KeyAccessTest, a_successor_with_other_permissions_is_independent) {
  const std::string read = grants({.read = {"photos"}});
  add_generated_key("first", read);
  add_key_like("first", "same", read);
  add_key_like("first", "wider", grants({.read_write = {"photos"}}));
  EXPECT_EQ(access_of("wider").summary, "read-write photos");
  set_permissions("same", grants({.read = {"logs"}}));
  EXPECT_EQ(access_of("first").summary, "read logs");
  EXPECT_EQ(access_of("wider").summary, "read-write photos");
}

TEST_F(KeyAccessTest, an_edited_bucket_policy_keeps_a_deleted_user_apart_from_its_namesake) {
  const std::string arn = "arn:aws:iam::000000000000:user/ann";
  const std::string first = run(here_.add_user("ann", "")).id;
  access::BucketAccess bucket = with_policy(photos_, statement_for(arn, "Allow"));
  const std::string id = bucket.principal_ids.at(arn);
  ASSERT_TRUE(change([&](access::Transaction& transaction) {
    transaction.erase(*access::get_key(transaction.state(), first).value());
    transaction.erase(*transaction.state().find_by_id(id));
    return Result<void>{};
  }));
  const std::string second = run(here_.add_user("ann", "")).id;
  for (int edit = 0; edit < 2; ++edit) {
    bucket = with_policy(bucket, bucket.current_policy_text(*state()));
    EXPECT_NE(bucket.current_policy_text(*state()).find('"' + id + '"'), std::string::npos);
    set_bucket(bucket);
    EXPECT_EQ(access_of(second).summary, "no access");
  }
  EXPECT_FALSE(access::encode_bucket_policy(statement_for(id, "Allow"), photos_, *state()));
}

}  // namespace
}  // namespace predastore::admin
