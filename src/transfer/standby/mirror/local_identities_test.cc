#include <gmock/gmock.h>

#include "access/rules/revoked_secrets.h"
#include "standby/mirror/identity_plan.h"
#include "standby/mirror/mirror_store.h"
#include "standby/mirror/testing/mirror_fixture.h"
#include "standby/store.h"

namespace predastore::standby {
namespace {

class SharedIdentities : public Mirror {
 protected:
  static access::Edit declare(access::TestKey declared) {
    return [declared = std::move(declared)](access::Transaction& txn) -> Result<void> {
      meta::pb::AccessKey key;
      key.set_id(declared.id);
      key.set_secret(declared.secret);
      key.set_account(access::kTestAccount);
      key.set_is_enabled(true);
      PREDA_CHECK(access::create_standalone_key(txn, std::move(key)));
      return {};
    };
  }
  // As a declaration, it leaves no record of the revoked secret.
  static access::Edit set_enabled(std::string id, bool is_enabled, bool is_declaration = false) {
    return [=, id = std::move(id)](access::Transaction& txn) -> Result<void> {
      if (is_declaration) txn.mark_as_declaration();
      meta::pb::AccessRecord record = txn.state().find("key/" + id)->stored;
      record.mutable_key()->set_is_enabled(is_enabled);
      PREDA_CHECK(txn.put(record));
      return {};
    };
  }
  // Creates the group "staff", with `member` unless that is empty.
  static access::Edit add_staff(const char* action, std::string member) {
    return [action, member = std::move(member)](access::Transaction& txn) -> Result<void> {
      access::Entity group =
          access::new_entity(access::Entity::GROUP, access::kTestAccount, "staff");
      access::set_named(*group.mutable_inline_policies(), "test", access::allow_policy(action));
      PREDA_TRY(const access::Record* saved, access::save_entity(txn, group));
      if (member.empty()) return {};
      access::Entity user = txn.state().find("user/000000000000/" + member)->entity();
      user.add_groups(saved->entity().id());
      PREDA_CHECK(access::save_entity(txn, user));
      return {};
    };
  }
  void declare_at_both_sites() {
    change(declare(key_)).value();
    change_source(declare(key_));
  }

  access::TestKey key_{"app-key", "a-leaked-secret"};
};

TEST_F(SharedIdentities, a_revocation_at_the_source_outlasts_the_promotion) {
  declare_at_both_sites();
  follow();
  EXPECT_TRUE(may(key_, "s3:GetObject"));
  EXPECT_FALSE(may(key_, "s3:PutObject"));
  EXPECT_TRUE(noted().empty());
  change_source(set_enabled(key_.id, false));
  follow();
  run(promote_identities(context_, 0)).value();
  EXPECT_FALSE(may(key_, "s3:GetObject"));
}

TEST_F(SharedIdentities, a_key_that_the_source_removed_earlier_stays_revoked_after_a_stop) {
  declare_at_both_sites();
  run(source_.keys().remove(key_.id, soon())).value();
  follow();
  EXPECT_FALSE(may(key_, "s3:GetObject"));
  run(drop_identities(context_)).value();
  EXPECT_TRUE(access::is_secret_revoked(*local(), {key_.id, key_.secret}));
}

TEST_F(SharedIdentities, a_key_that_is_disabled_only_here_stays_so) {
  declare_at_both_sites();
  change(set_enabled(key_.id, false)).value();
  for (const char* user : {"alice", "bob"}) {
    run(source_.add_user(user, ""));
    follow();
    EXPECT_FALSE(may(key_, "s3:GetObject"));
    EXPECT_THAT(noted(), ::testing::ElementsAre("key/" + key_.id));
  }
}

TEST_F(SharedIdentities, a_user_is_replaced_together_with_its_keys) {
  const access::TestKey ours = run(here_.add_user("alice", access::allow_policy("*")));
  const access::TestKey theirs = run(source_.add_user("alice", access::allow_policy("*")));
  follow();
  EXPECT_EQ(local()->find("key/" + ours.id), nullptr);
  EXPECT_TRUE(may(theirs, "s3:GetObject"));
  EXPECT_FALSE(may(theirs, "iam:CreateUser"));
}

TEST_F(SharedIdentities, the_source_cannot_replace_a_root_key) {
  run(here_.keys().put({key_.id, crypto::Secret{key_.secret}}, soon())).value();
  change_source(declare({key_.id, "another-secret"}));
  follow();
  EXPECT_TRUE(may(key_, "iam:CreateUser"));
  EXPECT_THAT(noted(), ::testing::ElementsAre("key/" + key_.id));
  change_source(set_enabled(key_.id, false));
  follow();
  EXPECT_TRUE(may(key_, "iam:CreateUser"));
}

TEST_F(SharedIdentities, a_root_key_is_disabled_when_the_source_revokes_its_secret) {
  for (const bool is_removed : {false, true}) {
    key_.id += 'x';
    run(here_.keys().put({key_.id, crypto::Secret{key_.secret}}, soon())).value();
    change_source(declare(key_));
    follow();
    EXPECT_TRUE(may(key_, "iam:CreateUser"));
    if (is_removed)
      run(source_.keys().remove(key_.id, soon())).value();
    else
      change_source(set_enabled(key_.id, false, true));
    follow();
    EXPECT_FALSE(may(key_, "s3:GetObject"));
    EXPECT_TRUE(access::is_root_secret_revoked(*local(), {key_.id, key_.secret}));
  }
}

TEST_F(SharedIdentities, a_local_member_of_a_replaced_group_keeps_exactly_its_permissions) {
  const access::TestKey monitor = run(here_.add_user("monitor", ""));
  change(add_staff("s3:PutObject", "monitor")).value();
  change_source(add_staff("*", ""));
  follow();
  EXPECT_TRUE(local()->find("group/000000000000/staff")->is_mirrored());
  EXPECT_NE(local()->find("group/000000000000/staff-local"), nullptr);
  EXPECT_TRUE(may(monitor, "s3:PutObject"));
  EXPECT_FALSE(may(monitor, "s3:GetObject"));
}

TEST_F(SharedIdentities, the_way_back_finds_a_revoked_key_that_the_successor_declared_itself) {
  declare_at_both_sites();
  change(set_enabled(key_.id, false)).value();
  const NamedValues successor = run(origin_.fetch_identities({}, true)).value().records;
  for (const bool has_identities : {true, false}) {
    const Succession planned{.has_identities = has_identities, .demotion = "1"};
    EXPECT_TRUE(find_revoked_keys(*local(), successor, planned, {"1"}).contains("key/" + key_.id));
  }
}

TEST_F(SharedIdentities, a_key_that_returns_with_a_rollback_stays_disabled_until_both_agree) {
  change_source(declare(key_));
  for (int rollback = 0; rollback < 2; ++rollback) {
    change_source(set_enabled(key_.id, false, true));
    MirrorStore store{context_};
    const std::int64_t complete_ms = follow();
    run(store.put_if_changed(kFollowedRollbackMs.key(), std::to_string(complete_ms))).value();
    change_source(set_enabled(key_.id, true));
    const access::TestKey later{"later" + std::to_string(rollback), "a-later-secret"};
    change_source(declare(later));
    follow();
    EXPECT_FALSE(may(key_, "s3:GetObject"));
    EXPECT_TRUE(may(later, "s3:GetObject"));
    for (const bool is_enabled : {false, true}) {
      change_source(set_enabled(key_.id, is_enabled, true));
      follow();
    }
    EXPECT_TRUE(may(key_, "s3:GetObject"));
  }
}

}  // namespace
}  // namespace predastore::standby
