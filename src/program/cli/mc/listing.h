#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "cli/mc/session.h"

namespace predastore::cli::mc {

// An object, a version, a file or a folder.
struct Entry {
  std::string key{};  // that of a folder ends with a slash
  std::uint64_t size_bytes = 0;
  std::int64_t modified_ms = 0;
  std::string etag{};
  std::string storage_class{};
  std::string version_id{};
};
using EntryVisitor = std::function<Result<void>(const Entry&)>;

struct Scope {
  bool is_recursive = true;
  bool has_versions = false;
  bool is_sample = false;  // only the first page
};

// The entries whose keys start with `at.key`. For an alias alone, keys start with their bucket.
Result<void> visit_entries(Session& session, const Remote& at, Scope scope,
                           const EntryVisitor& visit);
Result<std::vector<Entry>> fetch_entries(Session& session, const Remote& at, Scope scope);

// If the location is a bucket, a directory or a prefix of keys, makes it end with a slash.
Result<bool> enter_folder(Session& session, Remote& at);

// Applies --older-than, --newer-than, --name and --exclude to the entries of `folder`.
Result<std::function<bool(const Entry&)>> entry_filter(Session& session, const Remote& folder);

}  // namespace predastore::cli::mc
