#include <fmt/format.h>

#include <array>
#include <utility>

#include "access/identity/principals.h"
#include "access/rules/entities.h"
#include "access/rules/keys.h"
#include "access/rules/skipped_policies.h"
#include "base/reason.h"
#include "minio_admin/policy_documents.h"
#include "minio_admin/requests.h"
#include "minio_admin/route.h"
#include "minio_admin/routes/keys.h"
#include "s3wire/sigv4.h"

namespace predastore::minio_admin {
namespace {

// The owner of service accounts.
struct Parent {
  std::string name;  // for root: the id of a root key
  std::string id;    // empty for root

  Arguments arguments() const { return id.empty() ? Arguments{} : Arguments{{"UserName", name}}; }
  bool has_service_account(const pb::AccessKey& key) const {
    return id.empty() ? key.is_service_account() : key.id() != name;
  }
};

struct ServiceAccount {
  Parent parent;
  pb::AccessKey key;
};

bool is_root_caller(const Call& call) { return call.caller().type == access::Identity::Type::root; }

std::string root_name(const Call& call) {
  if (is_root_key(find_key(call, call.caller().access_key_id))) return call.caller().access_key_id;
  for (const Record* record : access::keys_of(call.state, call.account(), "")) {
    if (is_root_key(&record->key())) return record->key().id();
  }
  return "root";
}

// For any other caller, IAM would decide about the caller's own keys.
Result<Parent> authorize_on_root(const Call& call, std::string_view action) {
  if (!is_root_caller(call))
    return make_error(ErrorCode::Unauthorized, "only root can manage the access keys of root");
  PREDA_CHECK(call.authorize(action, {}));
  return Parent{root_name(call), ""};
}

Result<Parent> authorize_on_owner(const Call& call, std::string_view action,
                                  const std::string& user_name) {
  PREDA_CHECK(call.authorize(action, {{"UserName", user_name}}));
  PREDA_TRY(const Record* user, call.get(Entity::USER, user_name));
  return Parent{user_name, user->entity().id()};
}

// An empty name selects the caller.
Result<Parent> authorize_on_parent(const Call& call, std::string_view action,
                                   const std::string& name) {
  if (name.empty() ? is_root_caller(call) : is_root_key(find_key(call, name))) {
    const Record* user = call.find(Entity::USER, name);
    if (user == nullptr) return authorize_on_root(call, action);
    // An import gives the keys of MinIO's root to a user of that name.
    if (access::find_named(user->entity().tags(), access::kMinioNameTag) == nullptr)
      return invalid(name + " names both a user and a root key. Rename the user");
  }
  if (name.empty() && call.caller().type != access::Identity::Type::user)
    return invalid("a role has no access keys. Specify a user");
  return authorize_on_owner(call, action, name.empty() ? call.caller().name : name);
}

// Only a caller with the permission on all users learns that a key does not exist.
Result<Parent> authorize_on_key(const Call& call, std::string_view action,
                                const pb::AccessKey* key) {
  if (key == nullptr) {
    PREDA_CHECK(call.authorize(action, {{"UserName", "*"}}));
    return Parent{};
  }
  const Record* user = call.state.find_by_id(key->user());
  return user == nullptr ? authorize_on_root(call, action)
                         : authorize_on_owner(call, action, user->entity().name());
}

Result<ServiceAccount> authorize_on_service_account(const Call& call, std::string_view action) {
  PREDA_TRY(const std::string id, call.parameter("accessKey"));
  const pb::AccessKey* key = find_key(call, id);
  Result<Parent> parent = authorize_on_key(call, action, key);
  if (!parent)  // the original message names the owner
    return make_error(ErrorCode::Unauthorized,
                      fmt::format("User: {} is not authorized to perform: iam:{} on access key {}",
                                  call.caller().arn, action, id));
  if (is_root_key(key)) return root_key_is_protected(id);
  if (key != nullptr && parent->has_service_account(*key))
    return ServiceAccount{*std::move(parent), *key};
  return call.fail(
      "XMinioInvalidIAMCredentials",
      make_error(ErrorCode::NotFound, "the service account " + id + " does not exist"));
}

// No expiry is the start of 1970.
std::string expiration_of(const pb::AccessKey& key) {
  return s3::iso8601(WallTime{std::chrono::milliseconds{key.expires_ms()}});
}

Result<void> check_parent_is_enabled(const Call& call, const Parent& parent) {
  const Record* user = call.state.find_by_id(parent.id);
  if (user == nullptr ||
      is_user_enabled(user->entity(), access::keys_of(call.state, call.account(), parent.id)))
    return {};
  return invalid("the user " + parent.name + " is disabled. Enable it first");
}

Result<void> set_key_policy(const Call& call, const std::string& text, pb::AccessKey& key) {
  PolicyDocument document;
  if (!text.empty()) {
    PREDA_TRY(document, translate_policy(text));
    // The transaction omits this check once a key has inherited the caller's limits.
    PREDA_TRY(const auto compiled, access::compile_policy(document.translated));
    if (const auto problem = access::find_ineffective_denial(*compiled, call.state))
      return make_error(Reason::malformed_policy, *problem);
  }
  key.set_policy(document.translated);
  key.set_minio_policy(document.original);
  call.audit("policy", document.translated);
  return {};
}

Result<void> apply_key_request(const Call& call, const KeyRequest& request,
                               ServiceAccount& target) {
  pb::AccessKey& key = target.key;
  if (!request.secret.empty()) key.set_secret(request.secret);
  if (!request.name.empty()) key.set_name(request.name);
  if (!request.description.empty()) key.set_description(request.description);
  if (request.is_enabled.has_value()) {
    key.set_is_enabled(*request.is_enabled);
    key.clear_is_disabled_with_user();
    call.audit("status", key.is_enabled() ? "on" : "off");
  }
  if (request.expires_ms) {
    if (*request.expires_ms != 0 && *request.expires_ms <= call.now_ms)
      return invalid("the expiration must be in the future");
    key.set_expires_ms(*request.expires_ms);
    call.audit("expiration", expiration_of(key));
  }
  if (request.policy) {
    PREDA_CHECK(set_key_policy(call, *request.policy, key));
  }
  return key.is_enabled() ? check_parent_is_enabled(call, target.parent) : Result<void>{};
}

Result<void> add_service_account(const Call& call) {
  PREDA_TRY(const KeyRequest request, parse_new_key_request(call.request.body));
  ServiceAccount added;
  PREDA_TRY(added.parent, authorize_on_parent(call, "CreateAccessKey", request.user));
  call.audit("targetUser", added.parent.name);
  if (call.find(Entity::USER, request.id) != nullptr)
    return call.fail("XMinioIAMServiceAccountNotAllowed",
                     invalid(request.id + " is the name of a user. Choose another access key"));
  PREDA_TRY(added.key, access::generate_key());
  if (!request.id.empty()) added.key.set_id(request.id);
  added.key.set_user(added.parent.id);
  added.key.set_is_service_account(true);
  PREDA_CHECK(apply_key_request(call, request, added));
  PREDA_TRY(const Record* stored, add_key(call, added.parent.arguments(), added.key));
  json::object result;
  json::object& credentials = result["credentials"].emplace_object();
  credentials["accessKey"] = stored->key().id();
  credentials["secretKey"] = stored->key().secret();
  credentials["expiration"] = expiration_of(stored->key());
  call.respond(result);
  return {};
}

Result<void> authorize_key_update(const Call& call) {
  PREDA_CHECK(authorize_on_service_account(call, "UpdateAccessKey"));
  return {};
}

Result<void> update_service_account(const Call& call) {
  PREDA_TRY(ServiceAccount target, authorize_on_service_account(call, "UpdateAccessKey"));
  PREDA_TRY(const KeyRequest request, parse_key_update_request(call.request.body));
  PREDA_CHECK(apply_key_request(call, request, target));
  if (!request.secret.empty() || request.policy || request.expires_ms) {
    PREDA_CHECK(authorize_replacement(call, target.parent.arguments(), target.key));
  }
  if (!request.secret.empty()) call.audit("secretKey", "(replaced)");
  call.response.status = 204;
  return store_key(call, target.key);
}

Result<void> delete_service_account(const Call& call) {
  PREDA_TRY(const ServiceAccount target, authorize_on_service_account(call, "DeleteAccessKey"));
  Arguments arguments = target.parent.arguments();
  arguments.emplace_back("AccessKeyId", target.key.id());
  call.response.status = 204;
  return call.perform("DeleteAccessKey", arguments);
}

json::object describe_key(const Parent& parent, const pb::AccessKey& key) {
  json::object info;
  info["accessKey"] = key.id();
  info["parentUser"] = parent.name;
  info["accountStatus"] = key.is_enabled() ? "on" : "off";
  info["impliedPolicy"] = key.policy().empty();
  if (!key.name().empty()) info["name"] = key.name();
  if (!key.description().empty()) info["description"] = key.description();
  info["expiration"] = expiration_of(key);
  return info;
}

json::array describe_keys(const Parent& parent, const Records& keys) {
  json::array list;
  for (const Record* record : keys) {
    if (parent.has_service_account(record->key()))
      list.emplace_back(describe_key(parent, record->key()));
  }
  return list;
}

Result<void> show_service_account(const Call& call) {
  PREDA_TRY(const ServiceAccount target, authorize_on_service_account(call, "ListAccessKeys"));
  const pb::AccessKey& key = target.key;
  json::object info = describe_key(target.parent, key);
  if (key.expires_ms() == 0) info.erase("expiration");
  info["policy"] = key.minio_policy().empty() ? key.policy() : key.minio_policy();
  info["userType"] = "Service Account";
  info["userProvider"] = "builtin";
  call.respond(info);
  return {};
}

Result<void> list_service_accounts(const Call& call) {
  PREDA_TRY(const Parent parent,
            authorize_on_parent(call, "ListAccessKeys", call.request.query.get("user")));
  json::object result;
  result["accounts"] =
      describe_keys(parent, access::keys_of(call.state, call.account(), parent.id));
  call.respond(result);
  return {};
}

Result<std::vector<Parent>> authorize_on_listed_parents(const Call& call) {
  std::vector<std::string> names = call.parameter_values("users");
  std::vector<Parent> parents;
  const bool lists_all = call.request.query.get("all") == "true";
  if (lists_all) {
    PREDA_CHECK(call.authorize("ListUsers", {}));
    for (const Record* user : access::list_entities(call.state, Entity::USER, call.account())) {
      PREDA_TRY(parents.emplace_back(),
                authorize_on_owner(call, "ListAccessKeys", user->entity().name()));
    }
  }
  if (lists_all ? is_root_caller(call) : names.empty()) names.emplace_back();
  for (const std::string& name : names) {
    PREDA_TRY(parents.emplace_back(), authorize_on_parent(call, "ListAccessKeys", name));
  }
  return parents;
}

Result<void> list_access_keys(const Call& call) {
  PREDA_TRY(const std::vector<Parent> parents, authorize_on_listed_parents(call));
  PREDA_TRY(const std::string type, call.parameter("listType"));
  if (type == "sts-only")
    return make_error(ErrorCode::Unsupported,
                      "cannot list temporary credentials, because they are not stored");
  if (type != "all" && type != "svcacc-only" && type != "users-only")
    return invalid("listType must be all, svcacc-only or users-only");
  auto keys = keys_by_user(call);
  json::object result;
  for (const Parent& parent : parents) {
    // Root and an imported user can have the same name.
    json::object& entry = result.emplace(parent.name, json::object{}).first->value().get_object();
    if (type == "users-only") continue;
    json::array& listed =
        entry.emplace("serviceAccounts", json::array{}).first->value().get_array();
    for (const json::value& key : describe_keys(parent, keys[parent.id])) listed.push_back(key);
  }
  call.respond(result);
  return {};
}

}  // namespace

std::span<const IdentityRoute> service_account_routes() {
  static constexpr auto kRoutes = std::to_array<IdentityRoute>({
      {"PUT", "add-service-account", "MinioAddServiceAccount", "CreateAccessKey",
       add_service_account, Encrypted::both},
      {"POST", "update-service-account", "MinioUpdateServiceAccount", "UpdateAccessKey",
       update_service_account, Encrypted::request, authorize_key_update},
      {"DELETE", "delete-service-account", "MinioDeleteServiceAccount", "DeleteAccessKey",
       delete_service_account},
      {"GET", "info-service-account", "MinioGetServiceAccount", "ListAccessKeys",
       show_service_account, Encrypted::response},
      {"GET", "info-access-key", "MinioGetServiceAccount", "ListAccessKeys", show_service_account,
       Encrypted::response},
      {"GET", "list-service-accounts", "MinioListServiceAccounts", "ListAccessKeys",
       list_service_accounts, Encrypted::response},
      {"GET", "list-access-keys-bulk", "MinioListAccessKeys", "ListAccessKeys", list_access_keys,
       Encrypted::response},
  });
  return kRoutes;
}

}  // namespace predastore::minio_admin
