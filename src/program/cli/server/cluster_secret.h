#pragma once

#include <array>
#include <string>

#include "crypto/secret.h"

namespace predastore::cli {

inline constexpr std::array kOtherSecretVariables = {"PREDASTORE_CLUSTER_SECRET_NEXT",
                                                     "PREDASTORE_CLUSTER_SECRET_PREVIOUS"};

// Lets this process read the key files that are encrypted with the secret. Returns the key's id.
std::string add_bundle_key(const crypto::Secret& secret);
void add_bundle_keys_of_environment();

// "-" is standard input. A terminal is prompted for one line, and does not echo it.
Result<crypto::Secret> load_secret_text(const std::string& file);

}  // namespace predastore::cli
