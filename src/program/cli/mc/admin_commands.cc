#include <fmt/ranges.h>

#include <array>

#include "base/parse.h"
#include "cli/mc/admin_call.h"
#include "s3wire/dates.h"

namespace predastore::cli::mc {
namespace {

Result<void> change(Session& session, const char* done, AdminCall call) {
  PREDA_CHECK(call_admin(session, std::move(call)));
  return session.print_line({}, "{} `{}` successfully.", done, session.arguments[1]);
}

Result<void> add_user(Session& session) {
  session.read_arguments(3);
  AdminCall call{"PUT", "add-user", "accessKey"};
  call.set_secret({{"secretKey", session.arguments[2]}, {"status", "enabled"}});
  PREDA_CHECK(change(session, "Added user", std::move(call)));
  if (session.arguments.size() == 3) return {};
  AdminCall attach{"PUT", "set-user-or-group-policy", "userOrGroup"};
  attach.query = {{"policyName", session.arguments[3]}, {"isGroup", "false"}};
  return change(session, "Set the policy of", std::move(attach));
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

json::object user_fields(const std::string& name, const json::value& user) {
  return {{"accessKey", name},
          {"policyName", text_at(user, "policyName")},
          {"userStatus", text_at(user, "status")}};
}

Result<void> show_user(Session& session) {
  PREDA_TRY(const json::object user, call_admin(session, {"GET", "user-info", "accessKey"}));
  const std::vector<std::string> groups = texts_at(user, "/memberOf");
  json::object fields = user_fields(session.arguments[1], user);
  json::array& listed = fields["memberOf"].emplace_array();
  for (const std::string& group : groups) listed.emplace_back(json::object{{"name", group}});
  return session.print({"AccessKey: " + session.arguments[1], "Status: " + text_at(user, "status"),
                        "PolicyName: " + text_at(user, "policyName"),
                        fmt::format("MemberOf: [{}]", fmt::join(groups, " "))},
                       fields);
}

Result<void> list_users(Session& session) {
  PREDA_TRY(const json::object users, call_admin(session, {"GET", "list-users"}));
  for (const auto& user : users) {
    PREDA_CHECK(session.print_line(user_fields(user.key_c_str(), user.value()),
                                   "{:9}  {:20}  {:20}", text_at(user.value(), "status"),
                                   user.key_c_str(), text_at(user.value(), "policyName")));
  }
  return {};
}

Result<void> change_group(Session& session) {
  const auto members = std::span{session.arguments}.subspan(2);
  const bool adds = session.verb == "add";
  const json::object fields{{"group", session.arguments[1]},
                            {"members", json::array(members.begin(), members.end())},
                            {"isRemove", !adds}};
  const std::string done = members.empty()
                               ? std::string{"Removed group"}
                               : fmt::format("{} members `{}` {} group", adds ? "Added" : "Removed",
                                             fmt::join(members, ","), adds ? "to" : "from");
  return change(session, done.c_str(),
                {"PUT", "update-group-members", nullptr, {}, json::serialize(fields)});
}

Result<void> set_group_status(Session& session) {
  AdminCall call{"PUT", "set-group-status", "group"};
  call.query["status"] = session.verb + 'd';
  return change(session, session.verb == "enable" ? "Enabled group" : "Disabled group", call);
}

Result<void> show_group(Session& session) {
  PREDA_TRY(const json::object group, call_admin(session, {"GET", "group", "group"}));
  const std::string status = text_at(group, "status");
  const std::string policy = text_at(group, "policy");
  return session.print({"Group: " + session.arguments[1], "Status: " + status, "Policy: " + policy,
                        fmt::format("Members: {}", fmt::join(texts_at(group, "/members"), ","))},
                       {{"groupName", session.arguments[1]},
                        {"members", items_at(group, "/members")},
                        {"groupStatus", status},
                        {"groupPolicy", policy}});
}

Result<void> list_groups(Session& session) {
  PREDA_TRY(const json::object groups, call_admin(session, {"GET", "groups"}));
  return session.print(texts_at(groups, "/items"), {{"groups", items_at(groups, "/items")}});
}

// Null without a flag. A time without a zone is in UTC.
Result<json::value> key_expiry(Session& session) {
  std::optional<std::int64_t> time_ms;
  if (session.has("expiry-duration")) {
    time_ms = parse_age_ms(session.flag("expiry-duration"));
    if (time_ms) *time_ms += session.now_ms();
  } else if (session.has("expiry")) {
    for (const char* const rest : {"", "Z", ":00Z", "T00:00:00Z"}) {
      if (!time_ms) time_ms = s3::parse_timestamp_ms(session.flag("expiry") + rest);
    }
  } else {
    return json::value();
  }
  if (!time_ms)
    return invalid(
        "--expiry must be a date such as 2030-01-31, and --expiry-duration a duration such as 24h");
  return json::value(s3::iso8601(*time_ms));
}

// Null without the flag.
Result<json::value> key_policy(const Session& session) {
  if (!session.has("policy")) return json::value();
  PREDA_TRY(const std::string text, load_input(session.flag("policy")));
  PREDA_TRY(const json::object policy, parse_object(text, session.flag("policy")));
  // The server would give the key all permissions of its user.
  if (!policy.contains("Statement")) return invalid("the policy has no statements");
  return json::value(policy);
}

Result<void> add_service_account(Session& session) {
  session.arguments.resize(2);  // an empty name is the caller
  PREDA_TRY(const json::value policy, key_policy(session));
  PREDA_TRY(const json::value expiry, key_expiry(session));
  AdminCall call{"PUT", "add-service-account"};
  call.set_secret({{"targetUser", session.arguments[1]},
                   {"accessKey", session.flag("access-key")},
                   {"secretKey", session.flag("secret-key")},
                   {"name", session.flag("name")},
                   {"description", session.flag("description") + session.flag("comment")},
                   {"policy", policy},
                   {"expiration", expiry}});
  PREDA_TRY(json::object added, call_admin(session, std::move(call)));
  const std::string id = text_at(added["credentials"], "accessKey");
  const std::string secret = text_at(added["credentials"], "secretKey");
  return session.print({"Access Key: " + id, "Secret Key: " + secret},
                       {{"accessKey", id}, {"secretKey", secret}});
}

Result<void> edit_service_account(Session& session) {
  PREDA_TRY(const json::value policy, key_policy(session));
  PREDA_TRY(const json::value expiry, key_expiry(session));
  json::object fields{{"newSecretKey", session.flag("secret-key")},
                      {"newName", session.flag("name")},
                      {"newDescription", session.flag("description")},
                      {"newPolicy", policy},
                      {"newExpiration", expiry}};
  if (list_contains("enable disable", ' ', session.verb))
    fields["newStatus"] = session.verb == "enable" ? "on" : "off";
  AdminCall call{"POST", "update-service-account", "accessKey"};
  call.set_secret(fields);
  return change(session, "Edited service account", std::move(call));
}

Result<void> show_service_account(Session& session) {
  PREDA_TRY(const json::object key,
            call_admin(session, {"GET", "info-service-account", "accessKey"}));
  return session.print(
      {"AccessKey: " + session.arguments[1], "ParentUser: " + text_at(key, "parentUser"),
       "Status: " + text_at(key, "accountStatus")},
      key);
}

Result<void> list_service_accounts(Session& session) {
  PREDA_TRY(const json::object all, call_admin(session, {"GET", "list-service-accounts", "user"}));
  for (const json::value& key : items_at(all, "/accounts")) {
    const std::string id = text_at(key, "accessKey");
    PREDA_CHECK(session.print({id}, {{"accessKey", id}}));
  }
  return {};
}

Result<void> list_access_keys(Session& session) {
  AdminCall call{"GET", "list-access-keys-bulk", session.arguments.size() > 1 ? "users" : nullptr};
  call.query.emplace("listType", "svcacc-only");
  if (call.subject == nullptr && !session.has("self")) call.query.emplace("all", "true");
  PREDA_TRY(const json::object users, call_admin(session, std::move(call)));
  for (const auto& user : users) {
    const json::array keys = items_at(user.value(), "/serviceAccounts");
    std::vector<std::string> lines{fmt::format("User: {}", user.key_c_str())};
    for (const json::value& key : keys) lines.push_back("    " + text_at(key, "accessKey"));
    PREDA_CHECK(session.print(lines, {{"user", user.key_c_str()}, {"svcaccs", keys}}));
  }
  return {};
}

Result<void> remove_service_account(Session& session) {
  return change(session, "Removed service account",
                {"DELETE", "delete-service-account", "accessKey"});
}

Result<void> create_policy(Session& session) {
  AdminCall call{"PUT", "add-canned-policy", "name"};
  PREDA_TRY(call.body, load_input(session.arguments[2]));
  return change(session, "Created policy", std::move(call));
}

Result<void> remove_policy(Session& session) {
  return change(session, "Removed policy", {"DELETE", "remove-canned-policy", "name"});
}

Result<void> show_policy(Session& session) {
  AdminCall call{"GET", "info-canned-policy", "name"};
  call.query.emplace("v", "2");
  PREDA_TRY(const json::object policy, call_admin(session, std::move(call)));
  return session.print({printable_json(json::serialize(policy))},
                       {{"policy", session.arguments[1]}, {"policyInfo", policy}});
}

Result<void> list_policies(Session& session) {
  PREDA_TRY(const json::object policies, call_admin(session, {"GET", "list-canned-policies"}));
  for (const auto& policy : policies) {
    PREDA_CHECK(session.print({policy.key_c_str()}, {{"policy", policy.key_c_str()}}));
  }
  return {};
}

template <bool kAttaches>
Result<void> change_attachments(Session& session) {
  const auto names = std::span{session.arguments}.subspan(1);
  AdminCall call{"POST", kAttaches ? "idp/builtin/policy/attach" : "idp/builtin/policy/detach"};
  call.set_secret({{"policies", json::array(names.begin(), names.end())},
                   {"user", session.flag("user")},
                   {"group", session.flag("group")}});
  PREDA_CHECK(call_admin(session, std::move(call)));
  return session.print(
      {fmt::format("{} Policies: [{}]", kAttaches ? "Attached" : "Detached", fmt::join(names, " ")),
       fmt::format("{} {}: {}", kAttaches ? "To" : "From", session.has("user") ? "User" : "Group",
                   session.flag("user") + session.flag("group"))},
      {});
}

Result<void> list_attachments(Session& session) {
  AdminCall call{"GET", "idp/builtin/policy-entities"};
  for (const char* const flag : {"user", "group", "policy"}) {
    if (session.has(flag)) call.query[flag] = session.flag(flag);
  }
  PREDA_TRY(const json::object found, call_admin(session, std::move(call)));
  std::vector<std::string> lines;
  for (const char* const kind : {"/userMappings", "/groupMappings", "/policyMappings"}) {
    for (const json::value& mapping : items_at(found, kind))
      lines.push_back(json::serialize(mapping));
  }
  return session.print(lines, {{"result", found}});
}

Result<void> set_attachments(Session& session) {
  std::string_view holder = session.arguments[2];
  const std::string_view kind = take_until(holder, '=');
  if (kind != "user" && kind != "group") return invalid("specify user=NAME or group=NAME");
  if (session.verb != "set") {
    session.flags[std::string{kind}] = holder;
    const std::string names = session.arguments[1];
    session.arguments.resize(1);
    for (std::string_view rest = names; !rest.empty();)
      session.arguments.emplace_back(take_until(rest, ','));
    return session.verb == "update" ? change_attachments<true>(session)
                                    : change_attachments<false>(session);
  }
  AdminCall call{"PUT", "set-user-or-group-policy", "policyName"};
  call.query["userOrGroup"] = holder;
  call.query["isGroup"] = kind == "group" ? "true" : "false";
  return change(session, "Set policy", std::move(call));
}

}  // namespace

std::span<const CommandRow> admin_commands() {
  static constexpr auto kRows = std::to_array<CommandRow>({
      {"admin user add", "ALIAS [USER] [SECRET] [POLICY]", add_user},
      {"admin user rm,admin user remove", "ALIAS USER", remove_user},
      {"admin user enable", "ALIAS USER", set_user_status<true>},
      {"admin user disable", "ALIAS USER", set_user_status<false>},
      {"admin user info", "ALIAS USER", show_user},
      {"admin user ls,admin user list", "ALIAS", list_users},
      {"admin group add", "ALIAS GROUP USER...", change_group},
      {"admin group rm,admin group remove", "ALIAS GROUP [USER...]", change_group},
      {"admin group enable", "ALIAS GROUP", set_group_status},
      {"admin group disable", "ALIAS GROUP", set_group_status},
      {"admin group info", "ALIAS GROUP", show_group},
      {"admin group ls,admin group list", "ALIAS", list_groups},
      {"admin user svcacct add", "ALIAS USER", add_service_account,
       "access-key secret-key policy name description comment expiry"},
      {"admin user svcacct ls,admin user svcacct list", "ALIAS USER", list_service_accounts},
      {"admin accesskey create", "ALIAS [USER]", add_service_account,
       "access-key secret-key policy name description expiry expiry-duration"},
      {"admin accesskey ls,admin accesskey list", "ALIAS [USER]", list_access_keys, "all self"},
      {"admin accesskey info,admin user svcacct info", "ALIAS KEY", show_service_account},
      {"admin accesskey edit,admin user svcacct edit,admin user svcacct set", "ALIAS KEY",
       edit_service_account, "secret-key policy name description expiry expiry-duration"},
      {"admin accesskey enable,admin user svcacct enable", "ALIAS KEY", edit_service_account},
      {"admin accesskey disable,admin user svcacct disable", "ALIAS KEY", edit_service_account},
      {"admin accesskey rm,admin accesskey remove,admin user svcacct rm,admin user svcacct remove",
       "ALIAS KEY", remove_service_account},
      {"admin policy create,admin policy add", "ALIAS POLICY FILE", create_policy},
      {"admin policy rm,admin policy remove", "ALIAS POLICY", remove_policy},
      {"admin policy info", "ALIAS POLICY", show_policy},
      {"admin policy ls,admin policy list", "ALIAS", list_policies},
      {"admin policy attach", "ALIAS POLICY...", change_attachments<true>, "user group"},
      {"admin policy detach", "ALIAS POLICY...", change_attachments<false>, "user group"},
      {"admin policy entities", "ALIAS", list_attachments, "user group policy"},
      {"admin policy set,admin policy update,admin policy unset",
       "ALIAS POLICY user=NAME|group=NAME", set_attachments},
  });
  return kRows;
}

}  // namespace predastore::cli::mc
