#include "procedures/recovery/adopt_keys.h"

#include <fmt/format.h>

#include <filesystem>

#include "crypto/drive_key.h"
#include "crypto/key_files.h"
#include "drives/saved_files.h"
#include "procedures/recovery/adopt_files.h"
#include "procedures/recovery/found_keys.h"

namespace predastore::procedures {
namespace {

namespace fs = std::filesystem;

// A drive that was absent has fewer keys.
std::string newest_drive_key(const node::Config& config) {
  std::string newest;
  for (const node::DriveEntry& drive : node::drives_of(config)) {
    const std::string text = crypto::drive_key_for_home(drive.directory + drives::kSavedDirectory);
    if (crypto::decode_drive_key(text).all_ids.size() >
        crypto::decode_drive_key(newest).all_ids.size())
      newest = text;
  }
  return newest;
}

}  // namespace

Result<AdoptedKit> open_adopted_kit(const AdoptionOptions& options, const node::Config& config) {
  AdoptedKit found{load_node_kit(config)};
  if (options.backup) found.kit.merge(options.backup->kit);
  if (options.recovery_key) {
    Result<kms::OpenKit> opened = kms::open_kit(found.kit, *options.recovery_key);
    if (!opened && !found.kit.exists() && !options.backup &&
        !options.recovery_key->is_for_other_cluster(config.cluster_id))
      return make_error(opened.error().code,
                        opened.error().detail +
                            ". Omit the secret. If this node was down at the confirmation, adopt "
                            "the first machine, and use its CA with --certificate or --ca");
    PREDA_TRY(found.opened, std::move(opened));
  }
  return found;
}

// The server merges the copies on the drives, and fetches keys from other nodes. A peer opens the
// kit itself, and keeps no key in plaintext.
Result<AdoptedKeys> plan_key_files(const AdoptionOptions& options, const node::Config& config,
                                   const AdoptedKit& found) {
  AdoptedKeys plan;
  const auto install = [&](const std::string& name, std::string_view text) {
    const bool is_lost = is_lost_file(fs::path{config.path}.replace_filename(name));
    if (is_lost && !text.empty()) plan.files[name] = text;
    return is_lost;
  };
  PREDA_TRY(kms::Keyring keys, load_export(options.keyring_file, config.cluster_id));
  const bool is_peer = options.cluster_secret && !options.cluster_secret->text.empty();
  if (options.recovery_key && !is_peer) {
    add_keys(keys, found.opened.keys);
    install(kms::kKitFile, kms::encode_kit(found.kit));
    install(crypto::kDriveKeyFile, newest_drive_key(config));
  }
  bool needs_import = false;
  for (const auto& [path, file] : key_files_of(config, keys)) {
    const bool is_placed = !config.keyring_file.empty() && path == node::keyring_path_of(config);
    if (is_placed || !install(fs::path{path}.filename(), kms::encode_keyring(file).reveal()))
      needs_import = true;
  }
  if (needs_import && !options.keyring_file.empty())
    plan.next_steps.push_back(
        fmt::format("when the node runs: `predastore kms import {}`", options.keyring_file));
  if (needs_import && options.recovery_key)
    plan.next_steps.emplace_back(
        "when the node runs, `predastore secret confirm` restores any keys that it lacks");
  return plan;
}

}  // namespace predastore::procedures
