#include <fmt/format.h>
#include <fmt/ranges.h>

#include "admin/api/options.h"
#include "base/text.h"
#include "cli/access/access_options.h"
#include "cli/cluster/answer_fields.h"
#include "cli/commands.h"

// user, group, role and policy.
namespace predastore::cli {
namespace {

using AccessAction = std::function<int(const AccessArguments&)>;

AccessAction list_action(api::Endpoint<api::Empty, api::EntityList> endpoint) {
  return [endpoint](const AccessArguments& given) {
    return call_cluster(given.cluster, endpoint, {given.account})
        .print(given.cluster, [](const api::EntityList& list) {
          constexpr const char* kLine = "{:<24}  {:<19}  {}\n";
          fmt::print(kLine, "NAME", "CREATED (UTC)", "ARN");
          for (const api::Entity& each : list.entities)
            fmt::print(kLine, each.name, time_text(each.created_ms), each.arn);
        });
  };
}

void print_entity(const api::EntityDetails& entity) {
  const auto row = [](const char* label, const std::vector<std::string>& values) {
    const std::string text = fmt::format("{}", fmt::join(values, ", "));
    if (!text.empty()) fmt::print("{:<11} {}\n", label, printable(text));
  };
  row("arn", {entity.arn});
  row("policies", entity.policies);
  row("boundary", {entity.boundary});
  row("groups", entity.groups);
  row("keys", entity.keys);
  row("used by", entity.used_by);
  if (entity.requests_per_second > 0)
    row("requests/s", {std::to_string(entity.requests_per_second)});
  if (entity.bytes_per_second > 0) row("bytes/s", {size_text(entity.bytes_per_second)});
  if (!entity.document.empty()) fmt::print("\n{}\n", printable_json(entity.document));
  for (const auto& [name, document] : entity.inline_policies)
    fmt::print("\ninline policy {}:\n{}\n", printable(name), printable_json(document));
  for (const auto& [id, document] : entity.key_policies)
    fmt::print("\nkey {} is limited to:\n{}\n", printable(id), printable_json(document));
}

AccessAction show_action(api::Endpoint<api::Empty, api::EntityDetails> endpoint) {
  return [endpoint](const AccessArguments& given) {
    auto reply = call_cluster(given.cluster, endpoint, {given.account, given.name});
    reply.body = {};
    (void)decode_json(reply.json, reply.body);  // unfiltered, to keep the documents' line breaks
    return reply.print(given.cluster, print_entity);
  };
}

AccessAction plain_action(api::Endpoint<api::Empty, api::Empty> endpoint, const char* done) {
  return [=](const AccessArguments& given) {
    return given.confirm(call_cluster(given.cluster, endpoint, {given.account, given.name}),
                         fmt::format("{} {}", done, given.name));
  };
}

Result<std::optional<std::uint64_t>> rate_argument(const std::string& text) {
  if (text.empty()) return std::optional<std::uint64_t>{};
  if (const auto rate = parse_size(text)) return rate;
  return make_error(
      ErrorCode::InvalidArgument,
      fmt::format(
          "invalid rate limit \"{}\". Use a whole number, a size such as 10MiB, or 0 for no limit",
          text));
}

Result<api::UserSettings> principal_settings(const AccessArguments& given) {
  api::UserSettings settings;
  PREDA_TRY(settings.policy, given.load_policy());
  if (!given.policies.empty()) settings.policies = given.policies;
  if (!given.holders.groups.empty()) settings.groups = given.holders.groups;
  PREDA_TRY(settings.requests_per_second, rate_argument(given.requests_per_second));
  PREDA_TRY(settings.bytes_per_second, rate_argument(given.bytes_per_second));
  return settings;
}

template <class Settings>
AccessAction save_action(api::Endpoint<Settings, api::Empty> endpoint, const char* done) {
  return [=](const AccessArguments& given) {
    PREDA_TRY_EXIT(kExitUsage, const auto settings, principal_settings(given));
    const Settings& request = settings;
    if (endpoint.method == "POST" && api::has_no_fields(request))
      return fail(kExitUsage, "specify a setting to change, such as --read BUCKET");
    return given.confirm(
        call_cluster(given.cluster, endpoint, {given.account, given.name}, request),
        fmt::format("{} {}", done, given.name));
  };
}

// Also names the other policies that affect the user's new permissions.
int user_set(const AccessArguments& given) {
  const int code = save_action(api::kSetUser, "updated user")(given);
  const bool sets_permissions =
      !given.grants.empty() || !given.file.empty() || given.clears_permissions;
  if (code != kExitOk || !sets_permissions) return code;
  const auto user = call_cluster(given.cluster, api::kGetUser, {given.account, given.name});
  for (const std::string& name : user.body.policies)
    fmt::print(stderr, "note: policy {} still applies. Remove it with `predastore policy detach`\n",
               name);
  for (const std::string& name : user.body.groups)
    fmt::print(stderr, "note: the permissions of group {} still apply\n", name);
  for (const auto& entry : user.body.key_policies)
    fmt::print(stderr,
               "note: key {} is still limited by its own policy. See `predastore user show`\n",
               printable(entry.first));
  return kExitOk;
}

AccessAction members_action(const char* verb) {
  return [verb](const AccessArguments& given) {
    return given.confirm(call_cluster(given.cluster, api::kChangeGroupMembers,
                                      {given.account, given.name, verb}, {given.holders.users}),
                         "updated group " + given.name);
  };
}

AccessAction holders_action(const char* verb) {
  return [verb](const AccessArguments& given) {
    return given.confirm(call_cluster(given.cluster, api::kChangePolicyHolders,
                                      {given.account, given.name, verb}, given.holders),
                         fmt::format("{}ed policy {}", verb, given.name));
  };
}

int policy_set(const AccessArguments& given) {
  PREDA_TRY_EXIT(kExitUsage, const auto document, given.load_policy());
  if (!document)
    return fail(kExitUsage, "specify a policy FILE, or --read, --write or --read-write");
  return given.confirm(
      call_cluster(given.cluster, api::kSetPolicy, {given.account, given.name}, {*document}),
      "stored policy " + given.name);
}

int policy_explain(const AccessArguments& given) {
  const auto reply = call_cluster(given.cluster, api::kExplain, {given.account}, given.explain);
  const int code = reply.print(given.cluster, [](const api::Explanation& result) {
    fmt::print("{}: {}\n", result.allowed ? "ALLOW" : "DENY", result.reason);
    if (!result.missing_keys.empty())
      fmt::print("Condition keys without a value: {}. Set them with --context KEY=VALUE.\n",
                 fmt::join(result.missing_keys, ", "));
  });
  return code == kExitOk && !reply.body.allowed ? kExitFailed : code;
}

// The subcommands for one kind of entity. All but `ls` take its name.
class EntityCommands {
 public:
  EntityCommands(CLI::App& family, AccessArgumentsPtr arguments)
      : family_(family), arguments_(std::move(arguments)) {}

