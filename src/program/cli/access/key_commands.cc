#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <ranges>

#include "cli/access/access_options.h"
#include "cli/access/inputs.h"
#include "cli/access/revocation.h"
#include "cli/cluster/answer_fields.h"
#include "cli/commands.h"
#include "cli/table.h"

namespace predastore::cli {
namespace {

std::string_view key_state_text(const api::Key& key, std::int64_t now_ms) {
  if (key.expires_ms.value_or(0) != 0 && *key.expires_ms <= now_ms) return "expired";
  if (!key.enabled) return "disabled";
  return key.owner_disabled == true ? "suspended" : "enabled";
}

std::string key_owner_text(const api::Key& key) {
  std::string owner = key.user.value_or(key.account ? "(root)" : "-");
  if (key.account && key.account != api::kFirstAccount) owner.insert(0, *key.account + "/");
  if (key.has_policy == true) owner += key.standby == true ? " (standby)" : " (limited)";
  if (key.copied == true) owner += " (copied)";
  return owner;
}

std::string key_limit_text(const api::Key& key) {
  if (key.standby == true) return "all buckets and secrets";
  return key.policy ? admin::describe_policy(*key.policy) : "-";
}

// A server of the previous release reports only the limit.
std::string key_access_text(const api::Key& key) {
  if (key.access) return key.access->summary;
  return key.policy ? "at most " + key_limit_text(key) : "unknown";
}

// Unfiltered, to keep the policies' line breaks. Table escapes its cells.
Reply<api::KeyList> fetch_access_keys(const ClusterChoice& cluster) {
  auto reply = call_cluster(cluster, api::kListKeys);
  reply.body = {};
  (void)decode_json(reply.json, reply.body);
  return reply;
}

// Keeps every kind of access, as in "read a, b, c and 40 more; administration".
std::string shortened_access(std::string_view summary) {
  constexpr std::size_t kScopesMax = 3;
  const auto split = [](std::string_view text, std::string_view separator) {
    std::vector<std::string> parts;
    for (const auto part : std::views::split(text, separator))
      parts.emplace_back(part.begin(), part.end());
    return parts;
  };
  std::vector<std::string> kinds = split(summary, "; ");
  for (std::string& kind : kinds) {
    const std::vector<std::string> scopes = split(kind, ", ");
    if (scopes.size() <= kScopesMax + 1 || kind.contains("all buckets")) continue;
    kind =
        fmt::format("{} and {} more", fmt::join(scopes.begin(), scopes.begin() + kScopesMax, ", "),
                    scopes.size() - kScopesMax);
  }
  return fmt::to_string(fmt::join(kinds, "; "));
}

void print_keys(const api::KeyList& list) {
  Table table{"ID",    "STATE",  "CREATED (UTC)", "SECRET SINCE (UTC)", "EXPIRES (UTC)",
              "OWNER", "ACCESS", "DESCRIPTION"};
  const std::int64_t now_ms = wall_now_ms();
  for (const api::Key& key : list.keys)
    table.add(key.access_key_id, key_state_text(key, now_ms), time_text(key.created_ms),
              time_text(key.secret_changed_ms), time_text(key.expires_ms.value_or(0)),
              key_owner_text(key), shortened_access(key_access_text(key)), key.description);
  table.print();
  const auto is_shortened = [](const api::Key& key) {
    return shortened_access(key_access_text(key)) != key_access_text(key);
  };
  if (std::ranges::any_of(list.keys, is_shortened))
    fmt::print(stderr, "note: `predastore key show ID` lists all buckets of a key\n");
}

int key_list(const AccessArguments& given, const std::string& account) {
  auto reply = fetch_access_keys(given.cluster);
  if (reply.exit_code != kExitOk || account.empty()) return reply.print(given.cluster, print_keys);
  const auto known = call_cluster(given.cluster, api::kListAccounts);
  if (known.exit_code != kExitOk) return known.exit_code;
  const auto selected = std::ranges::find_if(known.body.accounts, [&](const api::Account& each) {
    return each.name == account || each.id == account;
  });
  if (selected == known.body.accounts.end())
    return fail(kExitNotFound,
                fmt::format("account {} does not exist; see `predastore account ls`", account));
  std::erase_if(reply.body.keys,
                [&](const api::Key& key) { return key.account != selected->name; });
  reply.json = printable_json(encode_json(reply.body)) + "\n";
  return reply.print(given.cluster, print_keys);
}

void print_key_details(const api::Key& key) {
  Table table;
  table.add("id", key.access_key_id);
  table.add("state", key_state_text(key, wall_now_ms()));
  table.add("owner", key_owner_text(key));
  table.add("access", key_access_text(key));
  table.add("limited to", key_limit_text(key));
  table.add("created (UTC)", time_text(key.created_ms));
  table.add("created by", key.created_by.value_or("-"));
  table.add("secret since (UTC)", time_text(key.secret_changed_ms));
  table.add("expires (UTC)", time_text(key.expires_ms.value_or(0)));
  table.add("last used (UTC)", key.last_used_ms ? time_text(*key.last_used_ms) : "not recorded");
  table.add("description", key.description);
  table.print();
  if (key.policy) fmt::print("\nkey policy:\n{}\n", printable_json(*key.policy));
}

int key_show(const AccessArguments& given) {
  auto reply = fetch_access_keys(given.cluster);
  if (reply.exit_code != kExitOk) return reply.exit_code;
  const std::vector<api::Key>& keys = reply.body.keys;
  const auto key = std::ranges::find(keys, given.name, &api::Key::access_key_id);
  if (key == keys.end())
    return fail(kExitNotFound,
                fmt::format("access key {} does not exist; see `predastore key ls`", given.name));
  reply.json = reply.item_json("keys", key - keys.begin());
  return reply.print(given.cluster, [&](const auto&) { print_key_details(*key); });
}

void note_disabled_owner(const api::Key& key) {
  if (key.owner_disabled == true)
    fmt::print(stderr,
               "note: the key is suspended while its user or account is disabled, or its user must "
               "sign in again\n");
}

// The notice goes to standard error, so that scripts can parse standard output.
void print_secret(const api::KeyWithSecret& key) {
  fmt::print(stderr, "The secret is shown only once.\n");
  fmt::print("access_key_id     {}\nsecret_access_key {}\n", key.access_key_id,
             key.secret_access_key);
  note_disabled_owner(key);
}

void print_key_state(const api::Key& key) {
  fmt::print("{} is {}\n", key.access_key_id, key.enabled ? "enabled" : "disabled");
  note_disabled_owner(key);
}

void note_user_limit(const std::string& user) {
  fmt::print(stderr, "note: the key has these permissions only where its user {} has them too\n",
             printable(user));
}

void warn_if_unrestricted(const api::CreateKey& request) {
  if (request.user && request.policy) note_user_limit(*request.user);
  if (!request.user && !request.root && !request.policy)
    fmt::print(stderr,
               "This key has full access to all buckets. For a limited key, use --read, "
               "--read-write or --user.\n");
}

struct NewKey {
  api::CreateKey request{.description = ""};
  bool is_for_standby = false;
  std::string original{};  // the id of --like
  std::string secret_file{};
  std::string secret_variable{};
};

// Sets only the fields that were specified.
Result<api::CreateKey> key_request(const AccessArguments& given, const NewKey& wanted) {
  api::CreateKey request = wanted.request;
  if (given.account != api::kFirstAccount) request.account = given.account;
  PREDA_TRY(request.policy, given.load_policy());
  if (wanted.is_for_standby) {
    if (request.account || request.user || request.policy)
      return make_error(ErrorCode::InvalidArgument,
                        "--standby cannot be combined with --account, --user or permissions");
    request.root = true;
    request.policy = admin::standby_key_policy();
  }
  return request;
}

int key_copy(const AccessArguments& given, const std::string& original,
             const api::CreateKey& changes) {
  if (changes.account || changes.user || changes.root)
    return fail(kExitUsage,
                "--like cannot be combined with --account, --user, --root or --standby");
  api::CopyKey request{.policy = changes.policy, .expires_ms = changes.expires_ms};
  if (changes.description != "") request.description = changes.description;
  return call_cluster(given.cluster, api::kCopyKey, {original}, request)
      .print(given.cluster, [&](const api::KeyWithSecret& key) {
        if (key.user && request.policy && key.user_generated != true) note_user_limit(*key.user);
        given.note_missing_buckets();
        print_secret(key);
      });
}

int key_create(const AccessArguments& given, const NewKey& wanted) {
  PREDA_TRY_EXIT(kExitUsage, const auto request, key_request(given, wanted));
  if (!wanted.original.empty()) return key_copy(given, wanted.original, request);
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
        note_disabled_owner(key);
      });
}

