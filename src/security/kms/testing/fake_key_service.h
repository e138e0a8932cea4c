#pragma once

#include <optional>
#include <set>
#include <string>
#include <utility>

#include "crypto/key_wrap.h"
#include "digest/hash.h"
#include "kms/key_service.h"

namespace predastore::kms {

// Derives each bucket key from its scope, so it needs no metadata.
class FakeKeyService final : public KeyService {
 public:
  Task<Result<DataKey>> wrap(KeyScope scope, crypto::Secret data_key, Instant) override {
    const std::string name = scope.master_key.empty() ? kDefaultKeyName : scope.master_key;
    PREDA_CO_CHECK(check(name));
    const std::string id = digest::md5(std::to_string(scope.incarnation.value()) + "/" + name);
    PREDA_CO_TRY(std::string wrapped, crypto::wrap_key(bucket_key(id), data_key));
    co_return DataKey{std::move(data_key), {id, std::move(wrapped)}, name};
  }
  Task<Result<crypto::Secret>> unwrap(WrappedKey wrapped, Instant) override {
    if (failure) co_return *failure;
    co_return crypto::unwrap_key(bucket_key(wrapped.bucket_key_id), wrapped.wrapped_key);
  }
  Task<Result<void>> check_key(std::string master_key, Instant) override {
    if (master_key.empty()) master_key = kDefaultKeyName;
    co_return check(master_key);
  }

  std::set<std::string> master_keys{kDefaultKeyName};
  std::optional<Error> failure;  // if set, every call returns it

 private:
  static crypto::Secret bucket_key(const std::string& id) {
    return crypto::Secret{digest::sha256(id)};
  }
  Result<void> check(const std::string& name) const {
    if (failure) return *failure;
    if (master_keys.contains(name)) return {};
    return make_error(ErrorCode::NotFound, "the master key " + name + " does not exist");
  }
};

}  // namespace predastore::kms
