#include "kms/key_service.h"

#include <utility>

#include "crypto/key_wrap.h"

namespace predastore::kms {

Task<Result<DataKey>> KeyService::generate(KeyScope scope, Instant deadline) {
  PREDA_CO_TRY(crypto::Secret key, crypto::random_key());
  co_return co_await wrap(std::move(scope), std::move(key), deadline);
}

}  // namespace predastore::kms
