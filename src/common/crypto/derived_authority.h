#pragma once

#include "crypto/certificates.h"
#include "crypto/secret.h"

namespace predastore::crypto {

// A CA whose P-256 key is computed from 32 uniformly random bytes. CAs with the same arguments have
// the same name and key, so each accepts the certificates of the others.
Result<CertificateAuthority> derive_authority(const ClusterId& cluster_id, const Secret& seed);

}  // namespace predastore::crypto
