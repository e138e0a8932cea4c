#include "events/s3_target.h"

#include <utility>

#include "access/rules/validation.h"
#include "base/parse.h"
#include "model/bucket_name.h"
#include "outbound/url.h"

namespace predastore::events {
namespace {

constexpr std::string_view kS3SchemePrefix = "s3+";

Error invalid_s3_address(std::string reason) {
  return make_error(ErrorCode::InvalidArgument, std::move(reason));
}

Result<void> set_s3_parameter(std::string_view value, S3Address& address) {
  const std::string_view name = take_until(value, '=');
  if (name == "region" && access::NameRule{1, 64, "_-."}.accepts(value))
    address.region = value;
  else if (name == "addressing" && (value == "path" || value == "virtual"))
    address.is_virtual_hosted = value == "virtual";
  else if (name == "encryption" && value == "optional")
    address.accepts_plaintext = true;
  else
    return invalid_s3_address(
        "the URL's query can have region=NAME, addressing=path|virtual and encryption=optional");
  return {};
}

}  // namespace

Result<S3Address> parse_s3_address(std::string_view url) {
  const auto parsed = outbound::parse_url(
      url.starts_with(kS3SchemePrefix) ? url.substr(kS3SchemePrefix.size()) : "");
  if (!parsed) return invalid_s3_address("the URL must start with s3+http[s]://HOST[:PORT]");
  S3Address address{.endpoint = parsed->origin};
  std::string_view query = parsed->target;
  std::string_view path = take_until(query, '?');
  if (path.starts_with('/')) path.remove_prefix(1);
  address.is_prefix = path.ends_with('*');
  if (address.is_prefix || path.ends_with('/')) path.remove_suffix(1);
  address.bucket = path;
  if (!is_bucket_name(address.is_prefix ? address.bucket + "any" : address.bucket))
    return invalid_s3_address(
        "the URL's path must be the name of the destination bucket, or the start of names "
        "followed by *");
  while (!query.empty()) {
    PREDA_CHECK(set_s3_parameter(take_until(query, '&'), address));
  }
  return address;
}

}  // namespace predastore::events
