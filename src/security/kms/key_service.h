#pragma once

#include <string>

#include "crypto/secret.h"
#include "env/clock.h"
#include "env/task.h"
#include "model/ids.h"

namespace predastore::kms {

inline constexpr const char* kDefaultKeyName = "default";

// Selects a bucket key: there is one for each incarnation of a bucket and each master key.
struct KeyScope {
  std::string bucket;
  Incarnation incarnation;
  std::string master_key{};  // empty: kDefaultKeyName
};

// What the record of an object or upload stores.
struct WrappedKey {
  std::string bucket_key_id;
  std::string wrapped_key;
};

struct DataKey {
  crypto::Secret plaintext;
  WrappedKey wrapped;
  std::string master_key;  // never empty
};

// Wraps and unwraps the data keys of SSE-S3 and SSE-KMS (docs/internals/keys.md). Any loop.
//
// Errors, whose details can be shown to clients:
//   Unsupported   the cluster has no master key yet
//   NotFound      no master key has the given name
//   Unavailable   the master key, its provider or the metadata is not available now
//   Corruption    a stored key does not unwrap
class KeyService {
 public:
  virtual ~KeyService() = default;

  // A new random data key.
  Task<Result<DataKey>> generate(KeyScope scope, Instant deadline);
  // Creates the bucket key if necessary. Does not check that the bucket exists.
  virtual Task<Result<DataKey>> wrap(KeyScope scope, crypto::Secret data_key, Instant deadline) = 0;
  virtual Task<Result<crypto::Secret>> unwrap(WrappedKey wrapped, Instant deadline) = 0;
  // Succeeds if the master key exists. An empty name is the default key.
  virtual Task<Result<void>> check_key(std::string master_key, Instant deadline) = 0;
};

}  // namespace predastore::kms
