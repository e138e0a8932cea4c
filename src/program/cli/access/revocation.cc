#include "cli/access/revocation.h"

#include <fmt/format.h>

#include <algorithm>

#include "cli/access/inputs.h"
#include "cli/cluster/answer_fields.h"

namespace predastore::cli {
namespace {

std::string describe_derived_key(const api::Key& key) {
  return fmt::format("key {} of {}/{}, created by {}", key.access_key_id, key.account.value_or("-"),
                     key.user.value_or("(root)"), key.created_by.value_or("-"));
}

// For a suspended key. True if in doubt.
bool returns_with_sign_in(const AccessArguments& given, const api::Key& key) {
  if (!key.account || !key.user) return false;
  const auto owner = call_cluster(given.cluster, api::kGetUser, {*key.account, *key.user});
  return owner.exit_code != kExitOk || (owner.body.person && owner.body.disabled != true);
}

void warn_of_derived_keys(const AccessArguments& given, const std::string& source_id) {
  auto list = call_cluster_quietly(given.cluster, api::kListDerivedKeys);
  if (!list) {  // a node of an older release has only the slower route
    auto reply = call_cluster(given.cluster, api::kListKeys);
    if (reply.exit_code != kExitOk)
      fmt::print(stderr, "warning: failed to list the derived keys\n");
    list = std::move(reply.body);
  }
  for (const api::Key& key : list->keys) {
    if (!key.derived_from || std::ranges::count(*key.derived_from, source_id) == 0) continue;
    if (key.owner_disabled == true && !returns_with_sign_in(given, key)) continue;
    if (!key.enabled || (key.expires_ms && *key.expires_ms <= wall_now_ms())) continue;
    fmt::print(
        stderr,
        "warning: {}, is still enabled. To disable it, run `predastore key disable {} --derived`\n",
        describe_derived_key(key), key.access_key_id);
  }
}

int revoke_with_derived_keys(const AccessArguments& given, api::Revocation request,
                             const std::string& done) {
  request.account = given.account;
  return call_cluster(given.cluster, api::kRevokeDerived, {}, request)
      .print(given.cluster, [&done](const api::KeyList& disabled) {
        fmt::print("{}\n", printable(done));
        for (const api::Key& key : disabled.keys)
          fmt::print("disabled {}\n", describe_derived_key(key));
      });
}

template <class Request>
int revoke_entity(const AccessArguments& given, const api::EntityDetails& entity,
                  api::Endpoint<Request, api::Empty> change, const std::string& done,
                  const Request& request = {}) {
  const int code = given.confirm(
      call_cluster(given.cluster, change, {given.account, given.name}, request), done);
  if (code == kExitOk && entity.id) warn_of_derived_keys(given, *entity.id);
  return code;
}

// The id is read first, because a removed user has none.
template <class Request>
int revoke_entity(const AccessArguments& given, api::Endpoint<api::Empty, api::EntityDetails> get,
                  api::Endpoint<Request, api::Empty> change, const std::string& done,
                  const Request& request = {}) {
  const auto entity = call_cluster(given.cluster, get, {given.account, given.name});
  if (entity.exit_code != kExitOk) return entity.exit_code;
  return revoke_entity(given, entity.body, change, done, request);
}

int key_disable(const AccessArguments& given, bool disables_derived) {
  const std::string done = given.name + " is disabled";
  if (disables_derived) return revoke_with_derived_keys(given, {.key = given.name}, done);
  const int code =
      call_cluster(given.cluster, api::kDisableKey, {given.name})
          .print(given.cluster, [&done](const api::Key&) { fmt::print("{}\n", printable(done)); });
  if (code == kExitOk) warn_of_derived_keys(given, given.name);
  return code;
}

int user_disable(const AccessArguments& given, bool disables_derived) {
  const std::string done = "disabled user " + given.name;
  if (disables_derived)
    return revoke_with_derived_keys(given, {.user = given.name, .keep_user = true}, done);
  api::UserSettings request;
  request.enabled = false;
  return revoke_entity(given, api::kGetUser, api::kSetUser, done, request);
}

int user_remove(const AccessArguments& given, bool disables_derived) {
  const std::string done = "removed user " + given.name;
  const auto user = call_cluster(given.cluster, api::kGetUser, {given.account, given.name});
  if (user.exit_code != kExitOk) return user.exit_code;
  const int code = disables_derived ? revoke_with_derived_keys(given, {.user = given.name}, done)
                                    : revoke_entity(given, user.body, api::kRemoveUser, done);
  if (code == kExitOk) warn_of_bucket_policies(user.body);
  if (code == kExitOk && user.body.person)
    fmt::print(stderr,
               "warning: this person can sign in again, unless you remove their groups at the "
               "provider. Another person can also take the name, and with it what policies grant "
               "to that name. `predastore user disable` would have prevented both\n");
  return code;
}

int role_revoke(const AccessArguments& given, bool disables_derived) {
  const std::string done = "revoked the sessions of role " + given.name;
  if (disables_derived) return revoke_with_derived_keys(given, {.role = given.name}, done);
  return revoke_entity(given, api::kGetRole, api::kRevokeSessions, done);
}

void run_with_derived_flag(AccessCommand& command, int (*run)(const AccessArguments&, bool)) {
  command.runs(
      run, command.flag("--derived", "Also disable all keys that it has created, even indirectly"));
}

}  // namespace

void warn_of_bucket_policies(const api::EntityDetails& user) {
  if (!user.named_by_buckets) return;
  for (const std::string& bucket : *user.named_by_buckets)
    fmt::print(stderr,
               "warning: the policy of bucket {} still names the removed user {}, now as {}. That "
               "entry does not apply to a new user of the same name\n",
               bucket, printable(user.name), printable(user.id.value_or("an id")));
}

void run_as_key_disable(AccessCommand command) { run_with_derived_flag(command, key_disable); }
void run_as_user_disable(AccessCommand command) { run_with_derived_flag(command, user_disable); }
void run_as_user_rm(AccessCommand command) { run_with_derived_flag(command, user_remove); }
void run_as_role_revoke(AccessCommand command) { run_with_derived_flag(command, role_revoke); }

}  // namespace predastore::cli
