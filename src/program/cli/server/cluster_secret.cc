#include "cli/server/cluster_secret.h"

#include <cstdint>
#include <string>

#include "base/codec.h"
#include "cli/server/variables.h"
#include "crypto/derived_authority.h"
#include "crypto/key_files.h"
#include "digest/hash.h"

namespace predastore::cli {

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

std::string add_bundle_key(const crypto::Secret& secret) {
  const crypto::Secret key{digest::hmac_sha256(secret.reveal(), "predastore bundle key")};
  crypto::process_bundle_keys().add(key);
  return crypto::bundle_key_id(key);
}

void add_bundle_keys_of_environment() {
  Variables variables = Variables::of_process();
  const auto add = [&variables](const char* name) {
    const auto secret = variables.load({name});
    if (secret && !secret->text.empty()) add_bundle_key(crypto::Secret{secret->text});
  };
  add("PREDASTORE_CLUSTER_SECRET");
  for (const char* const name : kOtherSecretVariables) add(name);
}

}  // namespace predastore::cli
