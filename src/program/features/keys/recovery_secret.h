#pragma once

#include "features/features.h"

// Connects a node to kms/recovery.
namespace predastore::features {

void attach_recovery_secret(Registry& registry, const Host& host, Shared& shared,
                            kms::KeyringProvider& keyring);

// A key that the recovery secret restores needs no export.
void count_kit_as_export(const Shared& shared, kms::MasterKey& key);

// Whether the findings about the secret replace those about exports and plaintext on drives.
bool reports_recovery_secret(const Host& host, const Shared& shared);

// The nodes of a demo share the CA of their parent directory, and one disk.
bool is_demo_node(const node::Config& config);

}  // namespace predastore::features
