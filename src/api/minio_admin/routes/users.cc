#include <array>
#include <utility>

#include "access/rules/entities.h"
#include "access/rules/keys.h"
#include "minio_admin/requests.h"
#include "minio_admin/route.h"
#include "minio_admin/routes/holder.h"
#include "minio_admin/routes/keys.h"
#include "s3wire/dates.h"

namespace predastore::minio_admin {
namespace {

// AccessDenied comes before XMinioAdminNoSuchUser.
Result<const Record*> authorize_on_user(const Call& call, std::string_view action) {
  PREDA_TRY(const std::string name, call.parameter("accessKey"));
  PREDA_CHECK(call.authorize(action, {{"UserName", name}}));
  return call.get(Entity::USER, name);
}

// Enabling a user does not enable a service account that was disabled separately.
Result<void> change_user_status(const Call& call, const Entity& user, bool is_enabled) {
  if (is_enabled && user.is_disabled())
    return invalid("an operator has disabled the user " + user.name() +
                   ". Run `predastore user enable`");
  for (const Record* record : access::keys_of(call.state, call.account(), user.id())) {
    pb::AccessKey key = record->key();
    if (key.is_enabled() == is_enabled) continue;
    if (is_enabled && key.id() != user.name() && !key.is_disabled_with_user()) continue;
    PREDA_CHECK(call.authorize("UpdateAccessKey", {{"UserName", user.name()}}));
    key.set_is_enabled(is_enabled);
    key.set_is_disabled_with_user(!is_enabled);
    PREDA_CHECK(store_key(call, key));
  }
  if (!is_enabled && is_user_enabled(user, access::keys_of(call.state, call.account(), user.id())))
    return invalid("cannot disable the user " + user.name() + ": it has no enabled access key");
  return {};
}

Result<void> set_user_secret(const Call& call, const Entity& user, const std::string& secret) {
  const Arguments owner{{"UserName", user.name()}};
  const pb::AccessKey* stored = find_key(call, user.name());
  const bool exists = stored != nullptr && stored->user() == user.id();
  pb::AccessKey key = exists ? *stored : pb::AccessKey{};
  key.set_secret(secret);
  if (exists) {
    PREDA_CHECK(authorize_replacement(call, owner, key));
    return store_key(call, key);
  }
  key.set_id(user.name());
  key.set_user(user.id());
  key.set_is_enabled(true);
  PREDA_CHECK(add_key(call, owner, std::move(key)));
  return {};
}

Result<void> authorize_add_user(const Call& call) {
  PREDA_TRY(const std::string name, call.parameter("accessKey"));
  if (call.find(Entity::USER, name) == nullptr) {
    PREDA_CHECK(call.authorize("CreateUser", {{"UserName", name}}));
  }
  return call.authorize("CreateAccessKey", {{"UserName", name}});
}

Result<void> add_user(const Call& call) {
  PREDA_TRY(const std::string name, call.parameter("accessKey"));
  PREDA_TRY(const UserRequest request, parse_user_request(call.request.body));
  call.audit("status", request.is_enabled ? "enabled" : "disabled");
  if (is_root_key(find_key(call, name))) return root_key_is_protected(name);
  if (call.find(Entity::USER, name) == nullptr) {
    PREDA_CHECK(call.perform("CreateUser", {{"UserName", name}}));
  }
  PREDA_TRY(const Record* user, call.get(Entity::USER, name));
  // People choose their names at the provider, and must not get the rights of an application.
  if (user->entity().has_person())
    return invalid("the name " + name + " belongs to a person of single sign-on. Use another name");
  PREDA_CHECK(set_user_secret(call, user->entity(), request.secret));
  return change_user_status(call, user->entity(), request.is_enabled);
}

Result<void> set_user_status(const Call& call) {
  PREDA_TRY(const Record* user, authorize_on_user(call, "UpdateAccessKey"));
  PREDA_TRY(const std::string status, call.parameter("status"));
  PREDA_TRY(const bool is_enabled, parse_status(status));
  return change_user_status(call, user->entity(), is_enabled);
}

Result<void> remove_user(const Call& call) {
  PREDA_TRY(const Record* record, authorize_on_user(call, "DeleteUser"));
  const Entity& user = record->entity();
  for (const Record* key : access::keys_of(call.state, call.account(), user.id())) {
    PREDA_CHECK(call.perform("DeleteAccessKey",
                             {{"UserName", user.name()}, {"AccessKeyId", key->key().id()}}));
  }
  for (const Record* group : call.records_of(user.groups())) {
    PREDA_CHECK(call.perform("RemoveUserFromGroup",
                             {{"UserName", user.name()}, {"GroupName", group->entity().name()}}));
  }
  return delete_holder(call, user);
}

Result<json::object> describe_user(const Call& call, const Entity& user, const Records& keys) {
  PREDA_TRY(const Records policies, attached_policies(call, user));
  PREDA_CHECK(call.authorize("ListGroupsForUser", {{"UserName", user.name()}}));
  PREDA_CHECK(call.authorize("ListAccessKeys", {{"UserName", user.name()}}));
  json::object info;
  if (!policies.empty()) info["policyName"] = comma_separated_names(policies);
  info["status"] = is_user_enabled(user, keys) ? "enabled" : "disabled";
  if (!user.groups().empty()) info["memberOf"] = name_list(call.records_of(user.groups()));
  info["updatedAt"] = s3::iso8601(user.created_ms());
  return info;
}

Result<void> show_user(const Call& call) {
  PREDA_TRY(const Record* user, authorize_on_user(call, "GetUser"));
  const Records keys = access::keys_of(call.state, call.account(), user->entity().id());
  PREDA_TRY(const json::object info, describe_user(call, user->entity(), keys));
  call.respond(info);
  return {};
}

Result<void> list_users(const Call& call) {
  PREDA_CHECK(call.authorize("ListUsers", {}));
  auto keys = keys_by_user(call);
  json::object users;
  for (const Record* record : access::list_entities(call.state, Entity::USER, call.account())) {
    const Entity& user = record->entity();
    PREDA_TRY(users[user.name()], describe_user(call, user, keys[user.id()]));
  }
  call.respond(users);
  return {};
}

}  // namespace

std::span<const IdentityRoute> user_routes() {
  static constexpr auto kRoutes = std::to_array<IdentityRoute>({
      {"PUT", "add-user", "MinioAddUser", "CreateAccessKey", add_user, Encrypted::request,
       authorize_add_user},
      {"PUT", "set-user-status", "MinioSetUserStatus", "UpdateAccessKey", set_user_status},
      {"DELETE", "remove-user", "MinioRemoveUser", "DeleteUser", remove_user},
      {"GET", "user-info", "MinioGetUser", "GetUser", show_user},
      {"GET", "list-users", "MinioListUsers", "ListUsers", list_users, Encrypted::response},
  });
  return kRoutes;
}

}  // namespace predastore::minio_admin
