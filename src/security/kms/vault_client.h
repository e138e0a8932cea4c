#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "crypto/secret.h"
#include "env/environment.h"
#include "env/sync.h"
#include "kms/vault_options.h"
#include "outbound/client.h"

namespace predastore::kms {

struct TransitKey {
  std::string type{};
  bool derived = false;
  std::uint32_t latest_version = 0;
};

// The requests of Vault's transit API that key management needs. Used on one loop, which it never
// blocks. Each request ends by its deadline, and within the configured timeout.
//
// Errors: Unavailable (no response, or Vault is sealed or overloaded), Unauthorized (the token is
// invalid or lacks the permission), NotFound, InvalidArgument (Vault rejected the request).
class VaultClient {
 public:
  VaultClient(Environment env, VaultOptions options);

  Task<Result<TransitKey>> fetch_key(std::string name, Instant deadline);
  Task<Result<void>> rotate_key(std::string name, Instant deadline);
  // Vault creates a missing key here if the token may, so call fetch_key() first.
  Task<Result<std::string>> encrypt(std::string name, std::uint32_t version,
                                    crypto::Secret plaintext, std::string associated_data,
                                    Instant deadline);
  Task<Result<crypto::Secret>> decrypt(std::string name, std::string ciphertext,
                                       std::string associated_data, Instant deadline);
  // Verifies the token, and renews it after half of its lifetime. Returns its remaining lifetime if
  // that is short and cannot be extended.
  Task<Result<std::optional<std::chrono::seconds>>> keep_token_alive(Instant deadline);

  const VaultOptions& options() const { return options_; }

 private:
  // A request with a body is a POST. Returns the body of a successful response.
  Task<Result<crypto::Secret>> call(std::string path, crypto::Secret body, Instant deadline);
  Task<Result<crypto::Secret>> call_active_server(std::string path, crypto::Secret body,
                                                  Instant deadline);
  Task<Result<outbound::Response>> exchange(outbound::Url endpoint, std::string path,
                                            crypto::Secret body, Instant deadline);
  Task<Result<crypto::Secret>> load_file(std::string path, const char* what);
  std::string transit_path(std::string_view operation, std::string_view name) const;

  Environment env_;
  VaultOptions options_;
  Semaphore connections_;
};

}  // namespace predastore::kms
