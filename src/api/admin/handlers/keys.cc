#include "admin/api/keys.h"

#include <algorithm>
#include <optional>

#include "access/bucket/standby_access.h"
#include "access/identity/credentials.h"
#include "access/initial_keys.h"
#include "access/key_usage.h"
#include "access/rules/accounts.h"
#include "access/rules/derived_keys.h"
#include "access/rules/key_users.h"
#include "access/rules/keys.h"
#include "access/rules/sign_on.h"
#include "admin/access/key_access.h"
#include "admin/access/requests.h"
#include "telemetry/log.h"

namespace predastore::admin {
namespace {

api::Key key_body(const access::AccessKey& key) {
  return {.access_key_id = key.id,
          .enabled = key.is_enabled,
          .created_ms = key.created_ms,
          .secret_changed_ms = key.changed_ms,
          .description = key.description};
}

// Only for the response to the request that generated the secret.
api::KeyWithSecret with_secret(const access::AccessKey& key) {
  return {key_body(key), std::string{key.secret.reveal()}};
}

void log_key_change(const char* event, const Call& call, std::string_view id) {
  telemetry::log_info(event, {{"access_key_id", id}, {"remote", call.caller.address}});
}

api::Key with_owner(const Call& call, const access::AccessState& state,
                    const access::pb::AccessKey& key) {
  api::Key body{key.id(), key.is_enabled(), key.created_ms(), key.changed_ms(), key.description()};
  if (const auto* account = state.find_account(key.account())) body.account = account->name;
  if (const auto* user = state.find_by_id(key.user())) body.user = user->entity().name();
  if (key.expires_ms() != 0) body.expires_ms = key.expires_ms();
  body.has_policy = !key.policy().empty();
  if (!key.policy().empty()) body.policy = key.policy();
  const access::Entity& owner = access::user_of(state, key);
  if (state.is_account_disabled(key.account()) || owner.is_disabled() ||
      access::must_sign_in(state, owner, call.env.clock.wall_now().time_since_epoch().count()))
    body.owner_disabled = true;
  if (owner.is_implicit()) body.user_generated = true;
  if (key.is_mirrored()) body.copied = true;
  if (key.has_origin()) body.created_by = key.origin().creator();
  if (!key.origin().sources().empty()) body.derived_from = access::source_ids_of(state, key);
  if (!key.policy().empty() && key.user().empty() && key.account() == state.first_account().id) {
    const auto policy = access::compile_policy(key.policy());
    if (policy && access::names_standby_action(**policy)) body.standby = true;
  }
  return body;
}

Task<Result<api::KeyList>> with_last_use(const Call& call, api::KeyList list) {
  PREDA_CO_TRY(const auto times, co_await call.key_usage.fetch(call.deadline()));
  for (api::Key& key : list.keys) {
    const auto found = times.find(key.access_key_id);
    if (found != times.end()) key.last_used_ms = found->second;
  }
  co_return list;
}

Task<Result<api::KeyList>> list_keys(const Call& call) {
  PREDA_CO_TRY(const auto state, co_await call.identities.latest(call.deadline()));
  PREDA_CO_TRY(const auto generated,
               co_await access::fetch_generated_keys(&call.meta, state, call.deadline()));
  api::KeyList list;
  for (const access::Record* record : state->list(access::records::kKeys)) {
    api::Key& key = list.keys.emplace_back(with_owner(call, *state, record->key()));
    if (key.description.empty() && std::ranges::count(generated, key.access_key_id) > 0)
      key.description = "generated at the first start";
  }
  co_await add_key_access(call, *state, list.keys);
  co_return co_await with_last_use(call, std::move(list));
}

Task<Result<api::KeyList>> list_derived_keys(const Call& call) {
  PREDA_CO_TRY(const auto state, co_await call.identities.latest(call.deadline()));
  api::KeyList list;
  for (const access::Record* record : state->list(access::records::kKeys)) {
    if (!record->key().origin().sources().empty())
      list.keys.push_back(with_owner(call, *state, record->key()));
  }
  co_return list;
}

Task<Result<api::Key>> store_new_key(const Call& call, std::string id, api::ImportKey request) {
  api::Key created;
  AccountEdit edit = [&](AccountEditor& editor) -> Result<void> {
    if (access::get_key(editor.state(), id)) return access::already_exists("access key", id);
    PREDA_TRY(const access::Record* record, editor.put_key(id, request));
    created = with_owner(call, editor.state(), record->key());
    return {};
  };
  const std::string account = request.account.value_or(api::kFirstAccount);
  PREDA_CO_CHECK(co_await edit_account(call, account, std::move(edit)));
  log_key_change("created an access key", call, id);
  co_return created;
}

Task<Result<api::KeyWithSecret>> create_key(const Call& call, api::CreateKey request) {
  PREDA_CO_TRY(const auto generated, access::generate_key());
  const api::ImportKey complete{std::move(request), generated.secret()};
  PREDA_CO_TRY(api::Key key, co_await store_new_key(call, generated.id(), complete));
  api::KeyWithSecret body{std::move(key), generated.secret()};
  co_return body;
}

Task<Result<api::Key>> import_key(const Call& call, api::ImportKey request) {
  return store_new_key(call, call.parameters[0], std::move(request));
}

Task<Result<api::KeyWithSecret>> copy_key(const Call& call, api::CopyKey request) {
  PREDA_CO_TRY(const auto generated, access::generate_key());
  std::optional<BucketPolicies> buckets;
  if (request.policy) {
    PREDA_CO_TRY(buckets, co_await load_bucket_policies(call));
  }
  api::Key created;
  access::Edit edit = [&](access::Transaction& transaction) -> Result<void> {
    PREDA_TRY(const access::Record* record,
              access::get_key(transaction.state(), call.parameters[0]));
    const access::pb::AccessKey& original = record->key();
    access::pb::AccessKey key = generated;
    key.set_description(request.description.value_or(original.description()));
    key.set_policy(request.policy.value_or(original.policy()));
    key.set_expires_ms(request.expires_ms.value_or(original.expires_ms()));
    if (access::has_expired(key.expires_ms(), transaction.now_ms()))
      return make_error(ErrorCode::InvalidArgument,
                        "the new key would have expired already. Specify an expiry in the future");
    if (buckets && key.policy() != original.policy()) {
      PREDA_CHECK(check_user_is_replaceable(transaction.state(), original, *buckets));
    }
    PREDA_TRY(record, access::create_key_like(transaction, original, std::move(key)));
    created = with_owner(call, transaction.state(), record->key());
    return {};
  };
  PREDA_CO_CHECK(co_await edit_identities(call, std::move(edit)));
  log_key_change("created an access key", call, generated.id());
  api::KeyWithSecret body{std::move(created), generated.secret()};
  co_return body;
}

// Returns the key, followed by the other keys that the change affects.
Result<std::vector<api::Key>> apply_key_permissions(const Call& call,
                                                    access::Transaction& transaction,
                                                    const api::KeyPermissions& request) {
  const access::AccessState& state = transaction.state();
  const std::string& id = call.parameters[0];
  PREDA_TRY(const access::Record* before, access::get_key(state, id));
  if (request.if_policy && *request.if_policy != before->key().policy())
    return make_error(ErrorCode::Conflict, "another client has changed the permissions of key " +
                                               id + ". Load them again, and repeat your change");
  const bool changes_user = access::shares_permissions_with_user(state, before->key());
  PREDA_CHECK(access::set_key_permissions(transaction, id, request.policy));
  PREDA_TRY(const access::Record* after, access::get_key(state, id));
  std::vector<api::Key> keys{with_owner(call, state, after->key())};
  if (!changes_user) return keys;
  for (const access::Record* other :
       access::keys_of(state, after->key().account(), after->key().user())) {
    if (other != after) keys.push_back(with_owner(call, state, other->key()));
  }
  return keys;
}

Task<Result<api::ChangedKey>> change_key_permissions(const Call& call,
                                                     api::KeyPermissions request) {
  if (request.policy.empty())
    co_return make_error(ErrorCode::InvalidArgument,
                         "the permissions are empty. To block the key, disable it");
  std::vector<api::Key> keys;
  access::AccessState changed;
  access::Edit edit = [&](access::Transaction& transaction) -> Result<void> {
    PREDA_TRY(keys, apply_key_permissions(call, transaction, request));
    changed = transaction.state();
    return {};
  };
  if (request.dry_run == true) {
    PREDA_CO_TRY(const auto state, co_await call.identities.latest(call.deadline()));
    access::Transaction discarded{state, call.env.clock.wall_now(), call.env.random};
    PREDA_CO_CHECK(with_admin_error(edit(discarded)));
  } else {
    PREDA_CO_CHECK(co_await edit_identities(call, std::move(edit)));
    log_key_change("changed the permissions of an access key", call, call.parameters[0]);
  }
  co_await add_key_access(call, changed, keys);
  api::ChangedKey body{keys.front(), {keys.begin() + 1, keys.end()}};
  co_return body;
}

Task<Result<void>> remove_key(const Call& call) {
  const Result<void> removed = co_await call.keys.remove(call.parameters[0], call.deadline());
  if (removed) log_key_change("removed an access key", call, call.parameters[0]);
  co_return removed;
}

Task<Result<api::Key>> set_key_enabled(const Call& call, bool is_enabled) {
  PREDA_CO_TRY(const auto key,
               co_await call.keys.set_enabled(call.parameters[0], is_enabled, call.deadline(),
                                              call.caller.identity.get()));
  log_key_change(is_enabled ? "enabled an access key" : "disabled an access key", call, key.id);
  api::Key body = key_body(key);
  if (!is_enabled) co_return body;
  // The change is committed, so a failed read only omits the field.
  const auto state = co_await call.identities.latest(call.deadline());
  if (!state) co_return body;
  if (const auto record = access::get_key(**state, key.id))
    body.owner_disabled = with_owner(call, **state, (*record)->key()).owner_disabled;
  co_return body;
}
Task<Result<api::Key>> enable_key(const Call& call) { return set_key_enabled(call, true); }
Task<Result<api::Key>> disable_key(const Call& call) { return set_key_enabled(call, false); }

Task<Result<api::KeyWithSecret>> rotate_key(const Call& call) {
  PREDA_CO_TRY(const auto key, co_await call.keys.rotate(call.parameters[0], call.deadline(),
                                                         call.caller.identity.get()));
  log_key_change("rotated an access key", call, key.id);
  co_return with_secret(key);
}

// Returns the record as it was before.
Result<const access::Record*> revoke_source(access::Transaction& transaction,
                                            const api::Revocation& request) {
  if (request.key) {
    PREDA_TRY(const access::Record* record, access::get_key(transaction.state(), *request.key));
    access::pb::AccessKey key = record->key();
    key.set_is_enabled(false);
    PREDA_CHECK(access::update_key(transaction, std::move(key)));
    return record;
  }
  PREDA_TRY(const access::Record* owner,
            access::get_account(transaction.state(), request.account.value_or(api::kFirstAccount)));
  AccountEditor editor{transaction, owner->account.id};
  const auto kind = request.user ? access::Entity::USER : access::Entity::ROLE;
  const std::string name = request.user.value_or(request.role.value_or(""));
  PREDA_TRY(const access::Record* record, editor.get(kind, name));
  if (request.user && request.keep_user == true) {
    api::UserSettings settings;
    settings.enabled = false;
    PREDA_CHECK(editor.put_principal(kind, name, settings));
    return record;
  }
  PREDA_CHECK(request.user ? editor.remove(kind, name) : editor.revoke_sessions(name));
  return record;
}

Task<Result<api::KeyList>> revoke_derived(const Call& call, api::Revocation request) {
  if ((request.key ? 1 : 0) + (request.user ? 1 : 0) + (request.role ? 1 : 0) != 1)
    co_return make_error(ErrorCode::InvalidArgument, "specify exactly one of key, user and role");
  api::KeyList disabled;
  std::string source_name;
  access::Edit edit = [&](access::Transaction& transaction) -> Result<void> {
    PREDA_TRY(const access::Record* source, revoke_source(transaction, request));
    PREDA_TRY(const auto ids, access::disable_derived_keys(transaction, *source));
    source_name = source->name;
    disabled = {};
    for (const std::string& id : ids) {
      PREDA_TRY(const access::Record* record, access::get_key(transaction.state(), id));
      disabled.keys.push_back(with_owner(call, transaction.state(), record->key()));
    }
    return {};
  };
  PREDA_CO_CHECK(co_await edit_identities(call, std::move(edit)));
  telemetry::log_info("revoked an identity", {{"record", source_name}, {"by", call.caller.name()}});
  for (const api::Key& key : disabled.keys)
    log_key_change("disabled an access key", call, key.access_key_id);
  co_return disabled;
}

// The routes of one user's keys. Their parameters are the account, the user and the key id.
Task<Result<api::KeyList>> fetch_user_keys(const Call& call, bool with_access) {
  PREDA_CO_TRY(const auto state, co_await call.identities.latest(call.deadline()));
  PREDA_CO_TRY(const access::Record* owner, access::get_account(*state, call.parameters[0]));
  PREDA_CO_TRY(const access::Record* user, get_named_entity(*state, access::Entity::USER,
                                                            owner->account.id, call.parameters[1]));
  api::KeyList list;
  for (const access::Record* key : access::keys_of(*state, owner->account.id, user->entity().id()))
    list.keys.push_back(with_owner(call, *state, key->key()));
  if (with_access) co_await add_key_access(call, *state, list.keys);
  co_return co_await with_last_use(call, std::move(list));
}
Task<Result<api::KeyList>> list_user_keys(const Call& call) { return fetch_user_keys(call, true); }

Task<Result<api::KeyWithSecret>> create_user_key(const Call& call, api::CreateUserKey request) {
  return create_key(call, {.description = std::move(request.description),
                           .account = call.parameters[0],
                           .user = call.parameters[1],
                           .policy = std::move(request.policy),
                           .expires_ms = request.expires_ms});
}

Task<Result<api::Key>> find_user_key(const Call& call) {
  PREDA_CO_TRY(const api::KeyList list, co_await fetch_user_keys(call, false));
  const auto key = std::ranges::find(list.keys, call.parameters[2], &api::Key::access_key_id);
  if (key == list.keys.end()) co_return access::not_found("access key", call.parameters[2]);
  co_return *key;
}

Task<Result<void>> remove_user_key(const Call& call) {
  PREDA_CO_TRY(const api::Key key, co_await find_user_key(call));
  PREDA_CO_CHECK(co_await call.keys.remove(key.access_key_id, call.deadline()));
  log_key_change("removed an access key", call, key.access_key_id);
  co_return Result<void>{};
}

Task<Result<api::Key>> change_user_key(const Call& call) {
  PREDA_CO_TRY(api::Key key, co_await find_user_key(call));
  key.enabled = call.parameters[3] == "enable";
  PREDA_CO_CHECK(co_await call.keys.set_enabled(key.access_key_id, key.enabled, call.deadline(),
                                                call.caller.identity.get()));
  log_key_change(key.enabled ? "enabled an access key" : "disabled an access key", call,
                 key.access_key_id);
  co_return key;
}

}  // namespace

std::span<const Route> key_routes() {
  constexpr RouteOptions kRootOnly{.sessions = Sessions::root};
  constexpr RouteOptions kNewKey{
      .status = 201, .body_bytes_max = kPolicyRequestMaxBytes, .sessions = Sessions::root};
  static constexpr std::array kRoutes{
      route<list_keys>(api::kListKeys, Audience::operators, "predastore:ListKeys",
                       "List the S3 access keys, without their secrets."),
      route<list_derived_keys>(api::kListDerivedKeys, Audience::operators, "predastore:ListKeys",
                               "List the keys that other credentials have created. Omits their "
                               "effective access and their last use."),
      route<create_key>(
          api::kCreateKey, Audience::operators, "predastore:CreateKey",
          "Create an access key. All nodes accept it within 5 s.",
          {.status = 201, .body_bytes_max = kPolicyRequestMaxBytes, .sessions = Sessions::root}),
      route<copy_key>(api::kCopyKey, Audience::operators, "predastore:CreateKey",
                      "Create an access key with the settings of another, which is not changed.",
                      kNewKey),
      route<import_key>(api::kImportKey, Audience::operators, "predastore:ImportKey",
                        "Add an access key with an existing id and secret.", kNewKey),
      route<change_key_permissions>(
          api::kSetKeyPermissions, Audience::operators, "predastore:SetKeyPermissions",
          "Replace a key's policy. A generated user that shares it changes too, with its keys.",
          {.body_bytes_max = kPolicyRequestMaxBytes, .sessions = Sessions::root}),
      route<remove_key>(api::kRemoveKey, Audience::operators, "predastore:RemoveKey",
                        "Remove an access key. All nodes reject it within 5 s.",
                        {.status = 204, .sessions = Sessions::root}),
      route<enable_key>(api::kEnableKey, Audience::operators, "predastore:EnableKey",
                        "Enable a disabled access key.", kRootOnly),
      route<disable_key>(api::kDisableKey, Audience::operators, "predastore:DisableKey",
                         "Disable an access key. All nodes reject it within 5 s.", kRootOnly),
      route<rotate_key>(api::kRotateKey, Audience::operators, "predastore:RotateKey",
                        "Generate a new secret. All nodes reject the old one within 5 s.",
                        kRootOnly),
      route<revoke_derived>(api::kRevokeDerived, Audience::operators, "predastore:RevokeDerived",
                            "Revoke a key, user or role together with its derived keys. Returns "
                            "the derived keys that it has disabled.",
                            kRootOnly),
      route<list_user_keys>(api::kListUserKeys, Audience::operators, "predastore:ListUserKeys",
                            "List a user's access keys.", kAccessRead),
      route<create_user_key>(api::kCreateUserKey, Audience::operators, "predastore:CreateUserKey",
                             "Create an access key for a user.", kNewKey),
      route<remove_user_key>(api::kRemoveUserKey, Audience::operators, "predastore:RemoveUserKey",
                             "Remove a user's access key.", kAccessChange),
      route<change_user_key>(api::kChangeUserKey, Audience::operators, "predastore:ChangeUserKey",
                             "Enable or disable a user's access key.", kRootOnly),
  };
  return kRoutes;
}

}  // namespace predastore::admin
