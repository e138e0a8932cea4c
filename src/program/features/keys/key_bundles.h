#pragma once

#include <vector>

#include "features/features.h"
#include "kms/keyring_copy.h"

// Connects the encryption of key files to the metadata, the keyrings and the status.
namespace predastore::features {

void attach_key_bundles(Registry& registry, const Host& host, const Shared& shared);

// Encrypts the files at these locations like the node's other key files. Event::drives_changed
// announces a new key.
std::vector<kms::KeyringLocation> with_bundle(const Host& host,
                                              std::vector<kms::KeyringLocation> locations);

void describe_key_files(const Host& host, const Shared& shared, kms::KeyringStatus& status);

}  // namespace predastore::features
