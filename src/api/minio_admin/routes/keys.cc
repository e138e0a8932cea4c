#include "minio_admin/routes/keys.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "access/rules/keys.h"
#include "minio_admin/requests.h"

namespace predastore::minio_admin {
namespace {

bool outlives(const pb::AccessKey& key, const pb::AccessKey& limits) {
  return limits.expires_ms() != 0 &&
         (key.expires_ms() == 0 || key.expires_ms() > limits.expires_ms());
}

Result<void> check_inherited_limits(const pb::AccessKey& key, const pb::AccessKey& limits) {
  if ((limits.policy().empty() || key.policy() == limits.policy()) && !outlives(key, limits))
    return {};
  return make_error(ErrorCode::Unauthorized,
                    fmt::format("access key {} would escape the key policy or expiry of the "
                                "caller. Use credentials without these limits",
                                key.id()));
}

Result<void> check_key_texts(const pb::AccessKey& key) {
  PREDA_CHECK(access::check_text("secret access key", key.secret(), 256));
  return access::check_text("name", key.name(), 256);
}

}  // namespace

const pb::AccessKey* find_key(const Call& call, std::string_view id) {
  const auto found = access::get_key(call.state, id);
  return found && (*found)->key().account() == call.account() ? &(*found)->key() : nullptr;
}

std::map<std::string, Records> keys_by_user(const Call& call) {
  std::map<std::string, Records> keys;
  for (const Record* record : call.state.list(access::records::kKeys)) {
    if (record->key().account() == call.account()) keys[record->key().user()].push_back(record);
  }
  return keys;
}

bool is_root_key(const pb::AccessKey* key) {
  return key != nullptr && key->user().empty() && !key->is_service_account();
}

Error root_key_is_protected(std::string_view id) {
  return make_error(ErrorCode::Unauthorized,
                    fmt::format("{} is a root key. Manage it with `predastore key`", id));
}

bool is_user_enabled(const Entity& user, const Records& keys) {
  if (user.is_disabled()) return false;
  const auto is_enabled = [](const Record* record) { return record->key().is_enabled(); };
  const auto follows_user = [&user](const Record* record) {
    return record->key().id() == user.name() || record->key().is_disabled_with_user();
  };
  return std::ranges::any_of(keys, is_enabled) || std::ranges::none_of(keys, follows_user);
}

Result<const Record*> add_key(const Call& call, const Arguments& owner, pb::AccessKey key) {
  PREDA_TRY(const pb::AccessKey limits, call.authorize_new_key(owner));
  if (key.policy().empty()) key.set_policy(limits.policy());
  if (outlives(key, limits)) key.set_expires_ms(limits.expires_ms());
  PREDA_CHECK(check_inherited_limits(key, limits));
  PREDA_CHECK(check_key_texts(key));
  if (access::get_key(call.state, key.id()))
    return call.fail(
        key.is_service_account() ? "XMinioIAMServiceAccountNotAllowed" : "",
        invalid(fmt::format("the access key {} is already taken. Choose another one", key.id())));
  key.set_account(call.account());
  call.response.change.result.emplace_back("access_key_id", key.id());
  return access::create_key(*call.transaction, std::move(key));
}

Result<void> authorize_replacement(const Call& call, const Arguments& owner,
                                   const pb::AccessKey& changed) {
  PREDA_CHECK(call.authorize("DeleteAccessKey", owner));
  PREDA_TRY(const pb::AccessKey limits, call.authorize_new_key(owner));
  return check_inherited_limits(changed, limits);
}

Result<void> store_key(const Call& call, const pb::AccessKey& key) {
  PREDA_CHECK(check_key_texts(key));
  PREDA_TRY(const Record* updated, access::update_key(*call.transaction, key));
  pb::AccessRecord stored = updated->stored;
  stored.mutable_key()->set_minio_policy(key.minio_policy());
  stored.mutable_key()->set_is_disabled_with_user(key.is_disabled_with_user());
  PREDA_CHECK(call.transaction->put(std::move(stored)));
  return {};
}

}  // namespace predastore::minio_admin
