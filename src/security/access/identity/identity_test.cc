#include "access/testing/access_fixture.h"
#include "base/codec.h"
#include "meta/state/recovery.h"

namespace predastore::access {
namespace {

using Status = Credential::Status;

class AccessStoreTest : public AccessFixture {
 protected:
  static Edit create_users(const std::string& prefix, int count, std::size_t policy_bytes = 0) {
    return [=](Transaction& transaction) -> Result<void> {
      for (int i = 0; i < count; ++i) {
        Entity user = new_entity(Entity::USER, kTestAccount, prefix + std::to_string(i));
        set_named(*user.mutable_inline_policies(), "p",
                  allow_policy("s3:*") + std::string(policy_bytes, ' '));
        PREDA_CHECK(save_entity(transaction, user));
      }
      return {};
    };
  }
  std::size_t users_elsewhere() {
    return run(elsewhere_.cache().latest(soon())).value()->list("user/").size();
  }
  void edit_key(const std::string& id, const std::function<void(pb::AccessKey&)>& edit) {
    ASSERT_TRUE(change([&](Transaction& transaction) -> Result<void> {
      pb::AccessKey key = get_key(transaction.state(), id).value()->key();
      edit(key);
      PREDA_CHECK(update_key(transaction, key));
      return {};
    }));
  }
};

TEST_F(AccessStoreTest, a_revocation_holds_immediately_on_its_node_and_elsewhere_within_a_second) {
  const TestKey key = run(here_.add_user("ann", ""));
  AccessCache second_loop{env_, here_.store()};
  ASSERT_EQ(run(second_loop.lookup(key.id, "", soon()))->status, Status::valid);
  ASSERT_EQ(lookup(elsewhere_, key).status, Status::valid);
  ASSERT_TRUE(run(here_.keys().set_enabled(key.id, false, soon())));
  EXPECT_EQ(run(second_loop.lookup(key.id, "", soon()))->status, Status::unknown_key);
  advance(1s);
  EXPECT_EQ(lookup(elsewhere_, key).status, Status::unknown_key);
}

TEST_F(AccessStoreTest, a_remote_revocation_that_one_loop_has_seen_holds_on_all_loops) {
  const TestKey key = run(here_.add_user("ann", ""));
  AccessCache second_loop{env_, elsewhere_.store()};
  ASSERT_EQ(run(second_loop.lookup(key.id, "", soon()))->status, Status::valid);
  ASSERT_TRUE(run(here_.keys().set_enabled(key.id, false, soon())));
  ASSERT_TRUE(run(elsewhere_.cache().latest(soon())));
  EXPECT_EQ(run(second_loop.lookup(key.id, "", soon()))->status, Status::unknown_key);
}

TEST_F(AccessStoreTest, new_credentials_work_immediately_on_other_nodes) {
  ASSERT_EQ(users_elsewhere(), 0U);
  EXPECT_EQ(lookup(elsewhere_, run(here_.add_user("ann", ""))).status, Status::valid);
  EXPECT_EQ(lookup(elsewhere_, run(here_.add_session("r", "", 1h))).status, Status::valid);
}

TEST_F(AccessStoreTest, an_old_state_is_not_used_while_the_metadata_is_unreachable) {
  const TestKey key = run(here_.add_user("ann", ""));
  ASSERT_EQ(lookup(here_, key).status, Status::valid);
  meta_.replica().is_leader = false;
  EXPECT_EQ(lookup(here_, key).status, Status::valid);
  advance(1s);
  EXPECT_EQ(run(here_.cache().lookup(key.id, "", soon())).error().code, ErrorCode::Unavailable);
  EXPECT_EQ(run(here_.cache().state(soon())).error().code, ErrorCode::Unavailable);
  meta_.replica().is_leader = true;
  EXPECT_EQ(lookup(here_, key).status, Status::valid);
}

TEST_F(AccessStoreTest, a_short_deadline_of_one_reader_does_not_fail_the_others) {
  meta_.replica().is_leader = false;
  clock_.call_at(clock_.now() + 1s, [this] { meta_.replica().is_leader = true; });
  const auto impatient = std::make_shared<std::optional<Result<AccessStatePtr>>>();
  for (const Duration timeout : {100ms, 200ms})
    world_.start(here_.store().latest(clock_.now() + timeout), impatient);
  EXPECT_TRUE(run(here_.store().latest(soon())));
  EXPECT_FALSE(impatient->value());
}

TEST_F(AccessStoreTest, concurrent_changes_of_two_nodes_are_serialized) {
  TaskGroup group{env_.executor, clock_};
  for (const char* prefix : {"a", "b", "c"}) {
    group.spawn(here_.store().change(create_users(prefix, 1), soon()));
    group.spawn(elsewhere_.store().change(create_users(std::string{"x"} + prefix, 1), soon()));
  }
  EXPECT_TRUE(run(group.join()));
  TaskGroup rivals{env_.executor, clock_};
  rivals.spawn(here_.store().change(create_users("same", 1), soon()));
  rivals.spawn(elsewhere_.store().change(create_users("SAME", 1), soon()));
  EXPECT_EQ(run(rivals.join()).error().code, ErrorCode::AlreadyExists);
  EXPECT_EQ(users_elsewhere(), 7U);
}

TEST_F(AccessStoreTest, a_failed_edit_changes_nothing) {
  run(here_.add_user("u2", ""));
  EXPECT_EQ(change(create_users("u", 3)).error().code, ErrorCode::AlreadyExists);
  EXPECT_EQ(users_elsewhere(), 1U);
}

TEST_F(AccessStoreTest, a_node_reloads_in_pages_after_a_large_change) {
  ASSERT_EQ(users_elsewhere(), 0U);
  ASSERT_TRUE(change(create_users("u", 120, 20'000)));
  EXPECT_EQ(users_elsewhere(), 120U);
}

TEST_F(AccessStoreTest, a_node_reloads_when_the_changes_are_no_longer_kept) {
  const TestKey key = run(here_.add_user("ann", ""));
  ASSERT_EQ(users_elsewhere(), 1U);
  run(here_.add_user("bob", ""));
  for (int i = 0; i < 1100; ++i)
    ASSERT_TRUE(run(here_.keys().set_enabled(key.id, i % 2 == 1, soon())));
  EXPECT_EQ(users_elsewhere(), 2U);
  EXPECT_LT(meta_.stored_count(meta::kTopology), 1050U);
}

TEST_F(AccessStoreTest, a_key_policy_and_an_expiry_limit_a_root_key) {
  const TestKey root = run(here_.add_account("111111111111"));
  edit_key(root.id, [&](pb::AccessKey& key) {
    key.set_policy(allow_policy("s3:Get*"));
    key.set_expires_ms(key.created_ms() + 100);
  });
  EXPECT_TRUE(may(root, "s3:GetObject"));
  EXPECT_FALSE(may(root, "s3:PutObject"));
  advance(100ms);
  EXPECT_EQ(lookup(here_, root).status, Status::unknown_key);
}

TEST_F(AccessStoreTest, a_standalone_key_takes_its_user_with_it) {
  ASSERT_TRUE(run(here_.keys().create({"app", crypto::Secret{"a long secret"}}, soon())));
  EXPECT_EQ(lookup(here_, {"app"}).identity->arn, "arn:aws:iam::000000000000:user/key-app");
  ASSERT_TRUE(run(here_.keys().remove("app", soon())));
  EXPECT_EQ(users_elsewhere(), 0U);
}

TEST_F(AccessStoreTest, only_an_empty_additional_account_can_be_deleted) {
  const TestKey root = run(here_.add_account("111111111111"));
  run(here_.add_account("222222222222"));
  run(here_.add_user("ann", "", "222222222222"));
  const auto remove = [&](const char* id) {
    return change([id](Transaction& transaction) { return delete_account(transaction, id); });
  };
  EXPECT_EQ(remove(kTestAccount).error().code, ErrorCode::Conflict);
  EXPECT_EQ(remove("222222222222").error().code, ErrorCode::Conflict);
  EXPECT_TRUE(remove("111111111111"));
  EXPECT_EQ(lookup(here_, root).status, Status::unknown_key);
}

using SessionTest = AccessFixture;

TEST_F(SessionTest, an_altered_or_borrowed_token_is_invalid) {
  const TestKey session = run(here_.add_session("r", "", 1h));
  ASSERT_EQ(lookup(here_, session).status, Status::valid);
  for (std::size_t i = 0; i < session.token.size(); ++i) {
    TestKey altered = session;
    altered.token[i] = altered.token[i] == 'A' ? 'B' : 'A';
    EXPECT_EQ(lookup(here_, altered).status, Status::invalid_token) << i;
  }
  EXPECT_EQ(lookup(here_, {session.id}).status, Status::unknown_key);
  for (TestKey other : {run(here_.add_session("s", "", 1h)), run(here_.add_user("ann", ""))}) {
    other.token = session.token;
    EXPECT_EQ(lookup(here_, other).status, Status::invalid_token);
  }
}

TEST_F(SessionTest, the_longest_session_outlives_key_rotations) {
  ASSERT_TRUE(change(rotate_token_keys));
  advance(24h - 1s);
  const TestKey session = run(here_.add_session("r", "", kSessionMax));
  for (int hour = 1; hour <= 100; ++hour) {
    advance(1h);
    ASSERT_TRUE(change(rotate_token_keys));
    const Credential credential = lookup(elsewhere_, session);
    EXPECT_EQ(credential.status == Status::valid, hour < 36) << hour;
    EXPECT_TRUE(hour != 36 || credential.status == Status::expired_token);
    EXPECT_LE(credential.state->list(records::kTokenKeys).size(), 3U);
  }
}

TEST_F(SessionTest, revoking_a_role_denies_its_earlier_sessions) {
  const TestKey session = run(here_.add_session("r", allow_policy("s3:*"), 1h));
  for (const int offset_ms : {-1, 0}) {
    EXPECT_TRUE(may(session, "s3:GetObject"));
    ASSERT_TRUE(change([&](Transaction& transaction) -> Result<void> {
      Entity role = transaction.state().find_by_arn(session.arn)->entity();
      revoke_sessions(role, role.created_ms() + offset_ms);
      PREDA_CHECK(save_entity(transaction, role));
      return {};
    }));
  }
  EXPECT_FALSE(may(session, "s3:GetObject"));
}

TEST_F(SessionTest, a_metadata_recovery_ends_sessions_and_keeps_keys) {
  const TestKey key = run(here_.add_user("ann", ""));
  const TestKey session = run(here_.add_session("r", "", 1h));
  ASSERT_EQ(lookup(here_, session).status, Status::valid);
  ASSERT_TRUE(run(meta_.replica().propose(meta::recovery_entry(clock_.wall_now()), soon())));
  advance(1s);
  EXPECT_EQ(lookup(here_, session).status, Status::invalid_token);
  EXPECT_EQ(lookup(here_, key).status, Status::valid);
  EXPECT_EQ(lookup(here_, run(here_.add_session("s", "", 1h))).status, Status::valid);
}

class AccessUpgradeTest : public AccessFixture {
 protected:
  AccessUpgradeTest() : AccessFixture(feature::kBase) {}

  // In the format of the first release.
  Result<void> put_old_key(const std::string& id, bool is_enabled = true) {
    Encoder encoder;
    encoder.le(std::uint8_t{1}).le(static_cast<std::uint8_t>(is_enabled)).string("an old secret");
    return run(meta_.service().put_setting("access_key/" + id, encoder.str(), soon()));
  }
  void upgrade() {
    ASSERT_TRUE(run(meta_.service().raise_feature_level(feature::kBase, kBuildFeatureLevel, soon(),
                                                        "123456789012")));
    advance(1s);
  }
};

TEST_F(AccessUpgradeTest, keys_keep_all_of_s3_and_gain_nothing) {
  const AccessKey first{"first", crypto::Secret{"a long secret"}};
  for (const char* id : {"APP", "app", "first"}) ASSERT_TRUE(put_old_key(id));
  ASSERT_TRUE(put_old_key("disabled", false));
  ASSERT_TRUE(run(meta_.service().put_setting("access_key/damaged", "\x09garbage", soon())));
  EXPECT_EQ(run(here_.store().latest(soon())).error().code, ErrorCode::Unavailable);
  upgrade();
  ASSERT_TRUE(run(here_.keys().create_first(first, soon())));
  for (const char* id : {"APP", "app", "first"}) {
    EXPECT_TRUE(may({id}, "s3:DeleteBucket")) << id;
    EXPECT_FALSE(may({id}, "iam:CreateAccessKey")) << id;
  }
  EXPECT_EQ(lookup(here_, {"app"}).identity->arn, "arn:aws:iam::123456789012:user/key-app-2");
  EXPECT_EQ(lookup(here_, {"app"}).identity->secret.reveal(), "an old secret");
  EXPECT_EQ(lookup(here_, {"disabled"}).status, Status::unknown_key);
  EXPECT_EQ(lookup(here_, {"damaged"}).status, Status::unknown_key);
}

TEST_F(AccessUpgradeTest, the_old_key_settings_are_deleted_and_cannot_return) {
  ASSERT_TRUE(put_old_key("app"));
  upgrade();
  EXPECT_FALSE(put_old_key("new"));
  EXPECT_TRUE(run(meta_.service().list_settings("access_key/", "", 10, soon()))->settings.empty());
}

}  // namespace
}  // namespace predastore::access
