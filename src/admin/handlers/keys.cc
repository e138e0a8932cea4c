#include "admin/api/keys.h"

#include "admin/route.h"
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

Task<Result<api::KeyList>> list_keys(const Call& call) {
  PREDA_CO_TRY(const auto keys, co_await call.keys.list(call.deadline()));
  api::KeyList list;
  for (const access::AccessKey& key : keys) list.keys.push_back(key_body(key));
  co_return list;
}

Task<Result<api::KeyWithSecret>> create_key(const Call& call, api::CreateKey request) {
  PREDA_CO_TRY(access::AccessKey key, access::make_access_key());
  key.description = std::move(request.description);
  key.created_ms = key.changed_ms = call.env.clock.wall_now().time_since_epoch().count();
  PREDA_CO_CHECK(co_await call.keys.create(key, call.deadline()));
  log_key_change("created an access key", call, key.id);
  co_return with_secret(key);
}

Task<Result<void>> remove_key(const Call& call) {
  const Result<void> removed = co_await call.keys.remove(call.parameters[0], call.deadline());
  if (removed) log_key_change("removed an access key", call, call.parameters[0]);
  co_return removed;
}

Task<Result<api::Key>> set_key_enabled(const Call& call, bool is_enabled) {
  PREDA_CO_TRY(const auto key,
               co_await call.keys.set_enabled(call.parameters[0], is_enabled, call.deadline()));
  log_key_change(is_enabled ? "enabled an access key" : "disabled an access key", call, key.id);
  co_return key_body(key);
}
Task<Result<api::Key>> enable_key(const Call& call) { return set_key_enabled(call, true); }
Task<Result<api::Key>> disable_key(const Call& call) { return set_key_enabled(call, false); }

Task<Result<api::KeyWithSecret>> rotate_key(const Call& call) {
  PREDA_CO_TRY(const auto key, co_await call.keys.rotate(call.parameters[0], call.deadline()));
  log_key_change("rotated an access key", call, key.id);
  co_return with_secret(key);
}

}  // namespace

std::span<const Route> key_routes() {
  static constexpr std::array kRoutes{
      route<list_keys>(api::kListKeys, Audience::operators, "predastore:ListKeys",
                       "List the S3 access keys, without their secrets."),
      route<create_key>(api::kCreateKey, Audience::operators, "predastore:CreateKey",
                        "Create an access key. All nodes accept it within 5 s.", {.status = 201}),
      route<remove_key>(api::kRemoveKey, Audience::operators, "predastore:RemoveKey",
                        "Remove an access key. All nodes reject it within 5 s.", {.status = 204}),
      route<enable_key>(api::kEnableKey, Audience::operators, "predastore:EnableKey",
                        "Enable a disabled access key."),
      route<disable_key>(api::kDisableKey, Audience::operators, "predastore:DisableKey",
                         "Disable an access key. All nodes reject it within 5 s."),
      route<rotate_key>(api::kRotateKey, Audience::operators, "predastore:RotateKey",
                        "Generate a new secret. All nodes reject the old one within 5 s."),
  };
  return kRoutes;
}

}  // namespace predastore::admin
