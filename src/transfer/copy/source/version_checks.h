#pragma once

#include <optional>
#include <string_view>

#include "copy/source/request.h"

// Verifies that a successful response is about the listed version. Conflict: a null version was
// replaced. Unavailable: any other mismatch.
namespace predastore::copy::s3source {

struct ContentRange {
  std::uint64_t first_byte = 0;
  std::uint64_t size_bytes = 0;
  std::uint64_t total_bytes = 0;
};
std::optional<ContentRange> parse_content_range(std::string_view text);

Error replaced_version();

Result<void> check_etag(const SourceVersion& version, const Response& response,
                        std::string_view etag);
// The ETag and the version id.
Result<void> check_identity(const SourceVersion& version, const Response& response);
// Also the status, Content-Range and Content-Length of a response with these bytes of the version.
Result<void> check_content(const SourceVersion& version, const Response& response,
                           std::uint64_t first_byte, std::uint64_t size_bytes);

}  // namespace predastore::copy::s3source
