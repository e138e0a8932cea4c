#pragma once

#include "s3/authorization/access_request.h"

namespace predastore::s3 {

inline constexpr std::string_view kSnowballHeader = "x-amz-meta-snowball-auto-extract";

inline bool is_snowball(const http::Headers& headers) {
  return http::equal_ignoring_case(headers.get(kSnowballHeader), "true");
}

// NotImplemented for an extension of MinIO that would otherwise succeed as a different request.
S3Result<void> reject_minio_extensions(const AccessRequest& request);
// The same for "events=A&events=B", before authentication: mc does not sort the values when it
// signs them, and would be told that its key is wrong.
S3Result<void> reject_repeated_events(const Query& query);

}  // namespace predastore::s3
