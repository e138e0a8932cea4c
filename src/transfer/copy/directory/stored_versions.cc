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
constexpr std::size_t kLongHistoryVersions = 8;
constexpr std::size_t kHistoriesMax = 8;

Result<VersionDetails> examine_stored(const SourceBucket& bucket, const volume::Version& stored,
                                      bool checks_shards) {
  PREDA_TRY(VersionDetails details, stored_details(bucket, stored));
  if (!bucket.was_versioned && stored.id != kNullVersionId)
    return make_error(
        ErrorCode::Unsupported,
        "the version has an id, but its bucket has no versioning. Enable it in MinIO");
  if (checks_shards && stored.content != nullptr) {
    PREDA_CHECK(stored.content->check());
  }
  return details;
}

}  // namespace

SourceVersion listed_version(const SourceBucket& bucket, const std::string& key,
                             const volume::Version& stored, bool checks_shards) {
  SourceVersion listed{.key = key,
                       .version_id = stored.id,
                       .last_modified_ms = stored.modified_ns / kNanosecondsPerMs,
                       .etag = stored.etag,
                       .size_bytes = stored.size_bytes,
                       .storage_class = std::string{kStandardClass}};
  if (const auto details = examine_stored(bucket, stored, checks_shards)) {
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

std::optional<volume::Version> VersionLoader::find(const volume::VolumePtr& drives,
                                                   const std::string& bucket,
                                                   const SourceVersion& listed) {
  History history{drives, bucket + "/" + listed.key};
  const std::string& id = listed.version_id;
  if (id != kNullVersionId) {  // a write can replace only the null version
    const std::scoped_lock lock{mutex_};
    for (const History& each : histories_) {
      if (each.drives == drives && each.path == history.path && each.by_id.contains(id))
        return each.by_id.at(id);
    }
  }
  volume::Key key = drives->load_key(bucket, listed.key, {});
  std::optional<volume::Version> found;
  for (volume::Version& each : key.versions) {
    if (!found && (each.id == id || each.id == volume::kUnknownId)) found = each;
    volume::Version& kept = history.by_id[each.id];
    kept = std::move(each);
  }
  if (history.by_id.size() < kLongHistoryVersions) return found;
  const std::scoped_lock lock{mutex_};
  histories_.remove_if(
      [&](const History& each) { return each.drives != drives || each.path == history.path; });
  histories_.push_front(std::move(history));
  if (histories_.size() > kHistoriesMax) histories_.pop_back();
  return found;
}

Result<volume::Version> VersionLoader::load(const volume::VolumePtr& drives,
                                            const std::string& bucket,
                                            const SourceVersion& listed) {
  if (!volume::may_be_bucket(bucket)) return make_error(ErrorCode::NotFound, "no such bucket");
  std::optional<volume::Version> found = find(drives, bucket, listed);
  if (!found) return s3source::replaced_version();
  volume::Version& stored = *found;
  if (!stored.obstacle.empty()) return make_error(ErrorCode::Unsupported, stored.obstacle);
  if (stored.is_delete_marker || stored.etag != listed.etag ||
      stored.size_bytes != listed.size_bytes ||
      stored.modified_ns / kNanosecondsPerMs != listed.last_modified_ms)
    return s3source::replaced_version();
  return std::move(stored);
}

}  // namespace predastore::copy
