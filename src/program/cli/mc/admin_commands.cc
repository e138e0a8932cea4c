#include <fmt/ranges.h>

#include <array>

#include "base/parse.h"
#include "cli/mc/session.h"
#include "env/text_file.h"
#include "minio_admin/encrypted_body.h"

namespace predastore::cli::mc {
namespace {

struct AdminCall {
  const char* method;
  std::string route;
  const char* subject = nullptr;  // the query parameter for the argument after the alias
  s3client::Fields query{};
  std::string body{};
  json::object secret_body{};  // is encrypted, and replaces `body`
};

// The first argument is the alias. Returns the decrypted response.
Result<json::object> call_admin(Session& session, AdminCall call) {
  PREDA_TRY(const Remote server, session.remote(session.arguments[0], Api::admin));
  const crypto::Secret password{server.client->options().credentials.secret_access_key};
  if (call.subject != nullptr) call.query[call.subject] = session.arguments[1];
  if (!call.secret_body.empty()) {
    PREDA_TRY(const auto parameters, minio_admin::generate_key_parameters());
    PREDA_TRY(const auto key, minio_admin::derive_key(password, parameters));
    PREDA_TRY(call.body, minio_admin::encrypt_body(key, json::serialize(call.secret_body)));
  }
  const s3client::Request request{call.method,
                                  "/minio/admin/v3/" + call.route,
                                  call.query,
                                  {},
                                  Buffer::take(std::move(call.body))};
  PREDA_TRY(const auto response,
            session.send(*server.client, request, "XMinioAdminPolicyChangeAlreadyApplied"));
  const std::string_view body = response.body.text();
  if (auto plain = parse_object(body.empty() ? "{}" : body, {})) return plain;
  PREDA_TRY(const auto parameters, minio_admin::read_key_parameters(body));
  PREDA_TRY(const auto key, minio_admin::derive_key(password, parameters));
  PREDA_TRY(const std::string text, minio_admin::decrypt_body(key, body));
  return parse_object(text, "the response");
}

Result<void> change(Session& session, const char* done, AdminCall call) {
  PREDA_CHECK(call_admin(session, std::move(call)));
  return print_line("{} `{}` successfully.", done, session.arguments[1]);
}

Result<void> add_user(Session& session) {
  AdminCall call{"PUT", "add-user", "accessKey"};
  call.secret_body = {{"secretKey", session.arguments[2]}, {"status", "enabled"}};
  return change(session, "Added user", std::move(call));
}

Result<void> remove_user(Session& session) {
  return change(session, "Removed user", {"DELETE", "remove-user", "accessKey"});
}

template <bool kEnables>
Result<void> set_user_status(Session& session) {
  AdminCall call{"PUT", "set-user-status", "accessKey"};
  call.query["status"] = kEnables ? "enabled" : "disabled";
  return change(session, kEnables ? "Enabled user" : "Disabled user", std::move(call));
}

Result<void> show_user(Session& session) {
  PREDA_TRY(json::object user, call_admin(session, {"GET", "user-info", "accessKey"}));
  std::string groups = user["memberOf"].is_array() ? json::serialize(user["memberOf"]) : "[]";
  std::erase(groups, '"');
  PREDA_CHECK(print_line("AccessKey: {}", session.arguments[1]));
  PREDA_CHECK(print_line("Status: {}", text_at(user, "status")));
  PREDA_CHECK(print_line("PolicyName: {}", text_at(user, "policyName")));
  return print_line("MemberOf: {}", groups);
}

Result<void> list_users(Session& session) {
  PREDA_TRY(const json::object users, call_admin(session, {"GET", "list-users"}));
  for (const auto& user : users) {
    PREDA_CHECK(print_line("{:9}  {:20}  {:20}", text_at(user.value(), "status"), user.key_c_str(),
                           text_at(user.value(), "policyName")));
  }
  return {};
}

Result<void> add_service_account(Session& session) {
  AdminCall call{"PUT", "add-service-account"};
  call.secret_body = {{"targetUser", session.arguments[1]},
                      {"accessKey", session.flag("access-key")},
                      {"secretKey", session.flag("secret-key")},
                      {"name", session.flag("name")},
                      {"description", session.flag("description")}};
  if (session.has("policy")) {
    PREDA_TRY(const std::string text, load_text(session.flag("policy")));
    PREDA_TRY(const json::object policy, parse_object(text, session.flag("policy")));
    // The server would give the key all permissions of its user.
    if (!policy.contains("Statement")) return invalid("the policy has no statements");
    call.secret_body["policy"] = policy;
  }
  PREDA_TRY(json::object added, call_admin(session, std::move(call)));
  PREDA_CHECK(print_line("Access Key: {}", text_at(added["credentials"], "accessKey")));
  return print_line("Secret Key: {}", text_at(added["credentials"], "secretKey"));
}

Result<void> show_service_account(Session& session) {
  PREDA_TRY(const json::object key,
            call_admin(session, {"GET", "info-service-account", "accessKey"}));
  PREDA_CHECK(print_line("AccessKey: {}", session.arguments[1]));
  PREDA_CHECK(print_line("ParentUser: {}", text_at(key, "parentUser")));
  return print_line("Status: {}", text_at(key, "accountStatus"));
}

Result<void> list_service_accounts(Session& session) {
  PREDA_TRY(json::object all, call_admin(session, {"GET", "list-service-accounts", "user"}));
  if (!all["accounts"].is_array()) return {};
  for (const json::value& key : all["accounts"].get_array()) {
    PREDA_CHECK(print_line("{}", text_at(key, "accessKey")));
  }
  return {};
}

Result<void> remove_service_account(Session& session) {
  return change(session, "Removed service account",
                {"DELETE", "delete-service-account", "accessKey"});
}

Result<void> create_policy(Session& session) {
  AdminCall call{"PUT", "add-canned-policy", "name"};
  PREDA_TRY(call.body, load_text(session.arguments[2]));
  return change(session, "Created policy", std::move(call));
}

Result<void> remove_policy(Session& session) {
  return change(session, "Removed policy", {"DELETE", "remove-canned-policy", "name"});
}

Result<void> show_policy(Session& session) {
  AdminCall call{"GET", "info-canned-policy", "name"};
  call.query.emplace("v", "2");
  PREDA_TRY(const json::object policy, call_admin(session, std::move(call)));
  return print_line("{}", printable_json(json::serialize(policy)));
}

Result<void> list_policies(Session& session) {
  PREDA_TRY(const json::object policies, call_admin(session, {"GET", "list-canned-policies"}));
  for (const auto& policy : policies) {
    PREDA_CHECK(print_line("{}", policy.key_c_str()));
  }
  return {};
}

template <bool kAttaches>
Result<void> change_attachments(Session& session) {
  const auto names = std::span{session.arguments}.subspan(1);
  AdminCall call{"POST", kAttaches ? "idp/builtin/policy/attach" : "idp/builtin/policy/detach"};
  call.secret_body = {{"policies", json::array(names.begin(), names.end())},
                      {"user", session.flag("user")},
                      {"group", session.flag("group")}};
  PREDA_CHECK(call_admin(session, std::move(call)));
  PREDA_CHECK(
      print_line("{} Policies: [{}]", kAttaches ? "Attached" : "Detached", fmt::join(names, " ")));
  return print_line("{} {}: {}", kAttaches ? "To" : "From", session.has("user") ? "User" : "Group",
                    session.flag("user") + session.flag("group"));
}

Result<void> set_attachments(Session& session) {
  std::string_view holder = session.arguments[2];
  const std::string_view kind = take_until(holder, '=');
  if (kind != "user" && kind != "group") return invalid("specify user=NAME or group=NAME");
  AdminCall call{"PUT", "set-user-or-group-policy", "policyName"};
  call.query["userOrGroup"] = holder;
  call.query["isGroup"] = kind == "group" ? "true" : "false";
  return change(session, "Set policy", std::move(call));
}

}  // namespace

std::span<const CommandRow> admin_commands() {
  static constexpr auto kRows = std::to_array<CommandRow>({
      {"admin user add", "ALIAS USER SECRET", add_user},
      {"admin user rm,admin user remove", "ALIAS USER", remove_user},
      {"admin user enable", "ALIAS USER", set_user_status<true>},
      {"admin user disable", "ALIAS USER", set_user_status<false>},
      {"admin user info", "ALIAS USER", show_user},
      {"admin user ls,admin user list", "ALIAS", list_users},
      {"admin user svcacct add", "ALIAS USER", add_service_account,
       "access-key secret-key policy name description"},
      {"admin user svcacct info", "ALIAS KEY", show_service_account},
      {"admin user svcacct ls,admin user svcacct list", "ALIAS USER", list_service_accounts},
      {"admin user svcacct rm,admin user svcacct remove", "ALIAS KEY", remove_service_account},
      {"admin policy create,admin policy add", "ALIAS POLICY FILE", create_policy},
      {"admin policy rm,admin policy remove", "ALIAS POLICY", remove_policy},
      {"admin policy info", "ALIAS POLICY", show_policy},
      {"admin policy ls,admin policy list", "ALIAS", list_policies},
      {"admin policy attach", "ALIAS POLICY...", change_attachments<true>, "user group"},
      {"admin policy detach", "ALIAS POLICY...", change_attachments<false>, "user group"},
      {"admin policy set", "ALIAS POLICY user=NAME|group=NAME", set_attachments},
  });
  return kRows;
}

}  // namespace predastore::cli::mc