  AccessCommand add(const std::string& name, const char* help, AccessAction run) {
    AccessCommand command{family_, arguments_, name, help, std::move(run)};
    if (name != "ls") command.named(("The " + family_.get_name() + "'s name").c_str());
    return command.in_account();
  }
  AccessCommand add_create(const char* help, AccessAction run) {
    return add("create", help, std::move(run))
        .with_permissions()
        .option("--attach", arguments_->policies, "Attach this managed policy; repeatable");
  }
  AccessCommand add_set(const char* help, AccessAction run) {
    return add("set", help, std::move(run))
        .with_permissions()
        .flag("--clear-permissions", arguments_->clears_permissions,
              "Remove the permissions that these options set earlier");
  }

 private:
  CLI::App& family_;
  AccessArgumentsPtr arguments_;
};

void add_user_commands(CLI::App& root, const AccessArgumentsPtr& arguments) {
  CLI::App& family = *add_family(
      root, "user", "Manage users and their rate limits",
      "A new user has no access key. Create one with `predastore key create --user NAME`.\n\n"
      "EXAMPLES\n"
      "    predastore user create alice --read-write photos --read logs/web\n"
      "    predastore user set alice --requests-per-second 100 --bytes-per-second 10MiB\n"
      "    predastore user ls\n"
      "    predastore user show alice\n"
      "    predastore user rm alice");
  EntityCommands users{family, arguments};
  AccessCommand create =
      users.add_create("Create a user", save_action(api::kCreateUser, "created user"));
  create.option("--group", arguments->holders.groups, "Add the user to this group; repeatable");
  AccessCommand set = users.add_set("Replace a user's permissions or rate limits", user_set);
  for (AccessCommand* command : {&create, &set}) {
    command->option("--requests-per-second", arguments->requests_per_second,
                    "Limit the request rate on each node; 0 is unlimited");
    command->option("--bytes-per-second", arguments->bytes_per_second,
                    "Limit the bandwidth on each node, such as 10MiB; 0 is unlimited");
  }
  users.add("ls", "List the users", list_action(api::kListUsers));
  users.add("show", "Show a user's policies, groups, keys and limits", show_action(api::kGetUser));
  users.add("rm", "Remove a user and all its access keys",
            plain_action(api::kRemoveUser, "removed user"));
}

void add_group_commands(CLI::App& root, const AccessArgumentsPtr& arguments) {
  CLI::App& family =
      *add_family(root, "group", "Manage groups of users",
                  "EXAMPLES\n"
                  "    predastore group create analysts --read reports\n"
                  "    predastore group set analysts --read reports --read-write scratch\n"
                  "    predastore group add-user analysts alice bob\n"
                  "    predastore group remove-user analysts bob\n"
                  "    predastore group ls\n"
                  "    predastore group show analysts\n"
                  "    predastore group rm analysts");
  EntityCommands groups{family, arguments};
  groups.add_create("Create a group", save_action(api::kCreateGroup, "created group"));
  groups.add_set("Replace a group's permissions", save_action(api::kSetGroup, "updated group"));
  groups.add("add-user", "Add users to a group", members_action("add"))
      .option("USER", arguments->holders.users, "The users to add");
  groups.add("remove-user", "Remove users from a group", members_action("remove"))
      .option("USER", arguments->holders.users, "The users to remove");
  groups.add("ls", "List the groups", list_action(api::kListGroups));
  groups.add("show", "Show a group's policies and members", show_action(api::kGetGroup));
  groups.add("rm", "Remove a group that has no members",
             plain_action(api::kRemoveGroup, "removed group"));
}

void add_role_commands(CLI::App& root, const AccessArgumentsPtr& arguments) {
  CLI::App& family = *add_family(root, "role", "Show roles and revoke their sessions",
                                 "Create and delete roles with `aws iam`.\n\n"
                                 "EXAMPLES\n"
                                 "    predastore role ls\n"
                                 "    predastore role show deploy\n"
                                 "    predastore role revoke deploy");
  EntityCommands roles{family, arguments};
  roles.add("ls", "List the roles", list_action(api::kListRoles));
  roles.add("show", "Show a role's trust policy and permissions", show_action(api::kGetRole));
  roles.add("revoke", "Revoke all current sessions of a role",
            plain_action(api::kRevokeSessions, "revoked the sessions of role"));
}

void add_policy_commands(CLI::App& root, const AccessArgumentsPtr& arguments) {
  CLI::App& family =
      *add_family(root, "policy", "Manage policies and explain access decisions",
                  "EXAMPLES\n"
                  "    predastore policy set reports --read reports/2030\n"
                  "    predastore policy set custom policy.json\n"
                  "    predastore policy attach reports --user alice --group analysts\n"
                  "    predastore policy detach reports --user alice\n"
                  "    predastore policy ls\n"
                  "    predastore policy show reports\n"
                  "    predastore policy rm reports\n"
                  "    predastore policy explain s3:PutObject photos/cat.jpg --user alice");
  EntityCommands policies{family, arguments};
  policies.add("set", "Create or replace a managed policy", policy_set).with_permissions("FILE");
  for (AccessCommand command :
       {policies.add("attach", "Attach a policy to users, groups or roles",
                     holders_action("attach")),
        policies.add("detach", "Detach a policy from users, groups or roles",
                     holders_action("detach"))}) {
    command.option("--user", arguments->holders.users, "Select this user; repeatable")
        .option("--group", arguments->holders.groups, "Select this group; repeatable")
        .option("--role", arguments->holders.roles, "Select this role; repeatable");
  }
  policies.add("ls", "List the managed policies", list_action(api::kListPolicies));
  policies.add("show", "Show a policy and where it is attached", show_action(api::kGetPolicy));
  policies.add("rm", "Remove a policy that is not attached",
               plain_action(api::kRemovePolicy, "removed policy"));

  api::Explain& explain = arguments->explain;
  AccessCommand{family, arguments, "explain",
                "Show which statement allows or denies an action; exit with 1 if denied",
                policy_explain}
      .option("ACTION", explain.action, "An S3 action, such as s3:GetObject")
      .option("RESOURCE", explain.resource, "BUCKET, BUCKET/KEY, or '*' for the account")
      .option("--user", explain.user, "Decide for this user")
      .option("--key", explain.key, "Decide for this access key id")
      .option("--role", explain.role, "Decide for a new session of this role")
      .flag("--anonymous", explain.anonymous, "Decide for an unsigned request")
      .option("--context", explain.context,
              "Set a condition key, such as aws:SourceIp=10.0.0.7; repeatable")
      .in_account();
}

}  // namespace

void add_identity_commands(CLI::App& root, const AccessArgumentsPtr& arguments) {
  add_user_commands(root, arguments);
  add_group_commands(root, arguments);
  add_role_commands(root, arguments);
  add_policy_commands(root, arguments);
}

}  // namespace predastore::cli
