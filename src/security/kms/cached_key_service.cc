#include "kms/cached_key_service.h"

#include "base/text.h"
#include "crypto/key_wrap.h"
#include "env/call_on.h"

namespace predastore::kms {
namespace {

constexpr std::size_t kCachedKeysMax = 65'536;
// A node may keep running while the metadata is restored from a backup. It must not write with a
// bucket key that the restored metadata lacks.
constexpr Duration kWriteKeyLifetime = 1s;
// While one request refreshes a key, the others use the cached one.
constexpr Duration kKeyRefreshLease = 10s;

Error client_error(Error error) {
  if (error.code != ErrorCode::Unsupported && error.code != ErrorCode::NotFound &&
      error.code != ErrorCode::Corruption)
    error.code = ErrorCode::Unavailable;
  return error;
}

}  // namespace

CachedKeyService::CachedKeyService(Environment env, KeyManager& manager)
    : env_(env), manager_(manager), loaded_(env.clock) {
  manager_.set_cache([this](const std::string& id) { return unexpired_key(id); });
}

Task<Result<DataKey>> CachedKeyService::wrap(KeyScope scope, crypto::Secret data_key,
                                             Instant deadline) {
  if (scope.master_key.empty()) scope.master_key = kDefaultKeyName;
  std::optional<std::string> id = cached_id(scope);
  if (!id) {
    PREDA_CO_TRY(id, co_await fetch_id(scope, deadline));
  }
  std::optional<crypto::Secret> key = cached_key(*id);
  if (!key) {
    PREDA_CO_TRY(key, co_await fetch_key(*id, deadline));
  }
  PREDA_CO_TRY(std::string wrapped, crypto::wrap_key(*key, data_key));
  co_return DataKey{
      std::move(data_key), {*std::move(id), std::move(wrapped)}, std::move(scope.master_key)};
}

Task<Result<crypto::Secret>> CachedKeyService::unwrap(WrappedKey wrapped, Instant deadline) {
  std::optional<crypto::Secret> key = cached_key(wrapped.bucket_key_id);
  if (!key) {
    PREDA_CO_TRY(key, co_await fetch_key(wrapped.bucket_key_id, deadline));
  }
  co_return crypto::unwrap_key(*key, wrapped.wrapped_key);
}

Task<Result<void>> CachedKeyService::check_key(std::string master_key, Instant deadline) {
  auto call = [&] { return manager_.require_key(master_key, deadline); };
  const Result<MasterKey> key = co_await call_on(env_.executor, std::move(call));
  if (!key) co_return client_error(key.error());
  co_return Result<void>{};
}

std::optional<crypto::Secret> CachedKeyService::unexpired_key(const std::string& id) {
  const std::lock_guard lock{mutex_};
  const auto found = keys_.find(id);
  if (found == keys_.end() || env_.clock.now() >= found->second.expires_at) return std::nullopt;
  return found->second.key;
}

std::optional<std::string> CachedKeyService::cached_id(const KeyScope& scope) {
  const Instant now = env_.clock.now();
  const std::lock_guard lock{mutex_};
  const auto found = ids_.find({scope.incarnation, scope.master_key});
  if (found == ids_.end() || now >= found->second.expires_at) return std::nullopt;
  return found->second.id;
}

std::optional<crypto::Secret> CachedKeyService::cached_key(const std::string& id) {
  const Instant now = env_.clock.now();
  const std::lock_guard lock{mutex_};
  const auto found = keys_.find(id);
  if (found == keys_.end()) return std::nullopt;
  CachedKey& cached = found->second;
  if (now >= cached.expires_at) {
    keys_.erase(found);
    return std::nullopt;
  }
  if (now < cached.refresh_at) return cached.key;
  cached.refresh_at = now + kKeyRefreshLease;
  return std::nullopt;
}

Task<Result<std::string>> CachedKeyService::fetch_id(KeyScope scope, Instant deadline) {
  auto call = [&] { return load_id(scope, deadline); };
  co_return co_await call_on(env_.executor, std::move(call));
}

Task<Result<crypto::Secret>> CachedKeyService::fetch_key(std::string id, Instant deadline) {
  auto call = [&] { return load_key_once(id, deadline); };
  co_return co_await call_on(env_.executor, std::move(call));
}

Task<Result<std::string>> CachedKeyService::load_id(KeyScope scope, Instant deadline) {
  const Instant start = env_.clock.now();
  const Result<BucketKey> key = co_await manager_.ensure_bucket_key(scope, deadline);
  if (!key) co_return client_error(key.error());
  const std::optional<std::string> id = from_hex(key->id);
  if (!id) co_return make_error(ErrorCode::Corruption, "a bucket key has an invalid id");
  const std::lock_guard lock{mutex_};
  if (ids_.size() >= kCachedKeysMax) ids_.clear();
  ids_[{scope.incarnation, scope.master_key}] = {*id, start + kWriteKeyLifetime};
  co_return *id;
}

Task<Result<crypto::Secret>> CachedKeyService::load_key_once(std::string id, Instant deadline) {
  const auto [running, is_first] = loads_.try_emplace(id);
  if (is_first) running->second = std::make_shared<SharedLoad::element_type>();
  const SharedLoad load = running->second;
  if (is_first) {
    Result<crypto::Secret> key = co_await load_key(id, deadline);
    load->emplace(std::move(key));
    loads_.erase(id);
    loaded_.notify_all();
  }
  while (!load->has_value() && env_.clock.now() < deadline)
    (void)co_await loaded_.wait_until(deadline);
  if (load->has_value()) co_return **load;
  co_return make_error(ErrorCode::Unavailable, "timed out waiting for the key of the bucket");
}

Task<Result<crypto::Secret>> CachedKeyService::load_key(std::string id, Instant deadline) {
  const Instant start = env_.clock.now();
  const Result<OpenBucketKey> opened =
      co_await manager_.open_bucket_key(to_hex(as_bytes(id)), deadline);
  if (!opened) {
    if (auto cached = unexpired_key(id)) co_return *std::move(cached);
    co_return client_error(opened.error());
  }
  const std::lock_guard lock{mutex_};
  if (keys_.size() >= kCachedKeysMax) keys_.erase(keys_.begin());
  keys_[id] = {opened->key, start + opened->cache.refresh_after,
               start + opened->cache.expire_after};
  co_return opened->key;
}

}  // namespace predastore::kms
