#include "cli/kms/secret_commands.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <optional>
#include <set>

#include "admin/api/kms.h"
#include "admin/api/recovery_secret.h"
#include "admin/api/status.h"
#include "base/shell_word.h"
#include "base/text.h"
#include "cli/cluster/cluster_command.h"
#include "cli/json_output.h"
#include "cli/server/cluster_secret.h"
#include "cli/terminal.h"
#include "crypto/trust.h"
#include "drives/mount_points.h"
#include "drives/saved_files.h"
#include "env/disk_identity.h"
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
  bool decrypts_keys = false;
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

// This user may have no access to a directory of the service.
std::uint64_t disk_of_path(const std::string& name) {
  for (std::filesystem::path path{drives::absolute_path(name)};; path = path.parent_path()) {
    const std::uint64_t disk = identify_disk(path).disk;
    if (disk != 0 || !path.has_relative_path()) return disk;
  }
}

std::set<std::uint64_t> disks_of_node(const node::Config& config) {
  std::set<std::uint64_t> disks{disk_of_path(config.path), disk_of_path(config.data_dir),
                                disk_of_path(node::keyring_path_of(config))};
  for (const node::DriveEntry& drive : node::drives_of(config))
    disks.insert(disk_of_path(drive.directory));
  return disks;
}

// The path of a file on a disk of the node, or on a file system that a restart or a new container
// may clear. A terminal, a pipe and a here-document are no such file.
std::optional<std::string> find_local_file(const node::Config& config, const std::string& file) {
  const std::string path = file == "-" ? "/proc/self/fd/0" : file;
  struct stat status{};
  if (::stat(path.c_str(), &status) != 0 || !S_ISREG(status.st_mode) || status.st_nlink == 0)
    return std::nullopt;
  std::set<std::uint64_t> disks = disks_of_node(config);
  for (const char* const directory : {"/", "/tmp", "/run"}) disks.insert(disk_of_path(directory));
  if (!disks.contains(identify_disk(path).disk)) return std::nullopt;
  return drives::resolved_path(path);
}

// False if the operator has no other copy yet.
Result<bool> ask_for_saved_copy(const std::string& file, const crypto::RecoveryKey& key) {
  fmt::print(stderr,
             "{} is on a disk of this node, and would be lost with it.\nEnter the secret from "
             "where you saved it, away from the nodes. Press Enter if you have not saved it yet.\n",
             printable(file));
  PREDA_TRY(const crypto::Secret text, load_secret_text("-"));
  if (text.empty()) return false;
  PREDA_TRY(const auto typed, crypto::RecoveryKey::parse(text.reveal()));
  if (typed.public_key() == key.public_key()) return true;
  return make_error(ErrorCode::InvalidArgument,
                    "the saved copy differs from " + file + ". Nothing was changed");
}

bool keeps_shares(const api::RecoverySecret& state, const std::string& node) {
  return state.nodes_with_shares && std::ranges::count(*state.nodes_with_shares, node) > 0;
}

std::string describe_shares(const std::string& node) {
  return fmt::format(
      "No disk of {} has a readable keyring today. With the secret, the disk of its configuration "
      "would have all keys in plaintext, unless every start has {}_FILE.",
      node, crypto::kRecoverySecretVariable);
}

// Completes the request with what only this machine and its operator know.
Result<void> add_evidence(const node::Config& config, const SecretOptions& options,
                          const crypto::RecoveryKey& key, const api::RecoverySecret& state,
                          api::ConfirmSecret& request) {
  PREDA_TRY(const kms::RecoveryKit kit, kit_of_response(state));
  // The secret of a peer must be in its environment, which is its proof.
  if (state.peer_public_key.empty()) request.local_file = find_local_file(config, options.file);
  const bool is_known = kit.is_secret_saved() && kit.record.public_key == key.public_key();
  if (is_known) {
    request.local_file.reset();
  } else if (request.local_file && is_interactive()) {
    PREDA_TRY(const bool is_saved, ask_for_saved_copy(*request.local_file, key));
    if (is_saved) request.local_file.reset();
  }
  if (request.local_file || !state.nodes_with_shares) return {};  // an older server lacks these
  request.saved = true;
  bool decrypts = options.decrypts_keys;
  if (!decrypts && keeps_shares(state, config.node_name) && is_interactive()) {
    fmt::print(stderr,
               "{}\nTo decrypt the keys on that disk, reply y. Otherwise they stay as they are.\n",
               describe_shares(config.node_name));
    decrypts = offer_to_cancel();
  }
  if (decrypts) request.decrypt_node = config.node_name;
  return {};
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
                    "the cluster has another recovery secret. If that is lost or has leaked, or if "
                    "a snapshot has brought it back, add --replace");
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

