#include "cli/kms/kms_commands.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <memory>
#include <string>

#include "admin/api/kms.h"
#include "cli/cluster/answer_fields.h"
#include "cli/cluster/cluster_options.h"
#include "cli/cluster/growth_commands.h"
#include "cli/commands.h"
#include "cli/kms/keyring_commands.h"
#include "kms/key_service.h"

namespace predastore::cli {
namespace {

struct KmsArguments : AskingArguments {
  std::string name = kms::kDefaultKeyName;
  std::optional<std::string> provider;
  std::optional<std::string> vault_key;
  std::string file;
  std::uint32_t version = 0;
  bool is_resumed = false;
  bool is_watched = false;
  bool is_confirmed = false;
  bool is_forced = false;
};
using SharedKmsArguments = std::shared_ptr<KmsArguments>;

void print_master_keys(const std::vector<api::MasterKey>& keys) {
  if (keys.empty()) {
    fmt::print("The cluster has no master key. Create one with `predastore kms init`.\n");
    return;
  }
  std::size_t width = 7;
  for (const api::MasterKey& key : keys) width = std::max(width, key.name.size());
  constexpr const char* kLine = "{:<{}}  {:>7}  {:<8}  {:>11}  {:<8}  {:<19}  {:<8}  {}\n";
  fmt::print(kLine, "KEY", width, "VERSION", "STATE", "BUCKET KEYS", "EXPORTED", "CREATED (UTC)",
             "PROVIDER", "ID");
  for (const api::MasterKey& key : keys) {
    for (const api::MasterKeyVersion& row : key.versions) {
      const char* exported = row.exported == true ? "yes" : "no";
      fmt::print(kLine, key.name, width, row.version, row.state, row.bucket_keys,
                 row.exported.has_value() ? exported : "-", time_text(row.created_ms), row.provider,
                 row.reference);
    }
  }
}

void print_master_key(const api::MasterKey& key) { print_master_keys({key}); }

std::string kms_node_state(const api::KmsNode& node) {
  if (!node.up) return "down";
  if (!node.missing.empty()) return fmt::format("lacks {}", fmt::join(node.missing, ", "));
  if (!node.not_stored.empty())
    return fmt::format("has not stored {}", fmt::join(node.not_stored, ", "));
  return "ok";
}

void print_kms_status(const api::KmsStatus& status) {
  fmt::print("encryption  {}\n\n",
             status.encryption ? "on for all buckets" : "as set by each bucket or request");
  print_master_keys(status.keys);
  constexpr const char* kLine = "{:<16}  {:<20}  {:<7}  {}{}\n";
  fmt::print("\n");
  fmt::print(kLine, "NODE", "KEYS", "VAULT", "KEYRING", "");
  for (const api::KmsNode& node : status.nodes) {
    const char* vault = node.vault == "ok" ? "ok" : "failing";
    fmt::print(kLine, node.name, kms_node_state(node), node.vault ? vault : "-",
               node.up ? node.keyring : "-", node.read_only ? " (read-only)" : "");
  }
  if (!status.rotations.empty() || !status.warnings.empty()) fmt::print("\n");
  for (const api::Job& job : status.rotations)
    fmt::print("rotation to {}: job {}, state {}, {} bucket keys rewrapped{}{}\n", job.argument,
               job.id, job.state, job.items_done, job.detail.empty() ? "" : "; ", job.detail);
  for (const std::string& warning : status.warnings) fmt::print("warning: {}\n", warning);
}

void print_key_list(const api::MasterKeyList& list) { print_master_keys(list.keys); }

void remind_of_export(const std::vector<api::MasterKey>& keys, const std::string& name) {
  const auto key = std::ranges::find(keys, name, &api::MasterKey::name);
  if (key == keys.end() || key->versions.empty()) return;
  const api::MasterKeyVersion& current = key->versions.back();
  if (current.exported == false)
    fmt::print(stderr, "note: the keyring has a new key. Run `predastore kms export FILE`\n");
  if (current.provider == "vault")
    fmt::print(stderr,
               "note: back up Vault now. Its earlier snapshots may lack {}, and objects cannot be "
               "read without that key\n",
               current.reference);
}

int create_master_key(const KmsArguments& arguments) {
  if (!arguments.file.empty()) return generate_keyring(arguments.file);
  const api::CreateMasterKey request{arguments.name, arguments.provider, arguments.vault_key};
  const auto reply = call_cluster(arguments.cluster, api::kCreateMasterKey, {}, request);
  const int exit_code = reply.print(arguments.cluster, print_master_key);
  remind_of_export({reply.body}, arguments.name);
  return exit_code;
}

int rotate_master_key(const KmsArguments& arguments) {
  const api::RotateMasterKey request{arguments.name, arguments.provider, arguments.vault_key,
                                     arguments.is_resumed};
  const auto reply = call_cluster(arguments.cluster, api::kRotateMasterKey, {}, request);
  if (reply.exit_code == kExitOk)
    remind_of_export(call_cluster(arguments.cluster, api::kListMasterKeys).body.keys, request.name);
  return report_started_job(arguments.cluster, reply, arguments.is_watched);
}

int retire_master_key(const KmsArguments& arguments) {
  const api::RetireMasterKey request{.name = arguments.name,
                                     .version = arguments.version,
                                     .dry_run = !arguments.is_confirmed,
                                     .force = arguments.is_forced};
  const auto reply = call_cluster(arguments.cluster, api::kRetireMasterKey, {}, request);
  if (reply.exit_code != kExitOk || arguments.is_confirmed)
    return reply.print(arguments.cluster, print_master_key);
  return fail(kExitUsage,
              fmt::format("no bucket needs master key {}:{}, but metadata backups from before the "
                          "rotation do. To restore one, you will need an export that contains this "
                          "version, or its transit key in Vault. Repeat the command with --yes",
                          request.name, request.version));
}

void add_provider_options(CLI::App& app, KmsArguments& arguments, const char* fallback) {
  app.add_option("--provider", arguments.provider,
                 fmt::format("Keep the key in the keyring or in Vault (default: {})", fallback))
      ->check(CLI::IsMember({"keyring", "vault"}));
  app.add_option("--vault-key", arguments.vault_key, "Use this existing transit key in Vault");
}

void add_creation_commands(CLI::App& kms, const SharedKmsArguments& arguments) {
  constexpr const char* kFallback = "vault, if it is configured";
  CLI::App* init =
      add_asking_command(kms, arguments, "init",
                         "Create the default master key of an upgraded cluster", create_master_key);
  add_provider_options(*init, *arguments, kFallback);
  init->add_option("--file", arguments->file,
                   "Contact no cluster, and write a new keyring to this file, such as for a "
                   "Kubernetes Secret; - is standard output")
      ->check(CLI::Validator{[](const std::string& file) { return file.empty() ? "is empty" : ""; },
                             ""})
      ->excludes("--provider", "--vault-key");

  CLI::App* key = add_family(kms, "key", "Manage named master keys for SSE-KMS");
  CLI::App* create =
      add_asking_command(*key, arguments, "create", "Create a named master key", create_master_key);
  create->add_option("NAME", arguments->name, "Name that clients use as the KMS key id")
      ->required();
  add_provider_options(*create, *arguments, kFallback);
  add_asking_command(*key, arguments, "ls", "List the master keys and their versions",
                     print_action(api::kListMasterKeys, print_key_list));
}

void add_rotation_commands(CLI::App& kms, const SharedKmsArguments& arguments) {
  CLI::App* rotate = add_asking_command(
      kms, arguments, "rotate", "Add a master key version and rewrap the bucket keys with it",
      rotate_master_key);
  rotate->add_option("NAME", arguments->name, "Master key")->capture_default_str();
  add_provider_options(*rotate, *arguments, "unchanged");
  rotate
      ->add_flag("--resume", arguments->is_resumed,
                 "Add no version, and only rewrap the remaining bucket keys")
      ->excludes("--provider", "--vault-key");
  rotate->add_flag("--watch", arguments->is_watched, "Show the progress until the job finishes");

  CLI::App* retire = add_asking_command(
      kms, arguments, "retire", "Erase an old master key version from the keyrings of all nodes",
      retire_master_key);
  retire->add_option("NAME", arguments->name, "Master key")->required();
  retire->add_option("VERSION", arguments->version, "Version, as shown by `kms key ls`")
      ->required();
  retire->add_flag("--yes", arguments->is_confirmed, "Confirm; otherwise only run the checks");
  retire->add_flag(
      "--force", arguments->is_forced,
      "Proceed even if the version was never exported, if the last scheduled backup needs it, or "
      "if Vault has lost it");
}

}  // namespace

void add_kms_commands(CLI::App& root, std::function<int()>* command) {
  auto arguments = make_arguments<KmsArguments>(command);
  CLI::App* kms = add_family(root, "kms", "Manage the master keys of server-side encryption");
  add_asking_command(*kms, arguments, "status",
                     "Show the master keys, and which nodes can use them",
                     print_action(api::kGetKmsStatus, print_kms_status));
  add_creation_commands(*kms, arguments);
  add_rotation_commands(*kms, arguments);
  add_asking_command(
      *kms, arguments, "export", "Save the keyring, which is needed to read encrypted objects",
      [](const KmsArguments& chosen) { return export_keyring(chosen.cluster, chosen.file); })
      ->add_option("FILE", arguments->file, "File to create; - is standard output")
      ->required();
  add_asking_command(
      *kms, arguments, "import", "Restore master keys from an exported keyring",
      [](const KmsArguments& chosen) { return import_keyring(chosen.cluster, chosen.file); })
      ->add_option("FILE", arguments->file, "Exported keyring; - is standard input")
      ->required();
  kms->footer(
      "Encrypted objects cannot be read without their master key. Export the keyring after each\n"
      "new key or rotation, and keep the file away from the nodes.\n\n"
      "EXAMPLES\n"
      "    predastore kms status\n"
      "    predastore kms init\n"
      "    predastore kms key create payroll\n"
      "    predastore kms key ls\n"
      "    predastore kms export keyring-2026-01-31\n"
      "    predastore kms rotate --watch\n"
      "    predastore kms rotate payroll --provider vault --vault-key payroll\n"
      "    predastore kms retire default 1 --yes\n"
      "    predastore kms import keyring-2026-01-31\n\n"
      "SEE ALSO\n"
      "  predastore cluster set, predastore job, predastore meta backup");
}

}  // namespace predastore::cli
