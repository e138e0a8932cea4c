#pragma once

#include <cstdint>

namespace predastore::s3 {

// What a request is addressed to.
enum class Level : std::uint8_t {
  service,
  bucket,
  object,
  control,  // a bucket, by the API of S3 Control
  account,  // the public access block of an account, also in S3 Control
};

}  // namespace predastore::s3
