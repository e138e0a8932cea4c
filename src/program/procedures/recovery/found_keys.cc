#include "procedures/recovery/found_keys.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>

#include "base/text.h"
#include "crypto/key_files.h"
#include "crypto/trust.h"
#include "drives/saved_files.h"
#include "env/config_files.h"
#include "env/system_random.h"
#include "procedures/keys/stored_keys.h"

namespace predastore::procedures {
namespace {

namespace fs = std::filesystem;

std::vector<std::string> saved_directories_of(const node::Config& config,
                                              std::vector<std::string> directories) {
  for (const node::DriveEntry& drive : node::drives_of(config))
    directories.push_back(drive.directory);
  for (std::string& directory : directories) directory += drives::kSavedDirectory;
  return directories;
}

// Empty if the file is unusable.
kms::RecoveryKit load_kit_file(const std::string& path, const ClusterId& cluster) {
  const auto text = host_files().load(path);
  const auto kit = kms::decode_kit(text ? *text : "");
  return kit && kit->record.cluster == to_hex(cluster.span()) ? *kit : kms::RecoveryKit{};
}

Result<void> add_to_key_file(const std::string& path, const kms::Keyring& added) {
  ConfigFiles& disk = host_files();
  if (!disk.exists(path))
    return disk.create(path, kms::encode_keyring(added).reveal(), kPrivateFile);
  std::error_code error;
  if ((fs::status(path, error).permissions() & fs::perms::owner_write) == fs::perms::none)
    return make_error(ErrorCode::Io, path + " is read-only");
  PREDA_TRY(const std::string stored, disk.load(path));
  PREDA_TRY(kms::Keyring keys, load_keyring_file(path));
  if (keys.cluster && keys.cluster != added.cluster)
    return make_error(ErrorCode::Conflict, path + " belongs to another cluster");
  add_keys(keys, added);
  PREDA_TRY(const std::string text, crypto::encrypt_key_file(kms::encode_keyring(keys).reveal(),
                                                             crypto::key_id_of_file(stored)));
  return disk.edit(path, stored, text);
}

}  // namespace

kms::Keyring load_node_keys(const node::Config& config,
                            const std::vector<std::string>& further_drives) {
  std::vector<std::string> paths{
      node::keyring_path_of(config), node::default_keyring_path(config.path),
      node::default_sealing_path(config.path), config.data_dir + "/" + node::kSealingFile};
  for (const std::string& directory : saved_directories_of(config, further_drives)) {
    crypto::load_bundle(directory);  // the drive may have moved
    for (const char* const name : {node::kKeyringFile, node::kSealingFile})
      paths.push_back(directory + "/" + name);
  }
  kms::Keyring keys{config.cluster_id};
  for (const std::string& path : paths) {
    if (const auto found = load_export(path, config.cluster_id)) add_keys(keys, *found);
  }
  return keys;
}

// A drive may have been in other hands. It replaces the secret of the node's own kit only if the
// operator has supplied its secret.
kms::RecoveryKit load_node_kit(const node::Config& config,
                               const std::vector<std::string>& further_drives) {
  kms::RecoveryKit kit =
      load_kit_file(fs::path{config.path}.replace_filename(kms::kKitFile), config.cluster_id);
  const bool has_own = kit.exists();
  const std::vector<crypto::RecoveryKey> secrets = crypto::process_recovery_keys();
  for (const kms::RecoveryKit& copy : load_kit_copies(config, further_drives)) {
    if (!has_own ||
        std::ranges::count(secrets, copy.record.public_key, &crypto::RecoveryKey::public_key) > 0)
      kit.merge(copy);
  }
  return kit;
}

std::vector<kms::RecoveryKit> load_kit_copies(const node::Config& config,
                                              const std::vector<std::string>& further_drives) {
  std::vector<std::string> directories = saved_directories_of(config, further_drives);
  directories.push_back(fs::path{config.path}.replace_filename(".").string());
  std::vector<kms::RecoveryKit> copies;
  for (const std::string& directory : directories) {
    const auto names = host_files().list(directory);
    if (!names) continue;
    for (const std::string& name : *names) {
      if (!name.starts_with(kms::kKitFile)) continue;
      const kms::RecoveryKit copy = load_kit_file(fs::path{directory} / name, config.cluster_id);
      if (copy.exists()) copies.push_back(copy);
    }
  }
  return copies;
}

kms::Keyring open_with_known_secrets(const kms::RecoveryKit& kit) {
  for (const crypto::RecoveryKey& secret : crypto::process_recovery_keys()) {
    if (const auto opened = kms::open_kit(kit, secret)) return opened->keys;
  }
  return {};
}

Result<kms::Keyring> load_export(const std::string& path, const ClusterId& cluster) {
  if (path.empty()) return kms::Keyring{};
  auto keyring = load_keyring_file(path);
  if (!keyring) return make_error(keyring.error().code, "--keyring: " + keyring.error().detail);
  if (keyring->cluster.value_or(cluster) == cluster) return keyring;
  return make_error(ErrorCode::InvalidArgument, path + " is the keyring of another cluster");
}

void add_keys(kms::Keyring& keys, const kms::Keyring& more) {
  for (const kms::KeyringEntry& entry : more.entries) keys.add(entry);
}

const crypto::CertificateAuthority* current_authority(const kms::OpenKit& kit,
                                                      const std::string& known_ca_pem) {
  const auto is_known = [&known_ca_pem](const crypto::CertificateAuthority& authority) {
    return known_ca_pem.empty() || crypto::is_signed_by(authority.cert_pem(), known_ca_pem);
  };
  return std::ranges::any_of(kit.authorities, is_known) ? &kit.authorities.front() : nullptr;
}

std::string recovered_operator_name() {
  SystemRandom random;
  return fmt::format("recovered-{:08x}", random.next_u64() >> 32U);
}

std::map<std::string, kms::Keyring> key_files_of(const node::Config& config,
                                                 const kms::Keyring& keys) {
  std::map<std::string, kms::Keyring> files;
  for (const kms::KeyringEntry& entry : keys.entries) {
    const bool is_sealing = entry.name == kms::kSealingKeyName;
    kms::Keyring& file =
        files[is_sealing ? node::default_sealing_path(config.path) : node::keyring_path_of(config)];
    file.cluster = config.cluster_id;
    file.add(entry);
  }
  return files;
}

Result<void> store_node_keys(const node::Config& config, const kms::Keyring& keys) {
  Result<void> all;
  for (const auto& [path, added] : key_files_of(config, keys)) {
    if (const Result<void> stored = add_to_key_file(path, added); !stored) all = stored;
  }
  return all;
}

}  // namespace predastore::procedures
