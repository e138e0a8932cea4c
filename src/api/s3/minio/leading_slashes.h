#pragma once

#include <string_view>

#include "s3/authorization/authorizer.h"

namespace predastore::s3 {

std::string_view without_leading_slashes(std::string_view key);

// The key that `sent` addresses in `bucket`. InvalidArgument if nothing remains of it.
S3Result<std::string_view> stored_key(const access::BucketAccess& bucket, std::string_view sent);

// Applies stored_key() to the key and the source of a request. This precedes the access decision,
// so that policies and the operation see the same keys.
Task<S3Result<Targets>> strip_leading_slashes(Authorizer& authorizer, Targets targets,
                                              Freshness freshness, Instant deadline);

}  // namespace predastore::s3
