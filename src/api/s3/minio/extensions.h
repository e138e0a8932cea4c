#pragma once

#include "s3/authorization/access_request.h"

namespace predastore::s3 {

inline constexpr std::string_view kSnowballHeader = "x-amz-meta-snowball-auto-extract";

inline bool is_snowball(const http::Headers& headers) {
  return http::equal_ignoring_case(headers.get(kSnowballHeader), "true");
}

// NotImplemented for an extension of MinIO that would otherwise succeed as a different request.
S3Result<void> reject_minio_extensions(const AccessRequest& request);

}  // namespace predastore::s3
