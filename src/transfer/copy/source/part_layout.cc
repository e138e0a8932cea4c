#include "copy/source/part_layout.h"

#include <algorithm>
#include <utility>

#include "copy/source/documents.h"
#include "copy/source/version_checks.h"
#include "model/limits.h"
#include "s3wire/range.h"

namespace predastore::copy {
namespace {

using s3source::Request;
using s3source::Requester;
using s3source::Response;
using PartList = std::vector<SourcePart>;

constexpr std::uint64_t kDividedPartBytes = std::uint64_t{1} << 30;

// The numbers and stored sizes, by GetObjectAttributes. Empty unless it lists all parts: AWS does
// so only for uploads with checksums.
Task<Result<PartList>> list_stored_parts(Requester& requester, Request request,
                                         const SourceVersion& version, std::uint32_t count) {
  request.query["attributes"] = "";
  request.headers["x-amz-object-attributes"] = "ETag,ObjectParts";
  request.headers["x-amz-max-parts"] = "1000";
  PartList parts;
  // MinIO reports the last page as truncated if the numbers have gaps.
  while (parts.size() < count) {
    if (!parts.empty())
      request.headers["x-amz-part-number-marker"] = std::to_string(parts.back().number.value());
    PREDA_CO_TRY(const Response response, co_await requester.send(request));
    if (s3source::is_absent(response)) co_return requester.failure(request, response);
    const Result<s3source::PartPage> page = s3source::parse_part_page(response.body.text());
    if (!response.is_success() || !page || page->parts.empty()) co_return PartList{};
    const Result<void> checked = s3source::check_etag(version, response, page->etag);
    if (!checked && !page->etag.empty()) co_return requester.failure(request, checked.error());
    for (const SourcePart& part : page->parts) {
      if (!parts.empty() && part.number <= parts.back().number) co_return PartList{};
      parts.push_back(part);
    }
    if (!page->is_truncated) break;
  }
  if (parts.size() != count) parts.clear();
  co_return parts;
}

struct ProbedPart {
  std::optional<std::uint64_t> first_byte;  // only if the server sends Content-Range
  std::uint64_t size_bytes = 0;
};

// None if the source does not report this part.
Task<Result<std::optional<ProbedPart>>> probe_part(Requester& requester, Request request,
                                                   const SourceVersion& version,
                                                   std::size_t ordinal, std::uint32_t count) {
  request.method = "HEAD";
  request.stored_bytes = version.size_bytes;
  request.query["partNumber"] = std::to_string(ordinal);
  PREDA_CO_TRY(const Response response, co_await requester.send(request));
  std::optional<ProbedPart> part;
  if (!response.is_success()) co_return part;
  const Result<void> checked = s3source::check_identity(version, response);
  if (!checked) co_return requester.failure(request, checked.error());
  // A server that ignores partNumber describes the whole object.
  if (s3::parse_decimal(response.headers.get("x-amz-mp-parts-count")) != count) co_return part;
  if (const auto range = s3source::parse_content_range(response.headers.get("content-range"))) {
    part = ProbedPart{range->first_byte, range->size_bytes};
  } else if (const auto length = s3::parse_decimal(response.headers.get("content-length"))) {
    part = ProbedPart{std::nullopt, *length};
  }
  co_return part;
}

// The sizes, by HEAD. The range of a part also gives the size of the one before it, so every second
// part suffices. The last part, which may be empty, is the remainder.
Task<Result<std::vector<std::uint64_t>>> probe_part_sizes(Requester& requester,
                                                          const Request& request,
                                                          const SourceVersion& version,
                                                          std::uint32_t count) {
  using Sizes = std::vector<std::uint64_t>;
  Sizes sizes;
  std::uint64_t offset = 0;
  bool has_ranges = true;
  while (sizes.size() + 1 < count) {
    const bool skips_one = has_ranges && sizes.size() + 2 < count;
    const std::size_t ordinal = sizes.size() + (skips_one ? 2 : 1);
    PREDA_CO_TRY(const auto part, co_await probe_part(requester, request, version, ordinal, count));
    if (!part) co_return Sizes{};
    has_ranges = part->first_byte.has_value();
    if (skips_one && !has_ranges) continue;
    const std::uint64_t first_byte = part->first_byte.value_or(offset);
    // With gaps in the numbers, the response may be about another part.
    const bool is_expected = skips_one ? first_byte > offset : first_byte == offset;
    if (!is_expected || first_byte > version.size_bytes ||
        part->size_bytes > version.size_bytes - first_byte)
      co_return Sizes{};
    if (skips_one) sizes.push_back(first_byte - offset);
    sizes.push_back(part->size_bytes);
    offset = first_byte + part->size_bytes;
  }
  sizes.push_back(version.size_bytes - offset);
  co_return sizes;
}

// MinIO's format (DARE) adds a header and a tag to each package of 64 KiB.
std::uint64_t minio_plaintext_size(std::uint64_t stored_bytes) {
  constexpr std::uint64_t kOverheadBytes = 32;
  constexpr std::uint64_t kPackageBytes = 64 * 1024 + kOverheadBytes;
  const std::uint64_t rest_bytes = stored_bytes % kPackageBytes;
  return stored_bytes - stored_bytes / kPackageBytes * kOverheadBytes -
         std::min(rest_bytes, kOverheadBytes);
}

}  // namespace

Task<Result<std::vector<SourcePart>>> fetch_part_layout(Requester& requester,
                                                        const SourceBucket& bucket,
                                                        const SourceVersion& version,
                                                        std::uint32_t count) {
  PartList parts;
  if (count == 1) parts.push_back({PartNumber{1}, 0, version.size_bytes});
  if (count <= 1) co_return parts;

  const Request request = s3source::object_request(bucket, version.key, version.version_id);
  PREDA_CO_TRY(parts, co_await list_stored_parts(requester, request, version, count));
  if (lay_out_parts(parts, version.size_bytes)) co_return parts;
  if (requester.server_kind() == s3source::ServerKind::minio) {
    for (SourcePart& part : parts) part.size_bytes = minio_plaintext_size(part.size_bytes);
    if (lay_out_parts(parts, version.size_bytes)) co_return parts;
  }

  // Compressed by MinIO, or uploaded to AWS without checksums.
  PREDA_CO_TRY(const auto sizes, co_await probe_part_sizes(requester, request, version, count));
  const bool has_numbers = !parts.empty();
  parts.resize(sizes.size());
  for (std::size_t i = 0; i < sizes.size(); ++i) {
    if (!has_numbers) parts[i].number = PartNumber{static_cast<std::uint16_t>(i + 1)};
    parts[i].size_bytes = sizes[i];
  }
  if (!lay_out_parts(parts, version.size_bytes)) parts.clear();
  co_return parts;
}

bool lay_out_parts(std::vector<SourcePart>& parts, std::uint64_t total_bytes) {
  std::uint64_t offset = 0;
  for (SourcePart& part : parts) {
    if (part.size_bytes > total_bytes - offset) return false;
    part.first_byte = offset;
    offset += part.size_bytes;
  }
  return !parts.empty() && offset == total_bytes;
}

std::vector<SourcePart> divide_into_parts(std::uint64_t size_bytes, std::uint32_t count) {
  constexpr std::uint64_t kPartsMax = 10'000;
  std::uint64_t total = count;
  if (total == 0 || size_bytes > total * kPutSizeMaxBytes)
    total = std::min(kPartsMax, size_bytes / kDividedPartBytes + 1);
  std::vector<SourcePart> parts;
  std::uint64_t first_byte = 0;
  for (std::uint64_t i = 0; i < total; ++i) {
    const std::uint64_t part_bytes = size_bytes / total + (i < size_bytes % total ? 1 : 0);
    parts.push_back({PartNumber{static_cast<PartNumber::raw_type>(i + 1)}, first_byte, part_bytes});
    first_byte += part_bytes;
  }
  return parts;
}

std::vector<SourcePart> uniform_parts(std::vector<SourcePart> parts) {
  constexpr std::uint64_t kSmallestBytes = std::uint64_t{5} << 20;
  constexpr std::uint64_t kLargestBytes = (std::uint64_t{5} << 30) - kSmallestBytes;  // R2's limit
  const std::uint64_t total_bytes = parts.back().first_byte + parts.back().size_bytes;
  std::uint64_t part_bytes = kSmallestBytes;
  for (const SourcePart& part : parts) part_bytes = std::max(part_bytes, part.size_bytes);
  part_bytes = std::min(part_bytes, kLargestBytes);
  parts.resize(std::max<std::uint64_t>(1, (total_bytes + part_bytes - 1) / part_bytes));
  for (std::uint64_t offset = 0; SourcePart & part : parts) {
    part = {part.number, offset, std::min(part_bytes, total_bytes - offset)};
    offset += part.size_bytes;
  }
  return parts;
}

}  // namespace predastore::copy
