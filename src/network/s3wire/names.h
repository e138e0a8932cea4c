#pragma once

#include <string>
#include <string_view>

#include "model/bucket_name.h"
#include "s3wire/error_table.h"

namespace predastore::s3 {

// InvalidBucketName, naming the bucket.
S3Result<void> check_bucket_name(std::string_view name);

// Keys are opaque bytes to the end: 1..1024 bytes of UTF-8, and nothing else is asked of them.
S3Result<void> check_key(std::string_view key);

}  // namespace predastore::s3
