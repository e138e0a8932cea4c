#pragma once

#include <string>
#include <string_view>

#include "base/result.h"

namespace predastore::events {

// The URL of a target of the type s3. Its user and password are the access key and the secret key.
// Its token is the session token of temporary keys.
//   s3+http[s]://HOST[:PORT]/BUCKET[*][?region=NAME][&addressing=path|virtual]
//                                    [&encryption=optional]
struct S3Address {
  std::string endpoint{};  // http[s]://HOST[:PORT]
  std::string bucket{};
  bool is_prefix = false;  // the target covers all buckets whose names start with `bucket`
  std::string region{};
  bool is_virtual_hosted = false;
  bool accepts_plaintext = false;  // the destination need not confirm encryption

  bool covers(std::string_view name) const {
    return is_prefix ? name.starts_with(bucket) : name == bucket;
  }
};

// `url` has no credentials. Errors are InvalidArgument.
Result<S3Address> parse_s3_address(std::string_view url);

}  // namespace predastore::events
