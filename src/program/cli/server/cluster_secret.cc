#include "cli/server/cluster_secret.h"

#include <string>

#include "cli/server/variables.h"
#include "crypto/key_files.h"
#include "digest/hash.h"

namespace predastore::cli {

// Stored files depend on this derivation, so it never changes.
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
