#pragma once

#include <optional>
#include <string>

#include "env/periodic_task.h"
#include "kms/key_provider.h"
#include "kms/vault_client.h"

namespace predastore::kms {

inline constexpr std::string_view kVaultProvider = "vault";

// Master keys in Vault's transit engine. A version's reference is TRANSIT_KEY:TRANSIT_VERSION. The
// provider never creates a transit key.
//
// As a task, it renews the token and checks Vault, so that `status` reports an outage while the
// cached bucket keys still serve.
class VaultProvider final : public KeyProvider, public PeriodicTask {
 public:
  VaultProvider(Environment env, VaultOptions options);

  std::string_view name() const override { return kVaultProvider; }
  CachePolicy cache_policy() const override;
  std::string last_error() const override { return failure_ ? failure_->detail : std::string{}; }
  std::string access_error() const override { return access_error_; }
  std::string warning() const override;

  Task<Result<std::string>> create_version(MasterKey key, std::string external_name,
                                           Instant deadline) override;
  Task<Result<std::string>> wrap(KeyVersion version, crypto::Secret bucket_key, std::string context,
                                 Instant deadline) override;
  Task<Result<crypto::Secret>> unwrap(KeyVersion version, std::string wrapped, std::string context,
                                      Instant deadline) override;
  Task<Result<void>> verify(KeyVersion version, std::string wrapped, std::string context,
                            Instant deadline) override;

 private:
  Task<Result<void>> probe(std::string transit_name, std::uint32_t version, Instant deadline);
  Task<Result<crypto::Secret>> decrypt(std::string reference, std::string wrapped,
                                       std::string context, Instant deadline);
  Task<Result<void>> run_once() override;
  Task<Result<TransitKey>> fetch_usable_key(std::string transit_name, Instant deadline);
  Task<Result<std::string>> encrypt(std::string reference, crypto::Secret bucket_key,
                                    std::string context, Instant deadline);
  // Returns the error for S3 clients, which must not learn Vault's address or the node's paths.
  Error record_failure(Error error);
  void record_success();

  Clock& node_clock_;
  VaultClient client_;
  std::optional<Error> failure_;
  std::string access_error_;
  std::string token_warning_;
  std::optional<bool> ignores_associated_data_;  // unknown before the first verify()
};

}  // namespace predastore::kms
