// Connects a node to the key hierarchy in kms/.
#include <fmt/format.h>

#include <algorithm>
#include <filesystem>

#include "drives/mount_points.h"
#include "kms/cached_key_service.h"
#include "kms/keyring_provider.h"
#include "kms/vault_provider.h"
#include "kms/version_check.h"
#include "node/node.h"
#include "node/node_parts.h"

namespace predastore::node {

void Node::open_keys() {
  Parts& parts = *parts_;
  const kms::KeyringOptions options{config().cluster_id, config().node_id,
                                    [this] { return keyring_locations(); }};
  parts.keyring = std::make_unique<kms::KeyringProvider>(env_, options, meta(), parts.client);
  const kms::KeyManager::Parts manager{config().node_id,
                                       meta(),
                                       parts.client,
                                       *parts.keyring,
                                       [this] { return is_leader(); },
                                       [this] { return key_file_warnings(); }};
  parts.key_manager = std::make_unique<kms::KeyManager>(env_, manager);
  if (const kms::VaultOptions& vault = vault_options_of(config()); !vault.address.empty()) {
    auto provider = std::make_unique<kms::VaultProvider>(env_, vault);
    parts.vault_check = provider.get();
    parts.key_manager->set_external_provider(std::move(provider));
    parts.version_check = std::make_unique<kms::VersionCheck>(env_.clock, *parts.key_manager);
  }
  parts.key_service = std::make_unique<kms::CachedKeyService>(env_, *parts.key_manager);
  parts.saver->on_drive_change = [this] { parts_->keyring->wake(); };
  for (const rpc::MessageType type : {rpc::MessageType::fetch_keys, rpc::MessageType::store_keys})
    parts.server.handle(type, std::bind_front(&kms::KeyringProvider::answer, parts.keyring.get()));
  parts.server.handle(rpc::MessageType::keyring_status,
                      std::bind_front(&kms::KeyManager::answer, parts.key_manager.get()));
}

// A node with several drives starts without any one of them, so each gets a copy of the default
// keyring. A keyring that the operator has placed or maintains is not copied, but earlier files
// are still read.
std::vector<kms::KeyringLocation> Node::keyring_locations() const {
  using Role = kms::KeyringLocation::Role;
  if (options_.keyring_path.empty()) return {};
  const std::string default_path = drives::absolute_path(default_keyring_path(config().path));
  const std::string home = std::filesystem::path{default_path}.parent_path().string();
  const bool is_default = config().keyring_file.empty();
  std::vector<kms::KeyringLocation> locations;
  locations.push_back({options_.keyring_path,
                       options_.is_keyring_read_only ? Role::read_only : Role::writable,
                       &env_.files, is_default ? config().path : std::string{}});
  if (drives::absolute_path(keyring_path_of(config())) != default_path)
    locations.push_back({default_path, Role::former, &env_.files});
  for (const std::string& path : options_.former_keyring_paths) {
    if (path != default_path) locations.push_back({path, Role::source, &env_.files});
  }

  const std::vector<shard::DriveInfo> drives = parts_->drives->drives();
  const bool has_copies = is_default && !options_.is_keyring_read_only && drives.size() > 1;
  // The keyring file itself counts as the copy of this drive. Further drives beneath the home
  // directory may be separate mounts.
  const auto home_drive = std::ranges::find_if(drives, [&home](const shard::DriveInfo& drive) {
    return drives::is_beneath(drives::absolute_path(drive.directory), home);
  });
  for (const shard::DriveInfo& drive : drives) {
    if (drive.state == shard::DriveState::failed) continue;
    const bool is_home_drive = home_drive != drives.end() && &drive == &*home_drive;
    kms::KeyringLocation copy;
    copy.drive = drives::absolute_path(drive.directory);
    copy.path = copy.drive + drives::kSavedDirectory + "/" + kKeyringFile;
    if (copy.path == default_path) continue;  // the node runs from this drive's saved files
    copy.role = has_copies && !is_home_drive ? Role::writable : Role::former;
    copy.anchor = copy.drive + "/drive.id";
    copy.access = parts_->drives->access_of(drive.id);
    copy.files = copy.access ? &copy.access->files() : &env_.files;
    locations.push_back(std::move(copy));
  }
  return locations;
}

// These files are not copied to the other drives, because a stolen drive must not give access to
// the keys.
std::vector<std::string> Node::key_file_warnings() const {
  const kms::VaultOptions& vault = vault_options_of(config());
  const std::string home =
      std::filesystem::path{drives::absolute_path(config().path)}.parent_path().string();
  const std::vector<shard::DriveInfo> drives = parts_->drives->drives();
  const bool is_home_a_drive = std::ranges::any_of(drives, [&home](const shard::DriveInfo& drive) {
    return drives::is_beneath(drives::absolute_path(drive.directory), home);
  });
  std::vector<std::string> warnings;
  if (!config().is_saved_on_drives || drives.size() < 2 || !is_home_a_drive) return warnings;
  for (const std::string& file : {vault.token_file, vault.ca_file}) {
    if (file.empty() || !drives::is_beneath(drives::absolute_path(file), home)) continue;
    warnings.push_back(fmt::format(
        "{} is on a data drive, and encrypted objects get 503 if that drive fails. Move the file "
        "to the system disk, and update the [vault] section",
        file));
  }
  const std::string keyring = drives::absolute_path(keyring_path_of(config()));
  const auto holds_keyring = [&keyring](const shard::DriveInfo& drive) {
    return drives::is_beneath(keyring, drives::absolute_path(drive.directory));
  };
  if (!config().keyring_file.empty() &&
      (drives::is_beneath(keyring, home) || std::ranges::any_of(drives, holds_keyring)))
    warnings.push_back(fmt::format(
        "its only keyring {} is on a data drive, and is lost if that drive fails. Set --keyring to "
        "a path on the system disk",
        keyring));
  return warnings;
}

kms::KeyService& Node::key_service() { return *parts_->key_service; }
kms::KeyManager& Node::key_manager() { return *parts_->key_manager; }

}  // namespace predastore::node
