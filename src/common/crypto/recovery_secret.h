#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "crypto/secret.h"
#include "model/ids.h"

// The recovery secret and its key pair. See docs/internals/formats/recovery_kit.md.
namespace predastore::crypto {

inline constexpr const char* kRecoverySecretVariable = "PREDASTORE_RECOVERY_SECRET";

Result<Secret> generate_recovery_secret(const ClusterId& cluster);

// Encrypts `text` for the holder of a secret, and returns Base64. Anybody can do that, so the
// result does not prove its origin. InvalidArgument for an invalid public key.
Result<std::string> wrap_for(const std::string& public_key, const Secret& text,
                             std::string_view context);

class RecoveryKey {
 public:
  // Accepts a generated secret or a cluster secret, with any surrounding white space.
  // InvalidArgument if it is mistyped. Errors never quote the text.
  static Result<RecoveryKey> parse(std::string_view text);

  const std::string& public_key() const { return public_key_; }  // hexadecimal
  bool is_generated() const { return !cluster_prefix_.empty(); }
  bool is_for_other_cluster(const ClusterId& cluster) const;  // known only if it is generated
  // Corruption for another key or context, and for damage.
  Result<Secret> unwrap(const std::string& wrapped, std::string_view context) const;

 private:
  Secret private_key_;
  std::string public_key_;
  std::string cluster_prefix_;
};

}  // namespace predastore::crypto
