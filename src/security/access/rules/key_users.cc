#include "access/rules/key_users.h"

#include <algorithm>
#include <set>
#include <utility>

#include "access/identity/credentials.h"
#include "access/rules/entities.h"
#include "access/rules/keys.h"
#include "access/rules/lists.h"

namespace predastore::access {
namespace {

std::string full_access_id() { return records::aws_policy_id("AmazonS3FullAccess"); }

bool has_full_access(const Entity& user) {
  return contains(user.attached_policies(), full_access_id());
}

std::string own_permissions(const Entity& user) {
  const pb::NamedText* found = find_named(user.inline_policies(), kPermissionsPolicy);
  return found == nullptr ? std::string{} : found->text();
}

const std::string& key_policy_text(const Record* record) { return record->key().policy(); }

// Whether records::implicit_user() generated the user for this key. A later key can reuse the id.
bool is_first_key(const pb::AccessKey& key, const Entity& user) {
  constexpr std::size_t kIdBytesInName = 52;
  return user.name().starts_with("key-" + key.id().substr(0, kIdBytesInName)) &&
         key.created_ms() <= user.created_ms();
}

bool allows_only_s3(const std::string& document) {
  const auto is_s3 = [](const policy::Pattern& action) {
    return action.literal_prefix().starts_with("s3:");
  };
  const auto stays_in_s3 = [&is_s3](const policy::Statement& each) {
    return each.is_deny ||
           (!each.actions.is_negated && std::ranges::all_of(each.actions.values, is_s3));
  };
  const auto compiled = compile_policy(document);
  return compiled && std::ranges::all_of((*compiled)->statements, stays_in_s3);
}

Result<void> store_key_policy(Transaction& transaction, const Record& record,
                              const std::string& document) {
  if (record.key().policy() == document) return {};
  pb::AccessRecord stored = record.stored;
  stored.mutable_key()->set_policy(document);
  stored.mutable_key()->clear_minio_policy();
  PREDA_CHECK(transaction.put(std::move(stored)));
  return {};
}

Result<void> store_user_permissions(Transaction& transaction, Entity user,
                                    const std::string& document) {
  set_named(*user.mutable_inline_policies(), kPermissionsPolicy, document);
  // A key policy such as "Action": "*" must not make the key an administrator.
  if (user.boundary().empty() && !allows_only_s3(document)) user.set_boundary(full_access_id());
  PREDA_CHECK(save_entity(transaction, std::move(user)));
  return {};
}

}  // namespace

std::string shared_key_policy(const AccessState& state, const Entity& user) {
  if (!user.is_implicit()) return {};
  const std::vector<const Record*> keys = keys_of(state, user.account(), user.id());
  if (keys.empty()) return {};
  if (const std::string own = own_permissions(user); !own.empty() && !has_full_access(user))
    return std::ranges::count(keys, own, key_policy_text) > 0 ? own : std::string{};
  const auto created_ms = [](const Record* record) { return record->key().created_ms(); };
  return key_policy_text(std::ranges::min(keys, {}, created_ms));
}

std::vector<std::string> find_unlimited_keys(const AccessState& state, std::int64_t now_ms) {
  std::set<std::string_view> unlimited_users;  // whose first key has full access
  std::vector<const pb::AccessKey*> further_keys;
  for (const Record* record : state.list(records::kKeys)) {
    const pb::AccessKey& key = record->key();
    const Record* user = state.find_by_id(key.user());
    if (!key.policy().empty() || user == nullptr || !user->entity().is_implicit() ||
        !has_full_access(user->entity()))
      continue;
    if (is_first_key(key, user->entity())) {
      unlimited_users.insert(key.user());
    } else if (!record->is_mirrored()) {  // only a standby's source can change a mirrored key
      further_keys.push_back(&key);
    }
  }
  std::vector<std::string> found;
  for (const pb::AccessKey* key : further_keys) {
    const bool is_usable =
        key->is_enabled() && (key->expires_ms() == 0 || key->expires_ms() > now_ms);
    if (is_usable && !unlimited_users.contains(key->user())) found.push_back(key->id());
  }
  return found;
}

Result<void> adopt_key_policy(Transaction& transaction, const std::string& user_id) {
  const Record* record = transaction.state().find_by_id(user_id);
  if (record == nullptr || record->is_mirrored()) return {};
  const Entity& user = record->entity();
  if (!has_full_access(user) || !own_permissions(user).empty()) return {};
  const std::string shared = shared_key_policy(transaction.state(), user);
  if (shared.empty() || !allows_only_s3(shared)) return {};
  const std::vector<const Record*> keys = keys_of(transaction.state(), user.account(), user_id);
  if (std::ranges::count(keys, shared, key_policy_text) < std::ssize(keys)) return {};
  return store_user_permissions(transaction, user, shared);
}

Result<void> pass_permissions_to_keys(Transaction& transaction, const Entity& previous,
                                      Entity& user) {
  const std::string document = own_permissions(user);
  if (document.empty() || document == own_permissions(previous)) return {};
  const std::string shared = shared_key_policy(transaction.state(), previous);
  if (shared.empty()) return {};
  bool has_other_keys = false;
  for (const Record* key : keys_of(transaction.state(), user.account(), user.id())) {
    if (key->key().policy() != shared) {
      has_other_keys = true;
      continue;
    }
    PREDA_CHECK(store_key_policy(transaction, *key, document));
  }
  if (!has_other_keys) erase_value(*user.mutable_attached_policies(), full_access_id());
  return {};
}

bool shares_permissions_with_user(const AccessState& state, const pb::AccessKey& key) {
  const Entity& user = user_of(state, key);
  const std::string own = own_permissions(user);
  if (!user.is_implicit() || own.empty() || key.policy().empty()) return false;
  return own == key.policy() || keys_of(state, key.account(), key.user()).size() == 1;
}

Result<void> set_key_permissions(Transaction& transaction, const std::string& key_id,
                                 const std::string& document) {
  const AccessState& state = transaction.state();
  PREDA_TRY(const Record* key, get_key(state, key_id));
  const Entity& user = user_of(state, key->key());
  // A declaration is repeated at each start, and must not undo a change of the user.
  const bool changes_user =
      shares_permissions_with_user(state, key->key()) &&
      (!transaction.is_declaration() || own_permissions(user) == key->key().policy());
  if (changes_user && own_permissions(user) != document) {
    PREDA_CHECK(store_user_permissions(transaction, user, document));
  }
  if (key->key().policy() == document) return {};
  PREDA_CHECK(store_key_policy(transaction, *key, document));
  return adopt_key_policy(transaction, key->key().user());
}

Result<const Record*> create_key_like(Transaction& transaction, const pb::AccessKey& original,
                                      pb::AccessKey key) {
  key.set_account(original.account());
  if (key.policy() == original.policy()) {
    transaction.accept_ineffective_denials();
  } else if (original.user().empty() || user_of(transaction.state(), original).is_implicit()) {
    const NamedTexts tags = user_of(transaction.state(), original).tags();
    PREDA_TRY(const Record* created, create_standalone_key(transaction, std::move(key)));
    if (tags.empty()) return created;
    // Policies can allow or deny by aws:PrincipalTag.
    Entity user = user_of(transaction.state(), created->key());
    *user.mutable_tags() = tags;
    PREDA_CHECK(save_entity(transaction, std::move(user)));
    return created;
  }
  key.set_user(original.user());
  return create_key(transaction, std::move(key));
}

}  // namespace predastore::access