std::vector<std::string> converting_nodes(const api::RecoverySecret& state) {
  std::vector<std::string> names = state.pending_nodes;
  std::erase_if(names, [&state](const std::string& name) { return keeps_shares(state, name); });
  return names;
}

Reply<api::RecoverySecret> wait_for_encrypted_drives(const ClusterChoice& cluster) {
  ProductionHost host{1};
  Clock& clock = host.environment().clock;
  for (const Instant deadline = clock.now() + kDriveEncryptionWait;;) {
    auto reply = call_cluster(cluster, api::kGetRecoverySecret);
    if (converting_nodes(reply.body).empty() || clock.now() >= deadline) return reply;
    run_until_done(host.loop, sleep_for(clock, 500ms));
  }
}

bool is_keyring_item(const kms::KitItem& item) { return !item.name.empty(); }

// Scripts that confirm a local file keep their exit code.
int report_local_secret(const ClusterChoice& cluster, const api::RecoverySecret& state,
                        const api::ConfirmSecret& request) {
  PREDA_TRY_EXIT(kExitFailed, const kms::RecoveryKit kit, kit_of_response(state));
  const bool is_current = kit.record.public_key == request.public_key;
  const bool is_replacement = !is_current && kit.exists();
  const char* result = "The secret is NOT in effect";
  if (is_current) result = "New metadata backups contain the keys for this secret";
  if (is_replacement) result = "The previous secret was NOT replaced";
  fmt::print(
      stderr,
      "warning: {} is on a disk of this node, and would be lost with it. {}, and the drives "
      "keep their copy of the keys.\nSave the secret away from the nodes, pass that copy to "
      "`predastore secret confirm{}` on a terminal or through a pipe, and delete the file.\n",
      printable(request.local_file.value_or("")), result, is_replacement ? " --replace" : "");
  if (cluster.is_json())
    print_json_result({{"keys", is_current ? std::ranges::count_if(kit.items, is_keyring_item) : 0},
                       {"has_ca", is_current && state.has_ca},
                       {"pending_nodes", boost::json::value_from(state.pending_nodes)},
                       {"saved", false}});
  return kExitOk;
}

void print_consequences(const node::Config& config, const api::RecoverySecret& state,
                        const std::string& public_key) {
  fmt::print(
      "Any earlier metadata backup still needs a keyring export, or the secret that was in effect "
      "when it was created. Unless backups are scheduled, run `predastore meta backup FILE`.\n");
  if (!state.peer_public_key.empty()) {
    if (state.peer_public_key != public_key && state.pending_nodes.empty())
      fmt::print("Next, restart each peer with this secret in PREDASTORE_CLUSTER_SECRET.\n");
  } else if (keeps_shares(state, config.node_name)) {
    return;
  } else if (disks_of_node(config).size() == 1) {
    fmt::print(
        "This node has one disk. The secret restores its keys from a backup, but none of its "
        "shards.\n");
  } else if (drives::is_home_on_data_disk(config) && node::drives_of(config).size() > 1) {
    fmt::print("If the disk of {} is lost, `recover` and `server DIR...` now need {}_FILE.\n",
               config.path, crypto::kRecoverySecretVariable);
  }
}

void print_confirmation(const api::RecoverySecret& state) {
  fmt::print("the recovery secret is confirmed\n");
  if (!state.has_ca)
    fmt::print(
        "It does not restore the CA yet. Repeat the command as root on the machine with ca.key, or "
        "pass --ca DIR.\n");
  if (const auto names = converting_nodes(state); !names.empty())
    fmt::print(
        "The drives of {} do not use it yet; see `predastore status`. Keep any previous secret "
        "until they do.\n",
        fmt::join(names, ", "));
}

