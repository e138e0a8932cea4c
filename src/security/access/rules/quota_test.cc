#include "access/rules/quota.h"

#include <gtest/gtest.h>

#include "access/rules/policies.h"
#include "access/testing/access_fixture.h"

namespace predastore::access {
namespace {

constexpr AccountQuotas kSmallQuotas{.first_account_bytes = 40'000,
                                     .tenant_bytes = 10'000,
                                     .all_tenants_bytes = 15'000,
                                     .guaranteed_bytes = 2000,
                                     .denial_bytes = 1000};
constexpr const char* kDenyEverything =
    R"({"Statement": {"Effect": "Deny", "Action": "*", "Resource": "*"}})";

class QuotaTest : public AccessFixture {
 protected:
  bool fits(const Edit& edit) {
    const auto limited = [&](Transaction& transaction) -> Result<void> {
      edit(transaction).value();
      return check_quotas(transaction, kSmallQuotas);
    };
    return change(limited).has_value();
  }
  // Returns the number of groups of about 140 bytes that fit.
  int fill(const std::string& account) {
    int count = 0;
    const auto add = [&](Transaction& transaction) -> Result<void> {
      PREDA_CHECK(save_entity(transaction,
                              new_entity(Entity::GROUP, account, "group" + std::to_string(count))));
      return {};
    };
    while (fits(add)) ++count;
    return count;
  }
  bool fits_in_user(const std::string& account, const std::function<void(Entity&)>& edit) {
    return fits([&](Transaction& transaction) -> Result<void> {
      Entity user = get_entity(transaction.state(), Entity::USER, account, "ann").value()->entity();
      edit(user);
      PREDA_CHECK(save_entity(transaction, user));
      return {};
    });
  }
};

TEST_F(QuotaTest, tenants_share_a_limit_but_each_keeps_a_guaranteed_part) {
  for (const char* account : {"111111111111", "222222222222", "333333333333"})
    run(here_.add_account(account));
  EXPECT_NEAR(fill("111111111111"), 72, 2);
  EXPECT_NEAR(fill("222222222222"), 34, 2);
  EXPECT_NEAR(fill("333333333333"), 13, 2);
  EXPECT_NEAR(fill(kTestAccount), 291, 3);
}

TEST_F(QuotaTest, a_full_account_can_revoke_and_delete) {
  const std::string account = "111111111111";
  run(here_.add_account(account));
  const TestKey key = run(here_.add_user("ann", allow_policy("*"), account));
  fill(account);
  const auto put = [&](const std::string& name, const std::string& text) {
    return fits_in_user(
        account, [&](Entity& user) { set_named(*user.mutable_inline_policies(), name, text); });
  };
  EXPECT_FALSE(put("more", allow_policy("s3:*", "arn:aws:s3:::" + std::string(200, 'b'))));
  int denials = 0;
  while (denials < 100 && put("deny" + std::to_string(denials), kDenyEverything)) ++denials;
  EXPECT_NEAR(denials, 13, 2);

  EXPECT_TRUE(fits_in_user(account, [](Entity& user) { revoke_sessions(user, 1); }));
  EXPECT_TRUE(fits(rotate_token_keys));
  EXPECT_TRUE(fits([&](Transaction& transaction) -> Result<void> {
    pb::AccessKey rotated = get_key(transaction.state(), key.id).value()->key();
    rotated.set_secret(std::string(200, 's'));
    PREDA_CHECK(update_key(transaction, rotated));
    return {};
  }));
  EXPECT_TRUE(fits([&](Transaction& transaction) { return delete_key(transaction, key.id); }));
}

TEST_F(QuotaTest, a_stored_deny_that_cannot_match_is_listed_and_blocks_no_other_change) {
  const std::string deny = R"({"Statement": {"Effect": "Deny", "Action": "s3:DeleteObject",)"
                           R"( "Resource": "arn:aws:s3:::b"}})";
  Entity user = new_entity(Entity::USER, kTestAccount, "ann");
  set_named(*user.mutable_inline_policies(), "old", deny);
  const auto store = [&](auto save) {
    return change([&](Transaction& transaction) -> Result<void> {
      PREDA_TRY(const Record* saved, save(transaction, user));
      EXPECT_TRUE(saved->ineffective_denial.value_or("").starts_with("user/ann/old, line 1: "));
      user = saved->entity();
      return {};
    });
  };
  EXPECT_FALSE(store(save_entity));
  ASSERT_TRUE(store(import_entity));
  user.set_description("changed");
  EXPECT_TRUE(store(save_entity));
}

}  // namespace
}  // namespace predastore::access
