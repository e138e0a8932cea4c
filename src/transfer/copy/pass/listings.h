#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "copy/pass/key_plan.h"
#include "meta/meta_service.h"

// Both sides of a pass, key by key, with one page and one key in memory. Used on one loop.
namespace predastore::copy {

// 64 bits of a SHA-256.
std::uint64_t fingerprint_of(std::string_view text);

struct SourceKey {
  std::string key{};
  std::vector<SourceVersion> versions{};  // newest first; empty if there are too many
  std::uint64_t version_count = 0;
  std::uint64_t size_bytes = 0;
  std::string skip_reason{};
};

class SourceListing {
 public:
  // `source` outlives this.
  SourceListing(Source& source, SourceBucket bucket, std::string after_key);

  // None at the end. A key is returned only when all its versions are listed.
  // Keys are not always in order. For SeaweedFS, `after_key` must be empty.
  Task<Result<std::optional<SourceKey>>> next();

 private:
  Task<Result<std::optional<SourceKey>>> next_listed();
  Task<Result<std::optional<SourceKey>>> next_omitted();
  Task<Result<SourceKey>> fetch_omitted(std::string key);
  Task<Result<void>> fill();

  Source& source_;
  SourceBucket bucket_;
  std::optional<ListMarker> marker_;  // of the next page
  std::deque<SourceVersion> page_;
  std::uint64_t page_count_ = 0;
  // Only for a versioned bucket of SeaweedFS.
  std::vector<std::uint64_t> listed_keys_;  // fingerprints
  bool lists_objects_ = false;              // the version listing has ended
};

class LocalListing {
 public:
  // `meta` and `clock` outlive this.
  LocalListing(meta::MetaService& meta, Clock& clock, meta::VersionQuery query);

  // None at the end.
  Task<Result<std::optional<std::string>>> peek_key();
  // The versions of the next key, newest first. Empty at the end.
  Task<Result<std::vector<LocalVersion>>> take_key();

 private:
  Task<Result<void>> fill();

  meta::MetaService& meta_;
  Clock& clock_;
  std::optional<meta::VersionQuery> query_;  // of the next page
  std::deque<LocalVersion> page_;
};

}  // namespace predastore::copy