void warn_of_shares(const api::RecoverySecret& state) {
  for (const std::string& node : state.nodes_with_shares.value_or(std::vector<std::string>{}))
    fmt::print(stderr,
               "warning: the drives of {} keep their key shares. {} Set that variable, or run "
               "`predastore secret confirm --decrypt-keys` on that node.\n",
               node, describe_shares(node));
}

// Only the node knows the file from which it has read the secret. If this request fails, `status`
// reports that file later.
void warn_of_startup_file(const node::Config& config) {
  ProductionHost host{1};
  const auto answer = call_admin(host, config, api::kGetStatus);
  if (!answer) return;
  const auto status = decode_response<api::Status>(answer->body);
  for (const auto& problem : status.problems) {
    if (problem.code == "secret_on_node")
      fmt::print(stderr, "warning: {}. {}\n", problem.text, problem.next_step);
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
  const bool is_new = request.expected != request.public_key;
  const bool was_saved = !is_new && kit.is_secret_saved();
  kit.record.public_key = key.public_key();
  PREDA_TRY_EXIT(kExitFailed, request.ca, wrap_local_ca(config, options.ca_directory, kit.record));
  PREDA_CHECK_EXIT(kExitFailed, add_evidence(config, options, key, reply.body, request));
  // An older server would encrypt the drives.
  if (request.local_file && !reply.body.nodes_with_shares)
    return report_local_secret(cluster, reply.body, request);
  reply = call_cluster(cluster, api::kConfirmSecret, {}, request);
  if (reply.exit_code != kExitOk) return reply.exit_code;
  if (request.local_file) warn_of_startup_file(config);
  if (request.local_file && is_new) return report_local_secret(cluster, reply.body, request);

  PREDA_TRY_EXIT(kExitFailed, kit, kit_of_response(reply.body));
  PREDA_TRY_EXIT(kExitFailed, const kms::OpenKit opened, kms::open_kit(kit, key));
  if (const int code = is_new ? kExitOk : restore_missing_keys(cluster, opened.keys)) return code;
  if (!opened.damaged_ids.empty())
    return fail(kExitFailed, fmt::format("the secret does not open the keys {}. Run `predastore "
                                         "secret create --replace`",
                                         fmt::join(opened.damaged_ids, ", ")));
  if (request.local_file) return report_local_secret(cluster, reply.body, request);
  reply = wait_for_encrypted_drives(cluster);
  if (reply.exit_code != kExitOk) return reply.exit_code;
  if (cluster.is_json()) {
    print_json_result({{"keys", opened.keys.entries.size()},
                       {"has_ca", reply.body.has_ca},
                       {"pending_nodes", boost::json::value_from(reply.body.pending_nodes)},
                       {"saved", true}});
  } else {
    print_confirmation(reply.body);
    if (!was_saved) print_consequences(config, reply.body, key.public_key());
  }
  warn_of_shares(reply.body);
  warn_of_startup_file(config);
  if (const auto file = find_local_file(config, options.file))
    fmt::print(stderr, "note: {} is on a disk of this node. Delete it if you have another copy.\n",
               printable(*file));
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
    if (const auto file = find_local_file(config, options.file))
      fmt::print(stderr, "warning: {} is on a disk of this node, and would be lost with it.\n",
                 printable(*file));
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
  confirm.flag("--decrypt-keys", options.decrypts_keys,
               "Store this node's keys in plaintext next to its configuration, so that it starts "
               "without the secret");
  confirm.runs(confirm_secret, options);
  group.footer(
      "With the data drives or a metadata backup, the secret restores the CA, the access keys and\n"
      "the master keys. Once it is confirmed, the drives alone no longer do. A file on one of the\n"
      "node's own disks does not prove that the secret is saved, so the drives then keep their "
      "keys.\n\n"
      "EXAMPLES\n"
      "    predastore secret create\n"
      "    predastore secret create /mnt/safe/recovery-secret\n"
      "    predastore secret confirm /mnt/safe/recovery-secret\n\n"
      "SEE ALSO\n"
      "  predastore recover, predastore meta restore");
}

}  // namespace predastore::cli
