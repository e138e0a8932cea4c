#include "s3/auth/checksum.h"

#include <algorithm>

#include "base/text.h"

namespace predastore::s3 {
namespace {

AuthError invalid_request(std::string message) {
  return AuthError{AuthErrorKind::InvalidRequest, std::move(message), {}};
}

// Of an algorithm that is known here, or not.
bool has_any_checksum(const http::Headers& headers) {
  if (headers.find("x-amz-trailer") != nullptr) return true;
  return std::ranges::any_of(headers.entries(), [](const http::Header& header) {
    const std::string name = http::to_lower(header.name);
    return name.starts_with("x-amz-checksum-") && name != "x-amz-checksum-algorithm" &&
           name != "x-amz-checksum-type" && name != "x-amz-checksum-mode";
  });
}

std::optional<AuthError> read_trailer_names(const http::Headers& headers, bool may_trail,
                                            BodyPromise& promise) {
  const auto fields = headers.all("x-amz-trailer");
  if (fields.empty()) return std::nullopt;
  const std::string name = http::to_lower(fields[0]);
  const ChecksumAlgorithm algorithm = algorithm_of_header(name);
  if (!may_trail || fields.size() != 1 || algorithm == ChecksumAlgorithm::none)
    return invalid_request("The value specified in the x-amz-trailer header is not supported");
  promise.algorithm = algorithm;
  promise.trailer_names = {name};
  return std::nullopt;
}

}  // namespace

ChecksumAlgorithm algorithm_of_header(std::string_view header_name) {
  for (const ChecksumInfo& info : all_checksums()) {
    if (info.header == header_name) return info.algorithm;
  }
  return ChecksumAlgorithm::none;
}

std::optional<std::string> parse_checksum(ChecksumAlgorithm algorithm, std::string_view base64) {
  std::optional<std::string> raw = from_base64(base64);
  if (!raw || raw->size() != info_of(algorithm).size_bytes) return std::nullopt;
  return raw;
}

std::variant<BodyPromise, AuthError> read_body_promise(const http::Headers& headers, bool may_trail,
                                                       bool is_completion) {
  BodyPromise promise;
  const auto md5 = headers.all("content-md5");
  if (!md5.empty()) {
    promise.content_md5 = from_base64(md5[0]);
    if (md5.size() != 1 || !promise.content_md5 || promise.content_md5->size() != 16) {
      return AuthError{AuthErrorKind::InvalidDigest,
                       "The Content-MD5 you specified was invalid.",
                       {{"Content-MD5", std::string(md5[0])}}};
    }
  }
  if (auto error = read_trailer_names(headers, may_trail, promise)) return *std::move(error);
  if (is_completion) return promise;
  if (headers.find("x-amz-sdk-checksum-algorithm") != nullptr && !has_any_checksum(headers)) {
    return invalid_request(
        "x-amz-sdk-checksum-algorithm specified, but no corresponding x-amz-checksum-* or "
        "x-amz-trailer headers were found.");
  }
  for (const http::Header& header : headers.entries()) {
    if (!http::starts_ignoring_case(header.name, "x-amz-checksum-")) continue;
    const std::string name = http::to_lower(header.name);
    const ChecksumAlgorithm algorithm = algorithm_of_header(name);
    if (algorithm == ChecksumAlgorithm::none) continue;
    if (promise.algorithm != ChecksumAlgorithm::none) {
      return invalid_request(
          "Expecting a single x-amz-checksum- header. Multiple checksum Types are not allowed.");
    }
    promise.algorithm = algorithm;
    promise.checksum = parse_checksum(algorithm, header.value);
    if (!promise.checksum) return invalid_request("Value for " + name + " header is invalid.");
  }
  return promise;
}

}  // namespace predastore::s3
