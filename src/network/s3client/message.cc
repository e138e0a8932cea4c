#include "s3client/message.h"

#include <fmt/format.h>

#include <utility>

#include "s3wire/query.h"

namespace predastore::s3client {

std::string encoded_target(std::string_view path, const Fields& query) {
  std::string target = s3::encode_uri(path, true);
  for (char separator = '?'; const auto& [name, value] : query) {
    target += std::exchange(separator, '&');
    target.append(s3::encode_uri(name, false)).append("=").append(s3::encode_uri(value, false));
  }
  return target;
}

bool is_from_s3(const Response& response) {
  return !response.error.code.empty() || response.headers.find("x-amz-request-id") != nullptr;
}

bool is_throttled(const Response& response) {
  return response.status == 503 || response.status == 429 || response.error.code == "SlowDown";
}

bool is_retryable(const Response& response) {
  const unsigned status = response.status;
  const std::string& code = response.error.code;
  return is_throttled(response) || status == 408 || status == 500 || status == 502 ||
         status == 504 || code == "RequestTimeout" || code == "InternalError" ||
         code == "ServiceUnavailable" || code == "BadDigest" || code == "XAmzContentSHA256Mismatch";
}

std::string reported_region(const Response& response) {
  std::string region{response.headers.get("x-amz-bucket-region")};
  if (region.empty()) region = response.error.region;
  const bool is_valid = region.size() <= 64 && s3::encode_uri(region, false) == region;
  return is_valid ? region : std::string{};
}

std::string demanded_region(const Response& response) {
  const std::string& code = response.error.code;
  const bool may_be_region = code.empty() || code == "AuthorizationHeaderMalformed" ||
                             code == "InvalidRegion" ||
                             code == "IllegalLocationConstraintException";
  if (response.status != 400 || !may_be_region) return {};
  std::string region = reported_region(response);
  if (region == response.signed_region) region.clear();
  return region;
}

std::string status_text(const Response& response) {
  std::string text = fmt::format("HTTP {}", response.status);
  if (!response.error.code.empty()) text.append(" ").append(response.error.code);
  if (!response.error.message.empty()) text.append(": ").append(response.error.message);
  return text + response.proxy_hint;
}

}  // namespace predastore::s3client
