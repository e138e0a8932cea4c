#pragma once

#include <cstdint>

#include "s3/call.h"

// Response headers that announce lifecycle actions. They are informative: if the rules cannot be
// read, the request succeeds without them. They always count real days.
namespace predastore::s3 {

// Callers check this first, so that a bucket without rules costs no coroutine.
inline bool has_lifecycle(const Call& call) {
  return call.permit.bucket().lifecycle_generation != 0;
}

// x-amz-expiration, for the current version of the request's key.
Task<void> add_expiration_header(Call& call, const ObjectRecord& object, http::Headers& headers);
// x-amz-abort-date and x-amz-abort-rule-id.
Task<void> add_abort_headers(Call& call, std::int64_t initiated_ms, http::Headers& headers);

}  // namespace predastore::s3
