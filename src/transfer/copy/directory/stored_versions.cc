#include "copy/directory/stored_versions.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <utility>

#include "base/parse.h"
#include "copy/source/details.h"
#include "copy/source/version_checks.h"
#include "model/storage_class.h"
#include "s3wire/query.h"

namespace predastore::copy {
namespace {

constexpr std::int64_t kNanosecondsPerMs = 1'000'000;

Result<VersionDetails> examine_stored(const SourceBucket& bucket, const volume::Version& stored) {
  PREDA_TRY(VersionDetails details, stored_details(bucket, stored));
  if (!bucket.was_versioned && stored.id != kNullVersionId)
    return make_error(
        ErrorCode::Unsupported,
        "the version has an id, but its bucket has no versioning. Enable it in MinIO");
  if (stored.content != nullptr) {
    PREDA_CHECK(stored.content->check());
  }
  return details;
}

}  // namespace

SourceVersion listed_version(const SourceBucket& bucket, const std::string& key,
                             const volume::Version& stored) {
  SourceVersion listed{.key = key,
                       .version_id = stored.id,
                       .last_modified_ms = stored.modified_ns / kNanosecondsPerMs,
                       .etag = stored.etag,
                       .size_bytes = stored.size_bytes,
                       .storage_class = std::string{kStandardClass}};
  if (const auto details = examine_stored(bucket, stored)) {
    // An uncertain delete marker must not replace a null version that was imported.
    listed.is_delete_marker = stored.is_delete_marker;
    listed.losses = fmt::format("{}", fmt::join(details->losses, "; "));
  } else {
    listed.obstacle = details.error().detail;
  }
  return listed;
}

Result<VersionDetails> stored_details(const SourceBucket& bucket, const volume::Version& stored) {
  if (!stored.obstacle.empty()) return make_error(ErrorCode::Unsupported, stored.obstacle);
  http::Headers headers;
  std::string_view tagging;
  for (const auto& [name, value] : stored.headers) {
    if (name == kTaggingHeader)
      tagging = value;
    else
      headers.add(name, value);
  }
  const auto decoded = [](std::string_view text) {
    return s3::decode_query(text).value_or(std::string{text});
  };
  s3source::SourceTags tags;
  while (!tagging.empty()) {
    std::string_view tag = take_until(tagging, '&');
    const std::string name = decoded(take_until(tag, '='));
    tags.emplace(name, decoded(tag));
  }
  return s3source::details_of(bucket, {.etag = stored.etag}, headers, tags);
}

Result<volume::Version> load_listed(const volume::Volume& drives, const std::string& bucket,
                                    const SourceVersion& listed) {
  if (!volume::may_be_bucket(bucket)) return make_error(ErrorCode::NotFound, "no such bucket");
  volume::Key found = drives.load_key(bucket, listed.key, listed.version_id);
  if (found.versions.empty()) return s3source::replaced_version();
  volume::Version& stored = found.versions.front();
  if (!stored.obstacle.empty()) return make_error(ErrorCode::Unsupported, stored.obstacle);
  if (stored.is_delete_marker || stored.etag != listed.etag ||
      stored.size_bytes != listed.size_bytes ||
      stored.modified_ns / kNanosecondsPerMs != listed.last_modified_ms)
    return s3source::replaced_version();
  return std::move(stored);
}

}  // namespace predastore::copy
