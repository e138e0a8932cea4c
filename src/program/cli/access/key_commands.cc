#include <fmt/format.h>

#include "access/policy/admin_actions.h"
#include "cli/access/access_options.h"
#include "cli/access/inputs.h"
#include "cli/access/revocation.h"
#include "cli/cluster/answer_fields.h"
#include "cli/commands.h"
#include "cli/table.h"

namespace predastore::cli {
namespace {

void print_keys(const api::KeyList& list) {
  Table table{"ID",    "STATE",      "CREATED (UTC)", "SECRET SINCE (UTC)", "EXPIRES (UTC)",
              "OWNER", "DESCRIPTION"};
  const std::int64_t now_ms = wall_now_ms();
  for (const api::Key& key : list.keys) {
    const std::int64_t expires_ms = key.expires_ms.value_or(0);
    const char* state = key.enabled ? "enabled" : "disabled";
    if (expires_ms != 0 && expires_ms <= now_ms) state = "expired";
    std::string owner = key.user.value_or(key.account ? "(root)" : "-");
    if (key.account && key.account != api::kFirstAccount) owner.insert(0, *key.account + "/");
    if (key.has_policy == true) owner += key.standby == true ? " (standby)" : " (limited)";
    if (key.copied == true) owner += " (copied)";
    table.add(key.access_key_id, state, time_text(key.created_ms), time_text(key.secret_changed_ms),
              time_text(expires_ms), owner, key.description);
  }
  table.print();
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

struct NewKey {
  api::CreateKey request{.description = ""};
  bool is_for_standby = false;
  std::string secret_file{};
  std::string secret_variable{};
};

// Sets only the fields that were specified. Older servers reject the others.
Result<api::CreateKey> key_request(const AccessArguments& given, const NewKey& wanted) {
  api::CreateKey request = wanted.request;
  if (given.account != api::kFirstAccount) request.account = given.account;
  PREDA_TRY(request.policy, given.load_policy());
  if (wanted.is_for_standby) {
    if (request.account || request.user || request.policy)
      return make_error(ErrorCode::InvalidArgument,
                        "--standby cannot be combined with --account, --user or permissions");
    request.root = true;
    request.policy = fmt::format(R"({{"Version": "2012-10-17", "Statement": )"
                                 R"({{"Effect": "Allow", "Action": "{}", "Resource": "*"}}}})",
                                 access::policy::kStandbyAction);
  }
  return request;
}

int key_create(const AccessArguments& given, const NewKey& wanted) {
  PREDA_TRY_EXIT(kExitUsage, const auto request, key_request(given, wanted));
  return call_cluster(given.cluster, api::kCreateKey, {}, request)
      .print(given.cluster, [&](const api::KeyWithSecret& key) {
        warn_if_unrestricted(request);
        given.note_missing_buckets();
        print_secret(key);
      });
}

int key_import(const AccessArguments& given, const NewKey& wanted) {
  if (wanted.secret_file.empty() == wanted.secret_variable.empty())
    return fail(kExitUsage, "specify the secret with either --secret-file or --secret-env");
  PREDA_TRY_EXIT(kExitUsage, const auto request, key_request(given, wanted));
  Variables variables = Variables::of_process();
  const auto secret = wanted.secret_file.empty()
                          ? load_secret_variable(variables, wanted.secret_variable)
                          : load_input(wanted.secret_file);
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

void add_new_key_options(AccessCommand& command, NewKey& wanted) {
  const auto from_now = [](const std::string& text) { return parse_expiry(text, wall_now_ms()); };
  api::CreateKey& request = wanted.request;
  command.with_permissions();
  command.value("--user", request.user,
                "Act as this user; the permission options then limit its rights");
  command.flag("--root", request.root,
               "Act as the account's root user, with all rights including IAM");
  command.flag("--standby", wanted.is_for_standby,
               "For a standby cluster: read all buckets and the secrets of all keys");
  command
      .parsed("--expires", request.expires_ms, from_now,
              "Expire after a duration such as 12h or 30d, or on a date (UTC)")
      .non_empty();
  command.in_account();
  command.option("--description", *request.description, "Describe the key's purpose");
}

}  // namespace

void add_key_commands(Command& root) {
  Command keys = root.group("key", "Manage S3 access keys");
  auto& wanted = keys.state<NewKey>();
  AccessCommand create{keys, "create", "Create a key and show its secret once"};
  create.runs(key_create, wanted);
  add_new_key_options(create, wanted);

  AccessCommand add{keys, "import", "Add a key with an existing id and secret"};
  add.with_key_id().runs(key_import, wanted);
  add.value("--secret-file", wanted.secret_file,
            "Read the secret from this file; - is standard input");
  add.value("--secret-env", wanted.secret_variable,
            "Read the secret from this environment variable");
  add_new_key_options(add, wanted);

  AccessCommand{keys, "ls", "List the keys of all accounts, without secrets"}.sends(api::kListKeys,
                                                                                    print_keys);
  AccessCommand enable{keys, "enable", "Enable a disabled key"};
  enable.with_key_id().sends(api::kEnableKey, print_key_state, enable.given.name);
  AccessCommand disable{keys, "disable", "Disable a key without removing it"};
  run_as_key_disable(disable.with_key_id());
  AccessCommand rotate{keys, "rotate", "Replace a key's secret and show the new one once"};
  rotate.with_key_id().sends(api::kRotateKey, print_secret, rotate.given.name);
  AccessCommand{keys, "rm", "Remove a key permanently"}.with_key_id().runs(key_remove);
  keys.footer(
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
}

}  // namespace predastore::cli
