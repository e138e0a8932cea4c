#include <fmt/format.h>

#include <algorithm>

#include "base/utf8.h"
#include "copy/source/source.h"
#include "model/limits.h"
#include "s3wire/range.h"

namespace predastore::copy {
namespace {

constexpr std::size_t kSourceEtagMaxBytes = 128;

// Version ids and ETags are sent to clients in headers and in XML.
bool is_source_identifier(std::string_view text, std::size_t max_bytes) {
  return !text.empty() && text.size() <= max_bytes &&
         std::ranges::all_of(text, [](char c) { return c > ' ' && c <= '~' && c != '"'; });
}

}  // namespace

Result<void> check_importable(const SourceVersion& version) {
  const auto unsupported = [](std::string reason) {
    return make_error(ErrorCode::Unsupported, std::move(reason));
  };
  if (!version.obstacle.empty()) return unsupported(version.obstacle);
  if (version.key.empty() || version.key.size() > kKeyMaxBytes || !is_utf8(version.key))
    return unsupported(fmt::format("the key is not 1 to {} bytes of UTF-8", kKeyMaxBytes));
  if (!is_source_identifier(version.version_id, kVersionIdMaxBytes)) {
    return unsupported(
        fmt::format("the version id is not 1 to {} printable characters", kVersionIdMaxBytes));
  }
  if (version.is_delete_marker) return {};
  if (!is_source_identifier(version.etag, kSourceEtagMaxBytes))
    return unsupported("the source lists no valid ETag for the version");
  if (version.size_bytes > s3::kPartsMax * kPutSizeMaxBytes)
    return unsupported("the version is larger than 10,000 parts of 5 GiB");
  const bool is_archived =
      version.storage_class == "GLACIER" || version.storage_class == "DEEP_ARCHIVE";
  if (is_archived && !version.is_restored) {
    return unsupported(fmt::format("the version is archived in {}. Restore it at the source",
                                   version.storage_class));
  }
  return {};
}

std::uint32_t part_count_of(std::string_view etag) {
  const std::size_t dash = etag.rfind('-');
  if (dash == std::string_view::npos) return 0;
  const auto count = s3::parse_decimal(etag.substr(dash + 1));
  return count && *count <= s3::kPartsMax ? static_cast<std::uint32_t>(*count) : 0;
}

}  // namespace predastore::copy
