#pragma once

#include "features/features.h"

// Connects a node to kms/recovery.
namespace predastore::features {

void attach_recovery_secret(Registry& registry, const Host& host, Shared& shared,
                            kms::KeyringProvider& keyring);

// A key that a saved recovery secret restores needs no export.
void count_kit_as_export(const Shared& shared, kms::MasterKey& key);

// An operator who gives up a key that the secret restores has probably lost the secret, for which
// all later keys are still wrapped. `status` then warns until it is entered or replaced.
Task<Result<void>> record_abandoned_key(const admin::FeatureCall<Shared>& call, std::string key_id);
// Ends that warning if these imported keys include all keys of the kit, as in `secret confirm`.
Task<Result<void>> record_supplied_keys(const admin::FeatureCall<Shared>& call,
                                        std::vector<std::string> key_ids);

// That warning replaces those about exports and plaintext on drives.
bool warns_of_unsaved_secret(const Host& host, const Shared& shared);

// The nodes of a demo share the CA of their parent directory, and one disk.
bool is_demo_node(const node::Config& config);

}  // namespace predastore::features
