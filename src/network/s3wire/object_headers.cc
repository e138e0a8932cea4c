#include "s3wire/object_headers.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/utf8.h"
#include "model/storage_class.h"
#include "s3wire/encoded_words.h"
#include "s3wire/encryption/headers.h"
#include "s3wire/header_syntax.h"
#include "s3wire/object_lock.h"
#include "s3wire/tagging.h"

namespace predastore::s3 {
namespace {

constexpr std::string_view kRedirectHeader = "x-amz-website-redirect-location";
constexpr auto kContentHeaders = std::to_array<std::string_view>(
    {"cache-control", "content-disposition", "content-encoding", "content-language", "content-type",
     "expires", kRedirectHeader});

// It tells how the body was sent, not what the object is. All else stays as it was sent.
std::string without_aws_chunked(std::string_view encodings) {
  std::string kept;
  while (!encodings.empty()) {
    const std::size_t end = std::min(encodings.find(','), encodings.size() - 1) + 1;
    const std::string_view one = encodings.substr(0, end);  // with its comma
    const std::string_view name =
        trim_header_value(one.ends_with(',') ? one.substr(0, end - 1) : one);
    if (!http::equal_ignoring_case(name, "aws-chunked")) {
      kept += one;
    } else if (end == encodings.size() && kept.ends_with(',')) {
      kept.pop_back();
    }
    encodings.remove_prefix(end);
  }
  return std::string(trim_header_value(kept));
}

S3Result<void> check_value(std::string_view name, std::string_view value) {
  if (is_header_value(value) && is_utf8(value)) return {};
  return invalid_argument("A header value is not UTF-8 text without control characters.", name, "");
}

S3Result<void> check_redirect(std::string_view location) {
  const bool is_good = location.starts_with('/') || location.starts_with("http://") ||
                       location.starts_with("https://");
  if (!is_good) return S3Code::InvalidRedirectLocation;
  if (location.size() <= kRedirectLocationMaxBytes) return {};
  return S3Error{S3Code::InvalidRedirectLocation,
                 "The website redirect location must not be longer than " +
                     std::to_string(kRedirectLocationMaxBytes) + " bytes."};
}

S3Error too_large(std::size_t size, std::size_t max) {
  return S3Error{S3Code::MetadataTooLarge}
      .with("Size", std::to_string(size))
      .with("MaxSizeAllowed", std::to_string(max));
}

}  // namespace

S3Result<ObjectHeaders> object_headers(const http::Headers& headers, ObjectHeaderLimits limits) {
  ObjectHeaders found;
  std::size_t metadata_size = 0;
  std::size_t content_size = 0;
  for (const http::Header& header : headers.entries()) {
    const std::string name = http::to_lower(header.name);
    if (std::ranges::find(kContentHeaders, name) != kContentHeaders.end()) {
      PREDA_CHECK(check_value(name, header.value));
      if (name == kRedirectHeader) {
        PREDA_CHECK(check_redirect(header.value));
      }
      const std::string value =
          name == "content-encoding" ? without_aws_chunked(header.value) : header.value;
      content_size += value.size();
      if (!value.empty()) found.headers.emplace(name, value);
    } else if (name.starts_with(kMetaPrefix) && name.size() > kMetaPrefix.size()) {
      if (!is_header_name(name)) {
        return invalid_argument("A metadata name must be a valid HTTP header name.",
                                encode_uri(name, false), "");
      }
      PREDA_CHECK(check_value(name, header.value));
      const std::string text = limits.decodes_words ? decode_words(header.value) : header.value;
      const std::string short_name = name.substr(kMetaPrefix.size());
      const auto [at, is_new] = found.user_metadata.emplace(short_name, text);
      // AWS joins what is sent twice.
      if (!is_new) at->second += "," + text;
      metadata_size += (is_new ? short_name.size() : 1) + text.size();
    }
  }
  if (const std::string* tagging = headers.find(kTaggingHeader)) {
    PREDA_TRY(const Tags tags, parse_tagging_header(*tagging));
    if (!tags.empty()) found.headers.emplace(kTaggingHeader, encode_tagging(tags));
  }
  const std::string_view storage_class = headers.get(kStorageClassHeader);
  if (!storage_class.empty() && storage_class != kStandardClass)
    found.headers.emplace(kStorageClassHeader, storage_class);
  if (metadata_size > limits.metadata_max_bytes)
    return too_large(metadata_size, limits.metadata_max_bytes);
  if (content_size > limits.content_max_bytes)
    return too_large(content_size, limits.content_max_bytes);
  return found;
}

S3Result<void> refuse_unbuilt(const http::Headers& headers) {
  for (const http::Header& header : headers.entries()) {
    const std::string name = http::to_lower(header.name);
    const bool is_unknown_lock = name.starts_with("x-amz-object-lock-") &&
                                 name != kLockModeHeader && name != kRetainUntilHeader &&
                                 name != kLegalHoldHeader;
    if (is_unknown_encryption_header(name) || is_unknown_lock ||
        name == "x-amz-write-offset-bytes") {
      return S3Error{S3Code::NotImplemented}.with("Header", name);
    }
    if (name == kStorageClassHeader && !is_storage_class(header.value)) {
      return S3Error{S3Code::InvalidStorageClass}.with("StorageClassRequested", header.value);
    }
  }
  return {};
}

std::string quoted_etag(std::string_view etag) { return '"' + std::string(etag) + '"'; }

}  // namespace predastore::s3
