#include "copy/source/version_checks.h"

#include <fmt/format.h>

#include "copy/source/diagnosis.h"
#include "copy/source/documents.h"
#include "s3wire/range.h"

namespace predastore::copy::s3source {
namespace {

Error mismatch_of(const Response& response, std::string_view what, std::string_view actual,
                  std::string_view expected) {
  return unexpected_response(
      response, fmt::format("the response has {} '{}' instead of '{}'", what,
                            s3client::printable(actual), s3client::printable(expected)));
}

}  // namespace

Error replaced_version() {
  return make_error(ErrorCode::Conflict, "the version was replaced at the source");
}

std::optional<ContentRange> parse_content_range(std::string_view text) {
  constexpr std::string_view kUnit = "bytes ";
  if (!text.starts_with(kUnit)) return std::nullopt;
  text.remove_prefix(kUnit.size());
  const std::size_t dash = text.find('-');
  const std::size_t slash = text.find('/', dash);
  if (slash == std::string_view::npos) return std::nullopt;
  const auto first = s3::parse_decimal(text.substr(0, dash));
  const auto last = s3::parse_decimal(text.substr(dash + 1, slash - dash - 1));
  const auto total = s3::parse_decimal(text.substr(slash + 1));
  if (!first || !last || !total || *first > *last || *last >= *total) return std::nullopt;
  return ContentRange{*first, *last - *first + 1, *total};
}

Result<void> check_etag(const SourceVersion& version, const Response& response,
                        std::string_view etag) {
  if (etag == version.etag) return {};
  if (version.version_id == kNullVersionId && !etag.empty()) return replaced_version();
  return mismatch_of(response, "ETag", etag, version.etag);
}

Result<void> check_identity(const SourceVersion& version, const Response& response) {
  std::string_view id = response.headers.get("x-amz-version-id");
  if (id.empty()) id = kNullVersionId;
  if (id != version.version_id) {
    // Versioning was enabled, and the key was written again.
    if (version.version_id == kNullVersionId) return replaced_version();
    return mismatch_of(response, "version id", id, version.version_id);
  }
  return check_etag(version, response, unquoted_etag(response.headers.get("etag")));
}

Result<void> check_content(const SourceVersion& version, const Response& response,
                           std::uint64_t first_byte, std::uint64_t size_bytes) {
  PREDA_CHECK(check_identity(version, response));
  const bool is_whole = size_bytes == version.size_bytes;
  if (response.status == 206) {
    const std::string_view text = response.headers.get("content-range");
    const auto range = parse_content_range(text);
    if (!range || range->first_byte != first_byte || range->size_bytes != size_bytes ||
        range->total_bytes != version.size_bytes) {
      return mismatch_of(response, "Content-Range", text,
                         fmt::format("bytes {}-{}/{}", first_byte, first_byte + size_bytes - 1,
                                     version.size_bytes));
    }
  } else if (response.status != 200 || !is_whole) {
    return mismatch_of(response, "status", std::to_string(response.status),
                       is_whole ? "200" : "206");
  }
  // A chunked body has no length. Its reader counts the bytes.
  const std::string* length = response.headers.find("content-length");
  if (length != nullptr && s3::parse_decimal(*length) != size_bytes)
    return mismatch_of(response, "Content-Length", *length, std::to_string(size_bytes));
  return {};
}

}  // namespace predastore::copy::s3source
