#include "cli/kms/secret_commands.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>

#include "admin/api/kms.h"
#include "admin/api/recovery_secret.h"
#include "base/shell_word.h"
#include "base/text.h"
#include "cli/cluster/cluster_command.h"
#include "cli/json_output.h"
#include "cli/server/cluster_secret.h"
#include "crypto/trust.h"
#include "drives/mount_points.h"
#include "drives/saved_files.h"
#include "env/run_task.h"
#include "env/text_file.h"
#include "kms/recovery/kit.h"
#include "procedures/keys/stored_keys.h"

namespace predastore::cli {
namespace {

constexpr Duration kDriveEncryptionWait = 15s;

struct SecretOptions {
  std::string file = "-";
  std::string ca_directory{};
  bool replaces = false;
  bool is_forced = false;
};

Result<kms::RecoveryKit> kit_of_response(const api::RecoverySecret& response) {
  return kms::decode_kit(from_base64(response.kit).value_or(""));
}

Result<void> check_secret_location(const node::Config& config, const std::string& file) {
  if (file == "-") return {};
  const std::filesystem::path path{drives::resolved_path(file)};
  const std::filesystem::path config_path{drives::resolved_path(config.path)};
  bool is_on_node = path.parent_path() == config_path.parent_path() ||
                    drives::is_beneath(path.string(), drives::resolved_path(config.data_dir));
  for (const node::DriveEntry& drive : node::drives_of(config))
    is_on_node |= drives::is_beneath(path.string(), drives::resolved_path(drive.directory));
  if (!is_on_node) return {};
  return make_error(ErrorCode::InvalidArgument,
                    file +
                        " is in a directory of the node, and would be lost or stolen with it. "
                        "Keep the secret elsewhere");
}

Result<void> check_confirmation(const node::Config& config, const SecretOptions& options,
                                const crypto::RecoveryKey& key, kms::RecoveryKit kit,
                                const std::string& peer_public_key) {
  if (!kit.exists()) kit.record.public_key = peer_public_key;
  Result<void> checked = kms::check_secret(kit, key);
  if (checked || key.is_for_other_cluster(config.cluster_id)) return checked;
  if (kit.record.has_replaced(key.public_key()))
    return options.replaces && options.is_forced ? Result<void>{} : checked;
  if (!key.is_generated() && peer_public_key.empty())
    return make_error(ErrorCode::InvalidArgument,
                      "this is not a recovery secret, which starts with psr1-. `predastore secret "
                      "create` generates one");
  if (!kit.exists() || options.replaces) return {};
  return make_error(ErrorCode::Conflict,
                    "the cluster has another recovery secret. If that is lost or has leaked, add "
                    "--replace");
}

// Empty if this machine does not have the key.
Result<std::string> wrap_local_ca(const node::Config& config, const std::string& directory,
                                  const kms::RecoveryRecord& record) {
  const std::string usual = std::filesystem::path{config.ca_file}.replace_filename(".");
  const auto authority = procedures::load_authority(directory.empty() ? usual : directory);
  if (!authority && directory.empty()) return std::string{};
  if (!authority) return authority.error();
  PREDA_TRY(const std::string trusted, load_text(config.ca_file));
  if (!crypto::is_signed_by(authority->cert_pem(), trusted))
    return make_error(ErrorCode::InvalidArgument,
                      directory + " has a CA that this cluster does not use. Check --ca");
  PREDA_TRY(const kms::KitItem item, kms::wrap_authority(record, *authority));
  return item.encode();
}

int restore_missing_keys(const ClusterChoice& cluster, const kms::Keyring& keys) {
  if (keys.entries.empty()) return kExitOk;
  const api::ImportKeyring request{to_base64(as_bytes(kms::encode_keyring(keys).reveal()))};
  const auto reply = call_cluster(cluster, api::kImportKeyring, {}, request);
  if (reply.body.added > 0 && !cluster.is_json())
    fmt::print("restored {} keys that the node had lost\n", reply.body.added);
  return reply.exit_code;
}

Reply<api::RecoverySecret> wait_for_encrypted_drives(const ClusterChoice& cluster) {
  ProductionHost host{1};
  Clock& clock = host.environment().clock;
  for (const Instant deadline = clock.now() + kDriveEncryptionWait;;) {
    auto reply = call_cluster(cluster, api::kGetRecoverySecret);
    if (reply.body.pending_nodes.empty() || clock.now() >= deadline) return reply;
    run_until_done(host.loop, sleep_for(clock, 500ms));
  }
}

void print_confirmation(const node::Config& config, const api::RecoverySecret& state,
                        const std::string& public_key, bool is_new) {
  fmt::print("the recovery secret is confirmed\n");
  if (!state.has_ca)
    fmt::print(
        "It does not restore the CA yet. Repeat the command as root on the machine with ca.key, or "
        "pass --ca DIR.\n");
  if (!state.pending_nodes.empty())
    fmt::print(
        "The drives of {} do not use it yet; see `predastore status`. Keep any previous secret "
        "until they do.\n",
        fmt::join(state.pending_nodes, ", "));
  if (!is_new) return;
  fmt::print(
      "Any earlier metadata backup still needs a keyring export, or the secret that was in effect "
      "when it was created. Unless backups are scheduled, run `predastore meta backup FILE`.\n");
  if (!state.peer_public_key.empty()) {
    if (state.peer_public_key != public_key && state.pending_nodes.empty())
      fmt::print("Next, restart each peer with this secret in PREDASTORE_CLUSTER_SECRET.\n");
  } else if (drives::is_home_on_data_disk(config) && node::drives_of(config).size() > 1) {
    fmt::print("If the disk of {} is lost, `recover` and `server DIR...` now need {}_FILE.\n",
               config.path, crypto::kRecoverySecretVariable);
  }
}

int confirm_secret(const ClusterChoice& cluster, const SecretOptions& options) {
  PREDA_TRY_EXIT(kExitFailed, const auto text, load_secret_text(options.file));
  PREDA_TRY_EXIT(kExitFailed, const auto key, crypto::RecoveryKey::parse(text.reveal()));
  add_bundle_key(text);
  auto reply = call_cluster(cluster, api::kGetRecoverySecret);
  if (reply.exit_code != kExitOk) return reply.exit_code;
  PREDA_TRY_EXIT(kExitFailed, const auto config,
                 config_of_cluster(cluster.config_file, cluster.directory));
  PREDA_CHECK_EXIT(kExitFailed, check_secret_location(config, options.file));
  PREDA_TRY_EXIT(kExitFailed, kms::RecoveryKit kit, kit_of_response(reply.body));
  PREDA_CHECK_EXIT(kExitFailed,
                   check_confirmation(config, options, key, kit, reply.body.peer_public_key));
  api::ConfirmSecret request{key.public_key(), kit.record.public_key, "", options.is_forced};
  kit.record.public_key = key.public_key();
  PREDA_TRY_EXIT(kExitFailed, request.ca, wrap_local_ca(config, options.ca_directory, kit.record));
  reply = call_cluster(cluster, api::kConfirmSecret, {}, request);
  if (reply.exit_code != kExitOk) return reply.exit_code;

  PREDA_TRY_EXIT(kExitFailed, kit, kit_of_response(reply.body));
  PREDA_TRY_EXIT(kExitFailed, const kms::OpenKit opened, kms::open_kit(kit, key));
  const bool is_new = request.expected != request.public_key;
  if (const int code = is_new ? kExitOk : restore_missing_keys(cluster, opened.keys)) return code;
  if (!opened.damaged_ids.empty())
    return fail(kExitFailed, fmt::format("the secret does not open the keys {}. Run `predastore "
                                         "secret create --replace`",
                                         fmt::join(opened.damaged_ids, ", ")));
  reply = wait_for_encrypted_drives(cluster);
  if (reply.exit_code != kExitOk) return reply.exit_code;
  if (cluster.is_json()) {
    print_json_result({{"keys", opened.keys.entries.size()},
                       {"has_ca", reply.body.has_ca},
                       {"pending_nodes", boost::json::value_from(reply.body.pending_nodes)}});
  } else {
    print_confirmation(config, reply.body, key.public_key(), is_new);
  }
  return kExitOk;
}

int create_secret(const ClusterChoice& cluster, const SecretOptions& options) {
  const auto reply = call_cluster(cluster, api::kGetRecoverySecret);
  if (reply.exit_code != kExitOk) return reply.exit_code;
  PREDA_TRY_EXIT(kExitFailed, const auto config,
                 config_of_cluster(cluster.config_file, cluster.directory));
  PREDA_CHECK_EXIT(kExitFailed, check_secret_location(config, options.file));
  PREDA_TRY_EXIT(kExitFailed, const auto kit, kit_of_response(reply.body));
  const bool is_peer = !reply.body.peer_public_key.empty();
  if ((kit.exists() || is_peer) && !options.replaces)
    return fail(kExitFailed,
                fmt::format("the cluster already has a recovery secret{}. `predastore secret "
                            "confirm` checks your copy. If it is lost or has leaked, add --replace",
                            is_peer ? ": its cluster secret" : ""));
  PREDA_TRY_EXIT(kExitFailed, const auto secret,
                 crypto::generate_recovery_secret(config.cluster_id));
  const crypto::Secret line{fmt::format("{}\n", secret.reveal())};
  if (options.file != "-") {
    PREDA_CHECK_EXIT(kExitFailed, host_files().create(options.file, line.reveal(), kPrivateFile));
    if (cluster.is_json()) print_json_result({{"file", options.file}});
  } else if (cluster.is_json()) {
    print_json_result({{"secret", secret.reveal()}});
  } else {
    fmt::print("{}", line.reveal());
    if (::isatty(STDOUT_FILENO) != 0 && ::isatty(STDIN_FILENO) != 0) {
      fmt::print("Save this secret away from the nodes, and then enter the saved copy.\n");
      const int code = confirm_secret(cluster, options);
      if (code != kExitOk)
        fmt::print(stderr, "To try again, run `predastore secret confirm{}`.\n",
                   options.replaces ? " --replace" : "");
      return code;
    }
  }
  fmt::print(stderr,
             "Save the secret away from the nodes. It takes effect when you pass the saved copy to "
             "`predastore secret confirm{}`.\n",
             options.replaces ? " --replace" : "");
  return kExitOk;
}

Result<void> send_ca_to_kit(const node::Config& config, const std::string& directory) {
  ProductionHost host{1};
  PREDA_TRY(AdminAnswer answer, call_admin(host, config, api::kGetRecoverySecret));
  const auto kit = kit_of_response(decode_response<api::RecoverySecret>(answer.body));
  if (!kit || !kit->exists()) return {};  // also the response of an older cluster
  api::ConfirmSecret request{kit->record.public_key, kit->record.public_key};
  PREDA_TRY(request.ca, wrap_local_ca(config, directory, kit->record));
  PREDA_TRY(answer, call_admin(host, config, api::kConfirmSecret, {}, request));
  if (answer.status < 400) return {};
  return make_error(ErrorCode::Unavailable, answer.message());
}

}  // namespace

void add_ca_to_recovery_kit(const node::Config& config, const std::string& directory) {
  const std::string kit = std::filesystem::path{config.path}.replace_filename(kms::kKitFile);
  if (!host_files().exists(kit) || !host_files().exists(directory + "/ca.key")) return;
  if (const Result<void> sent = send_ca_to_kit(config, directory); !sent)
    fmt::print(stderr,
               "warning: the recovery secret may not restore the new CA yet ({}). Run `predastore "
               "secret confirm --ca {}`\n",
               sent.error().detail, shell_word(directory));
}

void add_secret_commands(Command& root) {
  Command group = root.group("secret", "Manage the recovery secret, which restores all keys");
  ClusterCommand create{group, "create", "Create a recovery secret, and on a terminal confirm it"};
  auto& creation = create.state<SecretOptions>();
  create.option("FILE", creation.file, "File to create; the default is standard output");
  create.flag("--replace", creation.replaces, "Replace a secret that is lost or has leaked");
  create.runs(create_secret, creation);

  ClusterCommand confirm{group, "confirm",
                         "Prove that the secret is saved, and restore keys that the nodes lack"};
  auto& options = confirm.state<SecretOptions>();
  confirm.option("FILE", options.file, "Saved secret; the default is standard input");
  confirm.option("--ca", options.ca_directory, "Read ca.pem and ca.key from this directory");
  confirm.flag("--replace", options.replaces, "Replace a secret that is lost or has leaked");
  confirm.flag("--force", options.is_forced,
               "Proceed even if only the previous secret restores a key, or this one was replaced");
  confirm.runs(confirm_secret, options);
  group.footer(
      "With the data drives or a metadata backup, the secret restores the CA, the access keys and\n"
      "the master keys. Once it is confirmed, the drives alone no longer do.\n\n"
      "EXAMPLES\n"
      "    predastore secret create\n"
      "    predastore secret create /mnt/safe/recovery-secret\n"
      "    predastore secret confirm /mnt/safe/recovery-secret\n\n"
      "SEE ALSO\n"
      "  predastore recover, predastore meta restore");
}

}  // namespace predastore::cli
