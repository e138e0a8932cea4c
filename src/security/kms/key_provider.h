#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "crypto/secret.h"
#include "env/clock.h"
#include "env/task.h"
#include "kms/key_records.h"

namespace predastore::kms {

// How long a node may use a bucket key that the provider has unwrapped.
struct CachePolicy {
  Duration refresh_after = 5min;  // then the provider is called again
  Duration expire_after = 1h;     // until then, the cached key is used if that call fails
};

// Holds master keys, and wraps bucket keys with them. Used on the home loop, which it never blocks.
// Errors: Unavailable if the key or the provider cannot be reached, Corruption if a wrapped key is
// not authentic.
class KeyProvider {
 public:
  virtual ~KeyProvider() = default;

  virtual std::string_view name() const = 0;  // stored as KeyVersion::provider
  virtual CachePolicy cache_policy() const { return {}; }
  virtual std::string last_error() const { return {}; }    // for `status`; empty if it works
  virtual std::string access_error() const { return {}; }  // one that affects every key
  virtual std::string warning() const { return {}; }       // likewise, while it still works

  // Makes the next version of `key` durable and returns its reference. `key` has no versions if it
  // is new. `external_name` is the operator's name for the key in the provider, and may be empty.
  virtual Task<Result<std::string>> create_version(MasterKey key, std::string external_name,
                                                   Instant deadline) = 0;
  // The result has at most 4 KiB, and unwraps only with the same `context`.
  virtual Task<Result<std::string>> wrap(KeyVersion version, crypto::Secret bucket_key,
                                         std::string context, Instant deadline) = 0;
  virtual Task<Result<crypto::Secret>> unwrap(KeyVersion version, std::string wrapped,
                                              std::string context, Instant deadline) = 0;
  // Tests unwrap(). The error is for operators, and does not affect last_error().
  virtual Task<Result<void>> verify(KeyVersion version, std::string wrapped, std::string context,
                                    Instant deadline) {
    PREDA_CO_CHECK(
        co_await unwrap(std::move(version), std::move(wrapped), std::move(context), deadline));
    co_return Result<void>{};
  }
};

}  // namespace predastore::kms
