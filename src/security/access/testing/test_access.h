#pragma once

#include <string>
#include <utility>

#include "access/access_keys.h"
#include "access/identity/access_cache.h"
#include "access/identity/credentials.h"
#include "access/identity/session_token.h"
#include "access/rules/accounts.h"
#include "access/rules/entities.h"
#include "access/rules/keys.h"
#include "access/rules/policies.h"
#include "meta/meta_service.h"

namespace predastore::access {

inline constexpr const char* kTestAccount = "000000000000";

struct TestKey {
  std::string id{};
  std::string secret{};
  std::string token{};
  std::string arn{};  // of the root user, user or role
};

// The access control of one node, with shortcuts that create identities. An empty policy is none.
class TestAccess {
 public:
  TestAccess(const Environment& env, meta::MetaService& meta, Duration age_max = 1s)
      : clock_(env.clock), store_(env, meta), cache_(env, store_, age_max), keys_(store_, meta) {}

  AccessStore& store() { return store_; }
  AccessCache& cache() { return cache_; }
  AccessKeys& keys() { return keys_; }

  // Returns a key of its root user.
  Task<TestKey> add_account(std::string id) {
    return add([id](Transaction& transaction) {
      create_account(transaction, "account-" + id, id).value();
      return add_key(transaction, id, nullptr);
    });
  }

  Task<TestKey> add_user(std::string name, std::string document,
                         std::string account = kTestAccount) {
    return add([=](Transaction& transaction) {
      Entity user = new_entity(Entity::USER, account, name);
      if (!document.empty()) set_named(*user.mutable_inline_policies(), "test", document);
      return add_key(transaction, account, save_entity(transaction, user).value());
    });
  }

  // Creates a role in the first account, and returns a session of it.
  Task<TestKey> add_session(std::string name, std::string document, Duration valid_for,
                            std::string session_policy = {}) {
    return add([=](Transaction& transaction) {
      Entity role = new_entity(Entity::ROLE, kTestAccount, name);
      role.set_trust_policy(R"({"Statement": {"Effect": "Allow", "Action": "sts:AssumeRole",)"
                            R"("Principal": {"AWS": "000000000000"}}})");
      if (!document.empty()) set_named(*role.mutable_inline_policies(), "test", document);
      const Record* saved = save_entity(transaction, role).value();
      const TestKey source = add_key(transaction, kTestAccount, nullptr);
      rotate_token_keys(transaction).value();
      pb::SessionToken session;
      session.set_role(saved->entity().id());
      session.set_name("test");
      session.set_issued_ms(transaction.now_ms());
      session.set_expires_ms(transaction.now_ms() + valid_for / 1ms);
      session.set_key(source.id);
      session.set_key_fingerprint(key_fingerprint(source.secret));
      session.set_policy(session_policy);
      const TemporaryCredentials issued = issue_token(transaction.state(), session).value();
      return TestKey{issued.key_id, std::string{issued.secret.reveal()}, issued.token, saved->arn};
    });
  }

 private:
  static TestKey add_key(Transaction& transaction, const std::string& account, const Record* user) {
    pb::AccessKey key = generate_key().value();
    key.set_account(account);
    if (user != nullptr) key.set_user(user->entity().id());
    create_key(transaction, key).value();
    return {key.id(), key.secret(), "", user == nullptr ? root_arn(account) : user->arn};
  }

  Task<TestKey> add(std::function<TestKey(Transaction&)> create) {
    TestKey key;
    Edit edit = [&](Transaction& transaction) {
      key = create(transaction);
      return Result<void>{};
    };
    const Result<void> changed = co_await store_.change(std::move(edit), clock_.now() + 60s);
    PREDA_ASSERT(changed.has_value());
    co_return key;
  }

  Clock& clock_;
  AccessStore store_;
  AccessCache cache_;
  AccessKeys keys_;
};

}  // namespace predastore::access
