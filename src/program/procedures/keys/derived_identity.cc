#include "procedures/keys/derived_identity.h"

#include <cstdint>
#include <string>

#include "base/codec.h"
#include "crypto/derived_authority.h"
#include "digest/hash.h"

namespace predastore::procedures {

ClusterId derive_cluster_id(const crypto::Secret& secret) {
  const std::string bytes = digest::hmac_sha256(secret.reveal(), "predastore cluster id");
  return ClusterId::from(as_bytes(bytes).first(sizeof(ClusterId)));
}

NodeId derive_founder_id(const crypto::Secret& secret) {
  const std::string bytes = digest::hmac_sha256(secret.reveal(), "predastore founder id");
  Decoder decoder{as_bytes(bytes)};
  return NodeId{decoder.le<std::uint64_t>() | 1U};  // never zero
}

Result<crypto::CertificateAuthority> derive_authority(const crypto::Secret& secret) {
  const crypto::Secret seed{digest::hmac_sha256(secret.reveal(), "predastore ca key")};
  return crypto::derive_authority(derive_cluster_id(secret), seed);
}

}  // namespace predastore::procedures
