#pragma once

#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <unordered_map>
#include <utility>

#include "kms/key_manager.h"
#include "kms/key_service.h"

namespace predastore::kms {

// The KeyService of a node. All loops share its cache of unwrapped bucket keys. A cache miss runs
// on the home loop.
class CachedKeyService final : public KeyService {
 public:
  // `env` is that of the home loop. `manager` outlives this.
  CachedKeyService(Environment env, KeyManager& manager) : env_(env), manager_(manager) {}

  Task<Result<DataKey>> wrap(KeyScope scope, crypto::Secret data_key, Instant deadline) override;
  Task<Result<crypto::Secret>> unwrap(WrappedKey wrapped, Instant deadline) override;
  Task<Result<void>> check_key(std::string master_key, Instant deadline) override;

 private:
  struct CachedKey {
    crypto::Secret key;
    Instant refresh_at;
    Instant expires_at;
  };
  struct CachedId {
    std::string id;
    Instant expires_at;
  };

  std::optional<std::string> cached_id(const KeyScope& scope);
  std::optional<crypto::Secret> cached_key(const std::string& id);
  // On the home loop.
  Task<Result<std::string>> load_id(KeyScope scope, Instant deadline);
  Task<Result<crypto::Secret>> load_key(std::string id, Instant deadline);
  // Any loop.
  Task<Result<std::string>> fetch_id(KeyScope scope, Instant deadline);
  Task<Result<crypto::Secret>> fetch_key(std::string id, Instant deadline);

  Environment env_;
  KeyManager& manager_;
  std::mutex mutex_;
  std::unordered_map<std::string, CachedKey> keys_;  // by raw id
  std::map<std::pair<Incarnation, std::string>, CachedId> ids_;
};

}  // namespace predastore::kms
