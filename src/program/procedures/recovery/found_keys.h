#pragma once

#include <map>
#include <string>
#include <vector>

#include "config/config.h"
#include "kms/recovery/kit.h"

// The keys that a stopped node, its drives and the operator have.
namespace predastore::procedures {

// Both skip unreadable files, and those of another cluster.
kms::Keyring load_node_keys(const node::Config& config,
                            const std::vector<std::string>& further_drives = {});
kms::RecoveryKit load_node_kit(const node::Config& config,
                               const std::vector<std::string>& further_drives = {});

// Each readable copy, including those of earlier secrets.
std::vector<kms::RecoveryKit> load_kit_copies(const node::Config& config,
                                              const std::vector<std::string>& further_drives);

// The keys that any recovery secret of this process opens.
kms::Keyring open_with_known_secrets(const kms::RecoveryKit& kit);
// The file of --keyring. Empty for an empty path.
Result<kms::Keyring> load_export(const std::string& path, const ClusterId& cluster);
void add_keys(kms::Keyring& keys, const kms::Keyring& more);

// The newest CA of the kit. Null if the kit has no CA of `known_ca_pem`, which is then newer.
// The drives get a new kit at once, but their ca.pem can be a minute old.
const crypto::CertificateAuthority* current_authority(const kms::OpenKit& kit,
                                                      const std::string& known_ca_pem);
// Unique, because the cluster may have revoked the name of any earlier operator.
std::string recovered_operator_name();

// Separates master keys and sealing keys, by the path of the node's file for each kind.
std::map<std::string, kms::Keyring> key_files_of(const node::Config& config,
                                                 const kms::Keyring& keys);
// Adds the keys to these files, which keep their encryption. Never replaces a file that is
// unreadable or read-only.
Result<void> store_node_keys(const node::Config& config, const kms::Keyring& keys);

}  // namespace predastore::procedures
