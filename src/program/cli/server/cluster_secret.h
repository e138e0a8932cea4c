#pragma once

#include <array>
#include <string>

#include "crypto/certificates.h"
#include "crypto/secret.h"
#include "model/ids.h"

// What all peers derive from their shared secret: docs/internals/bootstrap.md. A node with an empty
// volume depends on these values, so they never change.
namespace predastore::cli {

ClusterId derive_cluster_id(const crypto::Secret& secret);
NodeId derive_founder_id(const crypto::Secret& secret);
Result<crypto::CertificateAuthority> derive_authority(const crypto::Secret& secret);

inline constexpr std::array kOtherSecretVariables = {"PREDASTORE_CLUSTER_SECRET_NEXT",
                                                     "PREDASTORE_CLUSTER_SECRET_PREVIOUS"};

// Lets this process read the key files that are encrypted with the secret. Returns the key's id.
std::string add_bundle_key(const crypto::Secret& secret);
void add_bundle_keys_of_environment();

}  // namespace predastore::cli