int key_set(const AccessArguments& given) {
  PREDA_TRY_EXIT(kExitUsage, const auto document, given.load_policy());
  if (!document) return fail(kExitUsage, "specify the permissions, such as --read BUCKET");
  const auto before = fetch_access_keys(given.cluster);
  if (before.exit_code != kExitOk) return before.exit_code;
  return call_cluster(given.cluster, api::kSetKeyPermissions, {given.name}, {*document})
      .print(given.cluster, [&](const api::ChangedKey& changed) {
        given.note_missing_buckets();
        if (changed.access && changed.access->is_limited_by_user)
          fmt::print(
              stderr,
              "warning: user {} lacks some of these permissions, so the key's access is: {}. "
              "See `predastore user show`\n",
              printable(changed.user.value_or("")), printable(changed.access->summary));
        const auto after = fetch_access_keys(given.cluster);
        const std::vector<api::Key>& old_keys = before.body.keys;
        for (const api::Key& key : after.body.keys) {
          const auto old = std::ranges::find(old_keys, key.access_key_id, &api::Key::access_key_id);
          if (old == old_keys.end() ||
              (old->policy == key.policy && key.access_key_id != given.name))
            continue;
          fmt::print("key {} is limited to {} (was: {})\n", printable(key.access_key_id),
                     printable(key_limit_text(key)),
                     old->policy ? printable(key_limit_text(*old)) : "no limit");
        }
      });
}

