#include "s3/minio/leading_slashes.h"

#include <algorithm>
#include <string>

namespace predastore::s3 {

std::string_view without_leading_slashes(std::string_view key) {
  return key.substr(std::min(key.find_first_not_of('/'), key.size()));
}

S3Result<std::string_view> stored_key(const access::BucketAccess& bucket, std::string_view sent) {
  if (!bucket.strips_leading_slashes) return sent;
  const std::string_view key = without_leading_slashes(sent);
  if (!key.empty()) return key;
  return invalid_argument(
      "This bucket removes leading slashes, so a key must contain another character.", "Key", sent);
}

Task<S3Result<Targets>> strip_leading_slashes(Authorizer& authorizer, Targets targets,
                                              Freshness freshness, Instant deadline) {
  if (Address& address = targets.address; address.key.starts_with('/')) {
    PREDA_CO_TRY(const auto bucket,
                 co_await authorizer.find_bucket(address.bucket, freshness, deadline));
    PREDA_CO_TRY(const std::string_view key, stored_key(*bucket, address.key));
    address.key = std::string{key};
    targets.is_key_stripped = bucket->strips_leading_slashes;
  }
  if (targets.source && targets.source->key.starts_with('/')) {
    CopySource& source = *targets.source;
    const auto bucket = co_await authorizer.find_bucket(source.bucket, freshness, deadline);
    if (!bucket) co_return about_source(bucket.error(), source);
    PREDA_CO_TRY(const std::string_view key, stored_key(**bucket, source.key));
    source.literal_key.erase(0, source.key.size() - key.size());
    source.key = std::string{key};
    targets.is_source_stripped = (*bucket)->strips_leading_slashes;
  }
  co_return targets;
}

}  // namespace predastore::s3
