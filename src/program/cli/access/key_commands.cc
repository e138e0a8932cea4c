#include <fmt/format.h>

#include "access/policy/admin_actions.h"
#include "cli/access/access_options.h"
#include "cli/access/inputs.h"
#include "cli/cluster/answer_fields.h"
#include "cli/commands.h"

namespace predastore::cli {
namespace {

void print_keys(const api::KeyList& list) {
  constexpr const char* kLine = "{:<20}  {:<8}  {:<19}  {:<19}  {:<19}  {:<34}  {}\n";
  fmt::print(kLine, "ID", "STATE", "CREATED (UTC)", "SECRET SINCE (UTC)", "EXPIRES (UTC)", "OWNER",
             "DESCRIPTION");
  const std::int64_t now_ms = wall_now_ms();
  for (const api::Key& key : list.keys) {
    const std::int64_t expires_ms = key.expires_ms.value_or(0);
    const char* state = key.enabled ? "enabled" : "disabled";
    if (expires_ms != 0 && expires_ms <= now_ms) state = "expired";
    std::string owner = key.user.value_or(key.account ? "(root)" : "-");
    if (key.account && key.account != api::kFirstAccount) owner.insert(0, *key.account + "/");
    if (key.has_policy == true) owner += key.standby == true ? " (standby)" : " (limited)";
    if (key.copied == true) owner += " (copied)";
    fmt::print(kLine, key.access_key_id, state, time_text(key.created_ms),
               time_text(key.secret_changed_ms), time_text(expires_ms), owner, key.description);
  }
}

// The notice goes to standard error, so that scripts can parse standard output.
void print_secret(const api::KeyWithSecret& key) {
  fmt::print(stderr, "The secret is shown only once.\n");
  fmt::print("access_key_id     {}\nsecret_access_key {}\n", key.access_key_id,
             key.secret_access_key);
}

void print_key_state(const api::Key& key) {
  fmt::print("{} is {}\n", key.access_key_id, key.enabled ? "enabled" : "disabled");
}

void warn_if_unrestricted(const api::CreateKey& request) {
  if (!request.user && !request.root && !request.policy)
    fmt::print(stderr,
               "This key has full access to all buckets. For a limited key, use --read, "
               "--read-write or --user.\n");
}

// Sets only the fields that were specified. Older servers reject the others.
Result<api::CreateKey> key_request(const AccessArguments& given) {
  api::CreateKey request{.description = given.description};
  if (given.account != api::kFirstAccount) request.account = given.account;
  if (!given.user.empty()) request.user = given.user;
  if (given.is_root) request.root = true;
  PREDA_TRY(request.policy, given.load_policy());
  if (given.is_for_standby) {
    if (request.account || request.user || request.policy)
      return make_error(ErrorCode::InvalidArgument,
                        "--standby cannot be combined with --account, --user or permissions");
    request.root = true;
    request.policy = fmt::format(R"({{"Version": "2012-10-17", "Statement": )"
                                 R"({{"Effect": "Allow", "Action": "{}", "Resource": "*"}}}})",
                                 access::policy::kStandbyAction);
  }
  if (!given.expires.empty()) {
    PREDA_TRY(request.expires_ms, parse_expiry(given.expires, wall_now_ms()));
  }
  return request;
}

int key_create(const AccessArguments& given) {
  PREDA_TRY_EXIT(kExitUsage, const auto request, key_request(given));
  return call_cluster(given.cluster, api::kCreateKey, {}, request)
      .print(given.cluster, [&](const api::KeyWithSecret& key) {
        warn_if_unrestricted(request);
        given.note_missing_buckets();
        print_secret(key);
      });
}

int key_import(const AccessArguments& given) {
  if (given.secret_file.empty() == given.secret_variable.empty())
    return fail(kExitUsage, "specify the secret with either --secret-file or --secret-env");
  PREDA_TRY_EXIT(kExitUsage, const auto request, key_request(given));
  Variables variables = Variables::of_process();
  const auto secret = given.secret_file.empty()
                          ? load_secret_variable(variables, given.secret_variable)
                          : load_input(given.secret_file);
  if (!secret) return fail(kExitUsage, secret.error().detail);
  return call_cluster(given.cluster, api::kImportKey, {given.name}, {request, *secret})
      .print(given.cluster, [&](const api::Key& key) {
        warn_if_unrestricted(request);
        given.note_missing_buckets();
        fmt::print("imported key {}\n", key.access_key_id);
      });
}

int key_remove(const AccessArguments& given) {
  return given.confirm(call_cluster(given.cluster, api::kRemoveKey, {given.name}),
                       given.name + " is removed");
}

void add_new_key_options(AccessCommand command, AccessArguments& given) {
  command.with_permissions()
      .option("--user", given.user,
              "Act as this user; the permission options then limit its rights")
      .flag("--root", given.is_root,
            "Act as the account's root user, with all rights including IAM")
      .flag("--standby", given.is_for_standby,
            "For a standby cluster: read all buckets and the secrets of all keys")
      .option("--expires", given.expires,
              "Expire after a duration such as 12h or 30d, or on a date (UTC)")
      .in_account()
      .app()
      .add_option("--description", given.description, "Describe the key's purpose");
}

}  // namespace

void add_key_commands(CLI::App& root, const AccessArgumentsPtr& arguments) {
  CLI::App& keys = *add_family(
      root, "key", "Manage S3 access keys",
      "Without options, a new key has full access to all buckets. To replace the key of a\n"
      "running application, create a second key with the same options, deploy it, and then\n"
      "disable the first.\n\n"
      "EXAMPLES\n"
      "    predastore key create --read-write backups --description restic\n"
      "    predastore key create --read '*' --expires 30d\n"
      "    predastore key create --user alice\n"
      "    predastore key import old-key --secret-file secret.txt --read photos\n"
      "    predastore key ls\n"
      "    predastore key disable PSEXAMPLEEXAMPLE1234\n"
      "    predastore key enable PSEXAMPLEEXAMPLE1234\n"
      "    predastore key rotate PSEXAMPLEEXAMPLE1234\n"
      "    predastore key rm PSEXAMPLEEXAMPLE1234");
  const auto with_id = [&](const char* name, const char* help, const auto& run) {
    return AccessCommand{keys, arguments, name, help, run}.with_key_id();
  };
  add_new_key_options(
      {keys, arguments, "create", "Create a key and show its secret once", key_create}, *arguments);
  add_new_key_options(with_id("import", "Add a key with an existing id and secret", key_import)
                          .option("--secret-file", arguments->secret_file,
                                  "Read the secret from this file; - is standard input")
                          .option("--secret-env", arguments->secret_variable,
                                  "Read the secret from this environment variable"),
                      *arguments);
  add_asking_command(keys, arguments, "ls", "List the keys of all accounts, without secrets",
                     print_action(api::kListKeys, print_keys));
  with_id("enable", "Enable a disabled key",
          print_action(api::kEnableKey, print_key_state, &AccessArguments::name));
  with_id("disable", "Disable a key without removing it",
          print_action(api::kDisableKey, print_key_state, &AccessArguments::name));
  with_id("rotate", "Replace a key's secret and show the new one once",
          print_action(api::kRotateKey, print_secret, &AccessArguments::name));
  with_id("rm", "Remove a key permanently", key_remove);
}

}  // namespace predastore::cli