// The account that would be left without a usable, unrestricted root key.
std::optional<std::string> account_locked_out(std::vector<api::Key> keys, const std::string& id) {
  std::erase_if(keys, [now_ms = wall_now_ms()](const api::Key& key) {
    return key.user || key.has_policy == true || key.copied == true ||
           key_state_text(key, now_ms) != "enabled";
  });
  const auto key = std::ranges::find(keys, id, &api::Key::access_key_id);
  if (key == keys.end() || std::ranges::count(keys, key->account, &api::Key::account) > 1)
    return std::nullopt;
  return key->account;
}

// Empty unless the key is the last one of a generated user.
api::EntityDetails fetch_user_removed_with(const AccessArguments& given,
                                           const std::vector<api::Key>& keys) {
  const auto key = std::ranges::find(keys, given.name, &api::Key::access_key_id);
  if (key == keys.end() || key->user_generated != true || !key->account || !key->user) return {};
  const auto user = call_cluster(given.cluster, api::kGetUser, {*key->account, *key->user});
  return user.body.keys.size() == 1 ? user.body : api::EntityDetails{};
}

int key_remove(const AccessArguments& given, bool is_confirmed) {
  const auto listed =
      is_confirmed ? Reply<api::KeyList>{} : call_cluster(given.cluster, api::kListKeys);
  if (listed.exit_code != kExitOk) return listed.exit_code;
  if (const auto account = account_locked_out(listed.body.keys, given.name)) {
    fmt::print(stderr,
               "warning: {0} is the last root key of account {1}. To create another, run "
               "`predastore key create --root --account {1}`\n",
               given.name, *account);
    if (!given.cluster.is_json() && !offer_to_cancel())
      return fail(kExitFailed, "the key was not removed. Pass --yes to skip the question");
  }
  const api::EntityDetails owner = fetch_user_removed_with(given, listed.body.keys);
  const int code = given.confirm(call_cluster(given.cluster, api::kRemoveKey, {given.name}),
                                 given.name + " is removed");
  if (code == kExitOk) warn_of_bucket_policies(owner);
  return code;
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
  create.value(
      "--like", wanted.original,
      "Copy this key's owner, permissions, expiry and description; other options override");

  AccessCommand add{keys, "import", "Add a key with an existing id and secret"};
  add.with_key_id().runs(key_import, wanted);
  add.value("--secret-file", wanted.secret_file,
            "Read the secret from this file; - is standard input");
  add.value("--secret-env", wanted.secret_variable,
            "Read the secret from this environment variable");
  add_new_key_options(add, wanted);

  AccessCommand set{keys, "set", "Replace a key's permissions"};
  set.with_key_id().with_permissions().runs(key_set);
  set.footer(
      "Keys that get their permissions from a generated user, key-ID, change together.\n"
      "A key of any other user never gets more rights than that user has.");

  AccessCommand ls{keys, "ls", "List the keys, without secrets"};
  ls.runs(key_list, ls.text("--account", "Select the account with this name or id (default: all)"));
  ls["--account"].non_empty();
  ls.footer("A key is suspended while its user or account is disabled, or its user must sign in.");
  AccessCommand{keys, "show", "Show a key's owner, state and policy"}.with_key_id().runs(key_show);
  AccessCommand enable{keys, "enable", "Enable a disabled key"};
  enable.with_key_id().sends(api::kEnableKey, print_key_state, enable.given.name);
  AccessCommand disable{keys, "disable", "Disable a key without removing it"};
  run_as_key_disable(disable.with_key_id());
  AccessCommand rotate{keys, "rotate", "Replace a key's secret and show the new one once"};
  rotate.with_key_id().sends(api::kRotateKey, print_secret, rotate.given.name);
  AccessCommand rm{keys, "rm", "Remove a key permanently"};
  rm.with_key_id().runs(
      key_remove,
      rm.flag("--yes", "Confirm the removal of an account's last root key, to skip the question"));
  keys.footer(
      "Without options, a new key has full access to all buckets. To replace the key of a\n"
      "running application, create a second key with --like, deploy it, and then\n"
      "disable the first.\n\n"
      "EXAMPLES\n"
      "    predastore key create --read-write backups --description restic\n"
      "    predastore key create --read '*' --expires 30d\n"
      "    predastore key create --replicate photos-copy\n"
      "    predastore key create --user alice\n"
      "    predastore key create --like PSEXAMPLEEXAMPLE1234\n"
      "    predastore key import old-key --secret-file secret.txt --read photos\n"
      "    predastore key set PSEXAMPLEEXAMPLE1234 --read photos --read-write backups\n"
      "    predastore key ls\n"
      "    predastore key show PSEXAMPLEEXAMPLE1234\n"
      "    predastore key disable PSEXAMPLEEXAMPLE1234\n"
      "    predastore key enable PSEXAMPLEEXAMPLE1234\n"
      "    predastore key rotate PSEXAMPLEEXAMPLE1234\n"
      "    predastore key rm PSEXAMPLEEXAMPLE1234");
}

}  // namespace predastore::cli
