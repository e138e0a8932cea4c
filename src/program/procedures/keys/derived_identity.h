#pragma once

#include "crypto/certificates.h"
#include "crypto/secret.h"
#include "model/ids.h"

// What all peers derive from their shared secret: docs/internals/bootstrap.md. A node with an empty
// volume depends on these values, so they never change.
namespace predastore::procedures {

ClusterId derive_cluster_id(const crypto::Secret& secret);
NodeId derive_founder_id(const crypto::Secret& secret);
Result<crypto::CertificateAuthority> derive_authority(const crypto::Secret& secret);

}  // namespace predastore::procedures
