#include "copy/pass/listings.h"

#include <algorithm>
#include <cstring>
#include <set>
#include <utility>

#include "digest/hash.h"
#include "meta/state/position.h"
#include "s3wire/version_digest.h"

namespace predastore::copy {
namespace {

constexpr Duration kLocalListingTimeout = 30s;

LocalVersion local_version_of(meta::ListedVersion listed) {
  ObjectRecord& record = listed.record;
  if (record.position.empty())
    record.position = meta::position::make(record.last_modified_ms, "\x01");
  return {{.key = std::move(listed.key),
           .version_id = record.version_selector(),
           .last_modified_ms = record.last_modified_ms,
           .etag = std::move(record.etag),
           .size_bytes = record.size_bytes,
           .is_delete_marker = record.is_delete_marker,
           .digest = s3::origin::version_digest(record)},
          std::move(record.position)};
}

void forget_first(std::size_t count, SourceKey& found, std::set<std::string>& ids) {
  const auto end = found.versions.begin() + static_cast<std::ptrdiff_t>(count);
  for (auto version = found.versions.begin(); version != end; ++version) {
    ids.erase(version->version_id);
    found.size_bytes -= version->size_bytes;
  }
  found.version_count -= count;
  found.versions.erase(found.versions.begin(), end);
}

}  // namespace

std::uint64_t fingerprint_of(std::string_view text) {
  std::uint64_t fingerprint = 0;
  std::memcpy(&fingerprint, digest::sha256(text).data(), sizeof fingerprint);
  return fingerprint;
}

SourceListing::SourceListing(Source& source, SourceBucket bucket, std::string after_key)
    : source_(source), bucket_(std::move(bucket)), marker_(ListMarker{std::move(after_key)}) {}

// SeaweedFS cuts a page of versions in directory order, but continues it in key order. That omits
// a.txt if a page ends in a/. Its listing of objects is complete, and supplies such keys.
Task<Result<std::optional<SourceKey>>> SourceListing::next() {
  if (lists_objects_) co_return co_await next_omitted();
  PREDA_CO_TRY(std::optional<SourceKey> found, co_await next_listed());
  if (!bucket_.was_versioned || !source_.is_seaweedfs()) co_return found;
  if (found) listed_keys_.push_back(fingerprint_of(found->key));
  if (found || page_count_ == 1) co_return found;
  std::ranges::sort(listed_keys_);
  lists_objects_ = true;
  marker_.emplace();
  co_return co_await next_omitted();
}

Task<Result<std::optional<SourceKey>>> SourceListing::next_omitted() {
  for (;;) {
    PREDA_CO_TRY(std::optional<SourceKey> found, co_await next_listed());
    if (!found) co_return found;
    if (std::ranges::binary_search(listed_keys_, fingerprint_of(found->key))) continue;
    PREDA_CO_TRY(*found, co_await fetch_omitted(found->key));
    co_return found;
  }
}

Task<Result<SourceKey>> SourceListing::fetch_omitted(std::string key) {
  const ListMarker of_key{.prefix = key};
  PREDA_CO_TRY(SourcePage page, co_await source_.list(bucket_, of_key));
  SourceKey found{key, std::move(page.versions)};
  const std::size_t others =
      std::erase_if(found.versions, [&key](const SourceVersion& each) { return each.key != key; });
  if (page.next && (found.versions.empty() || others == 0))
    found.skip_reason =
        "SeaweedFS cannot list all versions of this key, so older ones may be missing";
  if (found.versions.empty()) {
    PREDA_CO_TRY(auto current, co_await source_.find_current(bucket_, key));
    if (current) found.versions.push_back(*std::move(current));
  }
  found.version_count = found.versions.size();
  for (const SourceVersion& version : found.versions) found.size_bytes += version.size_bytes;
  co_return found;
}

// If the version in the marker of a page has been deleted, the source lists its key again.
Task<Result<std::optional<SourceKey>>> SourceListing::next_listed() {
  std::optional<SourceKey> found;
  std::set<std::string> ids;
  std::size_t of_earlier_pages = 0;
  for (;; page_.pop_front()) {
    while (page_.empty() && marker_) {
      PREDA_CO_CHECK(co_await fill());
      if (found) of_earlier_pages = found->versions.size();
    }
    if (page_.empty() || (found && page_.front().key != found->key)) break;
    SourceVersion& version = page_.front();
    if (!found) found.emplace().key = version.key;
    if (ids.contains(version.version_id)) {
      forget_first(std::exchange(of_earlier_pages, 0), *found, ids);
      if (ids.contains(version.version_id)) continue;
    }
    found->version_count += 1;
    found->size_bytes += version.size_bytes;
    if (found->version_count > kKeyVersionsMax) continue;
    ids.insert(version.version_id);
    found->versions.push_back(std::move(version));
  }
  if (found && found->version_count > kKeyVersionsMax) found->versions.clear();
  co_return found;
}

// MinIO sorts a key that ends in a slash by an internal name.
Task<Result<void>> SourceListing::fill() {
  SourceBucket bucket = bucket_;
  if (lists_objects_) bucket.was_versioned = false;
  PREDA_CO_TRY(SourcePage page, co_await source_.list(bucket, *marker_));
  std::ranges::stable_sort(page.versions, {}, &SourceVersion::key);
  std::ranges::move(page.versions, std::back_inserter(page_));
  marker_ = std::move(page.next);
  ++page_count_;
  co_return Result<void>{};
}

LocalListing::LocalListing(meta::MetaService& meta, Clock& clock, meta::VersionQuery query)
    : meta_(meta), clock_(clock), query_(std::move(query)) {}

Task<Result<std::optional<std::string>>> LocalListing::peek_key() {
  while (page_.empty() && query_) {
    PREDA_CO_CHECK(co_await fill());
  }
  std::optional<std::string> key;
  if (!page_.empty()) key = page_.front().version.key;
  co_return key;
}

Task<Result<std::vector<LocalVersion>>> LocalListing::take_key() {
  std::vector<LocalVersion> versions;
  for (;; page_.pop_front()) {
    while (page_.empty() && query_) {
      PREDA_CO_CHECK(co_await fill());
    }
    if (page_.empty()) break;
    if (!versions.empty() && page_.front().version.key != versions.front().version.key) break;
    versions.push_back(std::move(page_.front()));
  }
  co_return versions;
}

Task<Result<void>> LocalListing::fill() {
  PREDA_CO_TRY(meta::VersionPage page,
               co_await meta_.list_versions(*query_, clock_.now() + kLocalListingTimeout));
  for (meta::ListedVersion& listed : page.versions)
    page_.push_back(local_version_of(std::move(listed)));
  query_->key_marker = std::move(page.next_key_marker);
  query_->version_id_marker = std::move(page.next_version_id_marker);
  if (!page.is_truncated) query_.reset();
  co_return Result<void>{};
}

}  // namespace predastore::copy
