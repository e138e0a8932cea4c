#include "s3/names.h"

#include "base/utf8.h"
#include "model/limits.h"

namespace predastore::s3 {

S3Result<void> check_bucket_name(std::string_view name) {
  if (is_bucket_name(name)) return {};
  return S3Error{S3Code::InvalidBucketName}.with("BucketName", std::string(name));
}

S3Result<void> check_key(std::string_view key) {
  if (key.size() > kKeyMaxBytes) {
    return S3Error{S3Code::KeyTooLongError}
        .with("Size", std::to_string(key.size()))
        .with("MaxSizeAllowed", std::to_string(kKeyMaxBytes));
  }
  if (key.empty() || !is_utf8(key)) return S3Code::InvalidURI;
  return {};
}

}  // namespace predastore::s3
