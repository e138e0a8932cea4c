#include "access/rules/sign_on.h"

#include <gmock/gmock.h>

#include "access/identity/session_token.h"
#include "access/rules/entities.h"
#include "access/rules/keys.h"
#include "access/testing/access_fixture.h"

namespace predastore::access {
namespace {

class SignOnTest : public AccessFixture {
 protected:
  void SetUp() override {
    ASSERT_TRUE(configure("https://idp.test"));
    ASSERT_TRUE(map_group("readers", "readers"));
    ASSERT_EQ(sign_in({"readers"}), "");
    ASSERT_TRUE(change([this](Transaction& transaction) -> Result<void> {
      PREDA_TRY(pb::AccessKey key, generate_key());
      key.set_account(transaction.state().first_account().id);
      key.set_user(user_id_);
      key_.id = key.id();
      PREDA_CHECK(create_key(transaction, key));
      return rotate_token_keys(transaction);
    }));
  }

  AccessStatePtr latest() { return run(here_.cache().latest(soon())).value(); }
  std::int64_t now_ms() const { return clock_.wall_now().time_since_epoch().count(); }

  Result<void> configure(const std::string& url) {
    pb::SignOn settings = default_sign_on();
    settings.set_client_id("storage");
    return change(
        [&](Transaction& transaction) { return set_sign_on(transaction, url, settings); });
  }
  Result<void> map_group(const std::string& name, const char* value) {
    return change([&](Transaction& transaction) -> Result<void> {
      Entity group = new_entity(Entity::GROUP, transaction.state().first_account().id, name);
      if (const auto stored = get_entity(transaction.state(), Entity::GROUP, group.account(), name))
        group = (*stored)->entity();
      set_named(*group.mutable_inline_policies(), "p", allow_policy("s3:GetObject"));
      PREDA_CHECK(set_sso_group(transaction, group, value));
      PREDA_CHECK(save_entity(transaction, group));
      return {};
    });
  }
  // Returns the rejection.
  std::string sign_in(const std::vector<std::string>& groups) {
    const PersonClaims claims{find_sign_on(*latest())->entity().id(), "subject", "ann", groups};
    SignInOutcome outcome;
    const auto changed = change([&](Transaction& transaction) -> Result<void> {
      PREDA_TRY(outcome, sign_in_person(transaction, claims));
      user_id_ = outcome.user_id;
      return {};
    });
    return changed ? outcome.rejection : changed.error().detail;
  }

  std::string user_id_;
  TestKey key_;
};

TEST_F(SignOnTest, a_cached_key_ends_30_days_after_the_sign_in_and_returns_with_the_next) {
  advance(30 * 24h - 1min);
  EXPECT_TRUE(may(key_, "s3:GetObject"));
  advance(2min);
  EXPECT_EQ(lookup(here_, key_).status, Credential::Status::sign_in_required);
  EXPECT_EQ(sign_in({"readers"}), "");
  EXPECT_TRUE(may(key_, "s3:GetObject"));
}

TEST_F(SignOnTest, the_time_of_a_sign_in_is_written_once_a_day) {
  const std::uint64_t generation = latest()->generation();
  advance(23h);
  EXPECT_EQ(sign_in({"unmapped", "readers"}), "");
  EXPECT_TRUE(configure("https://idp.test"));
  EXPECT_EQ(latest()->generation(), generation);
  advance(1h);
  EXPECT_EQ(sign_in({"readers"}), "");
  EXPECT_EQ(latest()->generation(), generation + 1);
}

TEST_F(SignOnTest, a_link_from_the_end_of_a_session_outlives_key_rotations) {
  advance(24h + kConsoleSessionMax);
  pb::SessionToken session;
  session.set_user(user_id_);
  session.set_provider(find_sign_on(*latest())->entity().id());
  session.set_expires_ms(now_ms() + 7 * 24h / 1ms);
  const auto issued = issue_token(*latest(), session).value();
  advance(7 * 24h - 1min);
  ASSERT_TRUE(change(rotate_token_keys));
  EXPECT_TRUE(may({issued.key_id, "", issued.token}, "s3:GetObject"));
}

TEST_F(SignOnTest, ending_a_mapping_makes_nobody_a_permanent_member) {
  ASSERT_TRUE(map_group("readers", ""));
  EXPECT_FALSE(may(key_, "s3:GetObject"));
}

TEST_F(SignOnTest, a_person_has_at_most_100_groups) {
  for (int i = 0; i < 100; ++i) ASSERT_TRUE(map_group("g" + std::to_string(i), "many"));
  EXPECT_EQ(sign_in({"many"}), "");
  EXPECT_THAT(sign_in({"many", "readers"}), ::testing::HasSubstr("at most 100 groups"));
  EXPECT_FALSE(may(key_, "s3:GetObject"));
}

TEST_F(SignOnTest, another_provider_does_not_inherit_people) {
  ASSERT_TRUE(configure("https://idp.test/"));
  EXPECT_TRUE(may(key_, "s3:GetObject"));
  EXPECT_FALSE(configure("http://localhost.idp.test"));
  ASSERT_TRUE(configure("https://other.test"));
  EXPECT_THAT(sign_in({"readers"}), ::testing::HasSubstr("belongs to another user"));
  ASSERT_TRUE(configure("https://idp.test"));
  EXPECT_FALSE(may(key_, "s3:GetObject"));
  EXPECT_EQ(sign_in({"readers"}), "");
  EXPECT_TRUE(may(key_, "s3:GetObject"));
}

}  // namespace
}  // namespace predastore::access
