#include "cli/access/access_commands.h"

#include <fmt/format.h>

#include "cli/access/access_options.h"
#include "cli/access/manifest_file.h"
#include "cli/access/policy_warnings.h"
#include "cli/commands.h"

namespace predastore::cli {
namespace {

int account_create(const AccessArguments& given) {
  return call_cluster(given.cluster, api::kCreateAccount, {}, {given.name, given.account_id})
      .print(given.cluster, [](const api::AccountWithKey& account) {
        fmt::print(stderr, "This is the account's root key. The secret is shown only once.\n");
        fmt::print("account_id        {}\ncanonical_id      {}\n", account.id,
                   account.canonical_id);
        fmt::print("access_key_id     {}\nsecret_access_key {}\n", account.access_key_id,
                   account.secret_access_key);
      });
}

void print_accounts(const api::AccountList& list) {
  constexpr const char* kLine = "{:<12}  {:<20}  {}\n";
  fmt::print(kLine, "ID", "NAME", "CANONICAL ID");
  for (const api::Account& each : list.accounts)
    fmt::print(kLine, each.id, each.name, each.canonical_id);
}

int account_remove(const AccessArguments& given) {
  return given.confirm(call_cluster(given.cluster, api::kRemoveAccount, {given.name}),
                       "removed account " + given.name);
}

int apply_file(const AccessArguments& given) {
  Variables variables = Variables::of_process();
  PREDA_TRY_EXIT(kExitUsage, auto manifest, load_manifest(given.file, variables));
  for (const std::string& warning : manifest_warnings(manifest))
    fmt::print(stderr, "warning: {}\n", printable(warning));
  manifest.dry_run = given.is_dry_run;
  return call_cluster(given.cluster, api::kApply, {given.account}, manifest)
      .print(given.cluster, [&](const api::AppliedChanges& applied) {
        if (applied.changes.empty()) fmt::print("no changes\n");
        for (const api::AppliedChange& change : applied.changes)
          fmt::print("{} {} {}\n",
                     given.is_dry_run ? "would " + change.action : change.action + "d", change.kind,
                     change.name);
      });
}

}  // namespace

void add_access_commands(CLI::App& root, std::function<int()>* command) {
  const auto arguments = make_arguments<AccessArguments>(command);
  add_key_commands(root, arguments);
  add_identity_commands(root, arguments);

  CLI::App& accounts = *add_family(
      root, "account", "Manage accounts, which separate tenants",
      "Each account has its own buckets, users and policies. The first one is named root.\n\n"
      "EXAMPLES\n"
      "    predastore account create research\n"
      "    predastore account ls\n"
      "    predastore account rm research");
  AccessCommand{accounts, arguments, "create", "Create an account and its root key", account_create}
      .named("The account's name")
      .option("--id", arguments->account_id, "Use this 12-digit id (default: random)");
  add_asking_command(accounts, arguments, "ls", "List the accounts",
                     print_action(api::kListAccounts, print_accounts));
  AccessCommand{accounts, arguments, "rm", "Remove an empty account and its root keys",
                account_remove}
      .named("The account's name or id");

  AccessCommand{root, arguments, "apply",
                "Create or update buckets, users, keys, policies and targets from a file",
                apply_file}
      .option("FILE", arguments->file, "The TOML file; - is standard input")
      .flag("--dry-run", arguments->is_dry_run,
            "Validate the file and print the changes without applying them")
      .in_account()
      .app()
      .footer(
          "The file has the tables [buckets.NAME], [users.NAME], [groups.NAME], [policies.NAME],\n"
          "[keys.ID] and [targets.NAME]. Nothing is deleted, and an invalid file changes "
          "nothing.\n\n"
          "EXAMPLES\n"
          "    predastore apply access.toml --dry-run\n"
          "    predastore apply access.toml");
}

}  // namespace predastore::cli
