#include "access/rules/sign_on.h"

#include <gmock/gmock.h>

#include "access/identity/session_token.h"
#include "access/rules/entities.h"
#include "access/rules/keys.h"
#include "access/rules/policies.h"
#include "access/rules/skipped_policies.h"
#include "access/testing/access_fixture.h"

namespace predastore::access {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

class SignOnTest : public AccessFixture {
 protected:
  explicit SignOnTest(FeatureLevel level = kBuildFeatureLevel) : AccessFixture(level) {}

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

  Result<void> store(const std::string& url, const pb::SignOn& settings, std::optional<bool> same) {
    return change([&](Transaction& transaction) -> Result<void> {
      PREDA_CHECK(set_sign_on(transaction, url, settings, same));
      return {};
    });
  }
  Result<void> configure(const std::string& url, std::optional<bool> same = {}) {
    pb::SignOn settings = default_sign_on();
    settings.set_client_id("storage");
    return store(url, settings, same);
  }
  // As MinIO's variables do.
  Result<void> declare(const std::string& url, const std::string& issuer = {},
                       std::optional<bool> same = {}) {
    pb::SignOn settings = default_sign_on();
    settings.set_client_id("storage");
    settings.set_minio_config_url(url + "/.well-known/openid-configuration");
    settings.set_minio_issuer(issuer);
    return store(url, settings, same);
  }
  Result<void> register_for_roles(const std::string& url) {
    return change([&](Transaction& transaction) -> Result<void> {
      Entity provider = new_entity(Entity::PROVIDER, kTestAccount, url);
      if (const auto stored =
              get_entity(transaction.state(), provider.kind(), kTestAccount, provider.name()))
        provider = (*stored)->entity();
      provider.add_client_ids("workload");
      PREDA_CHECK(save_entity(transaction, provider));
      return {};
    });
  }
  Result<void> import_policy(const std::string& name) {
    return change([&](Transaction& transaction) -> Result<void> {
      Entity managed = new_entity(Entity::POLICY, kTestAccount, name);
      set_named(*managed.mutable_tags(), std::string{kMinioNameTag}, name);
      PREDA_CHECK(add_policy_version(managed, allow_policy("s3:ListBucket"), 1));
      PREDA_CHECK(save_entity(transaction, managed));
      return {};
    });
  }
  Result<void> skip_policies(const std::vector<std::string>& names) {
    return change(
        [&](Transaction& transaction) { return record_skipped_policies(transaction, names); });
  }
  std::vector<std::string> provider_urls() {
    std::vector<std::string> urls;
    const AccessStatePtr state = latest();
    for (const Record* each : list_entities(*state, Entity::PROVIDER, kTestAccount))
      urls.push_back(each->entity().url());
    return urls;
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
  std::string sign_in(const std::vector<std::string>& groups, const std::string& name = "ann") {
    const Entity provider = find_sign_on(*latest())->entity();
    const PersonClaims claims{.provider_id = provider.id(),
                              .subject = "subject",
                              .name = name,
                              .values = groups,
                              .issuer = issuer_.empty() ? provider.url() : issuer_};
    SignInOutcome outcome;
    const auto changed = change([&](Transaction& transaction) -> Result<void> {
      PREDA_TRY(outcome, sign_in_person(transaction, claims));
      user_id_ = outcome.user_id;
      return {};
    });
    return changed ? outcome.rejection : changed.error().detail;
  }

  std::string issuer_;  // of tokens; empty: the provider's URL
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
  EXPECT_THAT(sign_in({"many", "readers"}), HasSubstr("at most 100 groups"));
  EXPECT_FALSE(may(key_, "s3:GetObject"));
}

TEST_F(SignOnTest, a_new_issuer_inherits_people_only_with_an_answer) {
  for (const char* url : {"https://idp.test/", "https://IDP.test", "https://other.test"})
    EXPECT_THAT(configure(url).error().detail, HasSubstr("--same-people")) << url;
  EXPECT_FALSE(configure("http://localhost.idp.test", true));
  ASSERT_TRUE(configure("https://other.test", true));
  EXPECT_TRUE(may(key_, "s3:GetObject"));
  EXPECT_THAT(provider_urls(), ElementsAre("https://other.test"));
  issuer_ = "https://idp.test";
  EXPECT_THAT(sign_in({"readers"}), HasSubstr("has changed"));
}

TEST_F(SignOnTest, released_people_return_only_with_their_own_issuer) {
  ASSERT_TRUE(configure("https://other.test", false));
  EXPECT_FALSE(may(key_, "s3:GetObject"));
  ASSERT_TRUE(configure("https://third.test", true));
  EXPECT_THAT(sign_in({"readers"}), HasSubstr("former identity provider"));
  ASSERT_TRUE(configure("https://idp.test"));
  EXPECT_THAT(provider_urls(), ElementsAre("https://idp.test"));
  EXPECT_FALSE(may(key_, "s3:GetObject"));
  EXPECT_EQ(sign_in({"readers"}), "");
  EXPECT_TRUE(may(key_, "s3:GetObject"));
}

TEST_F(SignOnTest, an_issuer_with_the_same_record_name_can_have_new_people) {
  ASSERT_TRUE(configure("https://IDP.test", false));
  EXPECT_THAT(sign_in({"readers"}), HasSubstr("former identity provider"));
  EXPECT_FALSE(may(key_, "s3:GetObject"));
}

TEST_F(SignOnTest, people_move_without_the_providers_of_roles) {
  ASSERT_TRUE(register_for_roles("https://idp.test"));
  ASSERT_TRUE(register_for_roles("https://third.test"));
  const std::string user = user_id_;
  for (const char* url : {"https://other.test", "https://third.test"}) {
    ASSERT_TRUE(configure(url, true));
    EXPECT_TRUE(may(key_, "s3:GetObject"));
    EXPECT_EQ(sign_in({"readers"}), "");
    EXPECT_EQ(user_id_, user);
  }
  EXPECT_THAT(provider_urls(), ElementsAre("https://idp.test", "https://third.test"));
}

TEST_F(SignOnTest, a_subject_never_gets_two_users) {
  ASSERT_TRUE(configure("https://other.test", false));
  ASSERT_EQ(sign_in({"readers"}, "ann2"), "");
  EXPECT_THAT(configure("https://idp.test", true).error().detail, HasSubstr("ann2"));
  Transaction transaction{latest(), WallTime{}, world_.random};
  const PeopleChange adopted = adopt_people(transaction, "https://idp.test").value();
  EXPECT_EQ(adopted.released, 1U);
  EXPECT_TRUE(transaction.changes().empty());
}

TEST_F(SignOnTest, people_outlive_the_deletion_of_their_provider) {
  const Edit delete_provider = [](Transaction& transaction) {
    return delete_entity(transaction, *transaction.state().list("oidc-provider/").at(0));
  };
  EXPECT_THAT(change(delete_provider).error().detail, HasSubstr("people sign in through it"));
  ASSERT_TRUE(change(remove_sign_on));
  ASSERT_TRUE(change(delete_provider));
  EXPECT_THAT(configure("https://idp.test").error().detail, HasSubstr("a deleted provider"));
  ASSERT_TRUE(configure("https://idp.test", true));
  EXPECT_EQ(sign_in({"readers"}), "");
  EXPECT_TRUE(may(key_, "s3:GetObject"));
}

TEST_F(SignOnTest, with_minios_variables_the_discovered_issuer_decides) {
  issuer_ = "https://idp.test";
  EXPECT_FALSE(declare("https://inside.test"));
  ASSERT_TRUE(declare("https://inside.test", issuer_));
  ASSERT_TRUE(declare("https://inside.test"));
  EXPECT_EQ(sign_in({"readers"}), "");
  issuer_ = "https://other.test";
  EXPECT_THAT(sign_in({"readers"}), HasSubstr("new issuer"));
  EXPECT_FALSE(declare("https://inside.test", issuer_));
  ASSERT_TRUE(declare("https://inside.test", issuer_, true));
  EXPECT_EQ(sign_in({"readers"}), "");
  EXPECT_TRUE(may(key_, "s3:GetObject"));
}

TEST_F(SignOnTest, another_issuer_at_the_address_of_a_removed_provider_needs_an_answer) {
  ASSERT_TRUE(declare("https://idp.test"));
  ASSERT_TRUE(change(remove_sign_on));
  issuer_ = "https://other.test";
  EXPECT_FALSE(declare("https://idp.test", issuer_));
  ASSERT_TRUE(declare("https://idp.test"));
  EXPECT_THAT(sign_in({"readers"}), HasSubstr("new issuer"));
  issuer_ = "https://idp.test";
  EXPECT_EQ(sign_in({"readers"}), "");
}

TEST_F(SignOnTest, another_issuer_at_the_address_of_a_former_provider_inherits_nobody) {
  ASSERT_TRUE(configure("https://second.test", false));
  issuer_ = "https://other.test";
  ASSERT_TRUE(declare("https://idp.test"));
  EXPECT_THAT(sign_in({"readers"}), HasSubstr("new issuer"));
  ASSERT_TRUE(configure("https://second.test", false));
  ASSERT_TRUE(declare("https://idp.test", issuer_));
  EXPECT_THAT(sign_in({"readers"}), HasSubstr("former identity provider"));
  EXPECT_FALSE(may(key_, "s3:GetObject"));
}

TEST_F(SignOnTest, only_a_skipped_policy_rejects_a_sign_in) {
  ASSERT_TRUE(declare("https://idp.test"));
  EXPECT_EQ(sign_in({"readers", "choir"}), "");
  ASSERT_TRUE(skip_policies({"frozen"}));
  ASSERT_TRUE(import_policy("listing"));
  ASSERT_TRUE(skip_policies({}));
  EXPECT_EQ(sign_in({"listing", "choir"}), "");
  EXPECT_THAT(sign_in({"readers", "choir", "frozen"}), HasSubstr("deny access: frozen."));
  ASSERT_TRUE(import_policy("frozen"));
  EXPECT_EQ(sign_in({"readers", "frozen"}), "");
  ASSERT_TRUE(skip_policies({std::string(70'000, 'x')}));
  EXPECT_THAT(sign_in({"readers", "choir"}), HasSubstr("deny access: choir."));
}

TEST_F(SignOnTest, after_an_import_without_a_list_unknown_values_need_consent) {
  ASSERT_TRUE(declare("https://idp.test"));
  ASSERT_TRUE(import_policy("listing"));
  EXPECT_THAT(sign_in({"readers", "choir"}), HasSubstr("--sso-group '*'"));
  ASSERT_TRUE(skip_policies({"frozen"}));
  EXPECT_THAT(sign_in({"readers", "choir"}), HasSubstr("--sso-group '*'"));
  ASSERT_TRUE(map_group("others", "*"));
  EXPECT_EQ(sign_in({"readers", "choir"}), "");
  EXPECT_THAT(sign_in({"readers", "frozen"}), HasSubstr("has skipped them"));
}

class SignOnDuringUpgrade : public SignOnTest {
 protected:
  SignOnDuringUpgrade() : SignOnTest(kLowestServedLevel) {}
};

TEST_F(SignOnDuringUpgrade, nothing_is_stored_or_accepted_that_an_older_node_would_not) {
  ASSERT_TRUE(declare("https://inside.test", "https://idp.test"));
  ASSERT_TRUE(skip_policies({"frozen"}));
  EXPECT_EQ(sign_in({"readers"}), "");
  EXPECT_THAT(sign_in({"readers", "choir"}), HasSubstr("deny access: choir."));
  EXPECT_EQ(find_sign_on(*latest())->entity().sign_on().minio_issuer(), "");
  EXPECT_FALSE(latest()->find(records::kOptions)->stored.options().has_skipped_policies());
}

}  // namespace
}  // namespace predastore::access
