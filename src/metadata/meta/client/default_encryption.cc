#include <utility>

#include "env/clock.h"
#include "meta/bucket_service.h"
#include "meta/client/requests.h"
#include "meta/client/write_contexts.h"
#include "meta/settings.h"
#include "meta/state/records.h"

// Both changes return only after the write contexts that other nodes cached have expired. Every
// later request therefore uses the new setting, and gateways need no extra read per request.
namespace predastore::meta {

Task<Result<void>> BucketService::set_bucket_encryption(std::string bucket,
                                                        BucketEncryption encryption,
                                                        WriteDeadline deadline) {
  pb::SetBucketEncryption request;
  request.set_bucket(std::move(bucket));
  *request.mutable_encryption() = to_message(encryption);
  PREDA_CO_CHECK(co_await submit(std::move(request), std::move(deadline)));
  co_await sleep_for(env_.clock, contexts_->lifetime());
  co_return Result<void>{};
}

Task<Result<void>> SettingsService::set_default_encryption(bool is_on, Instant deadline) {
  std::string value = is_on ? "1" : "";
  PREDA_CO_CHECK(
      co_await put_setting(settings::kEncryptsByDefault.key(), std::move(value), deadline));
  co_await sleep_for(env_.clock, contexts_->lifetime());
  co_return Result<void>{};
}

}  // namespace predastore::meta
