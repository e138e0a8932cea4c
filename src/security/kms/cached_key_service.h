#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <unordered_map>
#include <utility>

#include "kms/key_manager.h"
#include "kms/key_service.h"

namespace predastore::kms {

// The KeyService of a node. All loops share its cache of unwrapped bucket keys. A cache miss runs
// on the home loop, once for all requests that need the key.
class CachedKeyService final : public KeyService {
 public:
  // `env` is that of the home loop. `manager` outlives this.
  CachedKeyService(Environment env, KeyManager& manager);
  ~CachedKeyService() override { manager_.set_cache({}); }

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

  using SharedLoad = std::shared_ptr<std::optional<Result<crypto::Secret>>>;

  std::optional<crypto::Secret> unexpired_key(const std::string& id);
  std::optional<std::string> cached_id(const KeyScope& scope);
  std::optional<crypto::Secret> cached_key(const std::string& id);
  // On the home loop.
  Task<Result<std::string>> load_id(KeyScope scope, Instant deadline);
  Task<Result<crypto::Secret>> load_key_once(std::string id, Instant deadline);
  Task<Result<crypto::Secret>> load_key(std::string id, Instant deadline);
  // Any loop.
  Task<Result<std::string>> fetch_id(KeyScope scope, Instant deadline);
  Task<Result<crypto::Secret>> fetch_key(std::string id, Instant deadline);

  Environment env_;
  KeyManager& manager_;
  std::map<std::string, SharedLoad> loads_;  // in progress, by raw id; on the home loop
  Signal loaded_;
  std::mutex mutex_;
  std::unordered_map<std::string, CachedKey> keys_;  // by raw id
  std::map<std::pair<Incarnation, std::string>, CachedId> ids_;
};

}  // namespace predastore::kms
