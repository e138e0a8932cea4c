#include "s3wire/names.h"

#include "base/utf8.h"
#include "model/limits.h"

namespace predastore::s3 {
namespace {

// `name` is not a valid bucket name.
const char* failed_bucket_name_rule(std::string_view name) {
  if (name.size() < 3 || name.size() > 63) return "A name must have 3 to 63 characters.";
  if (name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.-") != std::string_view::npos)
    return "A name can contain only lowercase letters, digits, dots and hyphens.";
  if (name.front() == '.' || name.front() == '-' || name.back() == '.' || name.back() == '-')
    return "A name must start and end with a letter or digit.";
  if (name.find("..") != std::string_view::npos)
    return "A name must not contain two adjacent dots.";
  if (name.find_first_not_of("0123456789.") == std::string_view::npos)
    return "A name must not be formatted as an IP address.";
  return "A name must not have a prefix or suffix that S3 reserves, such as xn-- or -s3alias.";
}

}  // namespace

S3Result<void> check_bucket_name(std::string_view name) {
  if (is_bucket_name(name)) return {};
  std::string message = "The specified bucket is not valid. ";
  message += failed_bucket_name_rule(name);
  return S3Error{S3Code::InvalidBucketName, std::move(message)}.with("BucketName",
                                                                     std::string(name));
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
