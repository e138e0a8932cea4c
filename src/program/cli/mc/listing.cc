#include "cli/mc/listing.h"

#include <fnmatch.h>
#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <limits>

#include "base/parse.h"
#include "env/open_path.h"
#include "s3wire/dates.h"

namespace predastore::cli::mc {
namespace {

s3client::Request listing_of(const Remote& at, bool has_versions) {
  s3client::Request request = at.on_bucket("GET", has_versions ? "versions" : "");
  request.query["prefix"] = at.key;
  if (!has_versions) request.query.emplace("list-type", "2");
  return request;
}

Result<void> visit_keys(Session& session, const Remote& at, Scope scope,
                        const EntryVisitor& visit) {
  s3client::Request request = listing_of(at, scope.has_versions);
  if (!scope.is_recursive) request.query.emplace("delimiter", "/");
  const char* const root = scope.has_versions ? "ListVersionsResult" : "ListBucketResult";
  for (;;) {
    PREDA_TRY(const auto document, session.fetch_xml(*at.client, request, root));
    const pugi::xml_node page = document.document_element();
    for (const pugi::xml_node node : page.children()) {
      const Entry entry{
          node.child_value(node.child("Key").empty() ? "Prefix" : "Key"),
          node.child("Size").text().as_ullong(),
          s3::parse_timestamp_ms(node.child_value("LastModified")).value_or(session.now_ms()),
          std::string{strip(node.child_value("ETag"), "\"")},
          node.child_value("StorageClass"),
          node.child_value("VersionId")};
      if (entry.key.empty() || !entry.key.starts_with(at.key)) continue;
      PREDA_CHECK(visit(entry));
    }
    if (scope.is_sample || !page.child("IsTruncated").text().as_bool()) return {};
    const s3client::Fields previous = request.query;
    for (const auto& [parameter, element] :
         {std::pair{"continuation-token", "NextContinuationToken"},
          {"key-marker", "NextKeyMarker"},
          {"version-id-marker", "NextVersionIdMarker"}}) {
      if (!page.child(element).empty()) request.query[parameter] = page.child_value(element);
    }
    if (request.query == previous)
      return invalid("the listing of bucket " + at.bucket + " does not advance");
  }
}

Result<void> visit_buckets(Session& session, const Remote& at, Scope scope,
                           const EntryVisitor& visit) {
  PREDA_TRY(const auto all,
            session.fetch_xml(*at.client, at.on_bucket("GET"), "ListAllMyBucketsResult"));
  for (const pugi::xml_node node : all.document_element().child("Buckets").children("Bucket")) {
    const std::string name = node.child_value("Name");
    const auto visit_with_bucket = [&](Entry entry) {
      entry.key = fmt::format("{}/{}", name, entry.key);
      return visit(entry);
    };
    const Entry folder{name + '/', 0,
                       s3::parse_timestamp_ms(node.child_value("CreationDate")).value_or(0)};
    PREDA_CHECK(scope.is_recursive
                    ? visit_keys(session, {at.client, name}, scope, visit_with_bucket)
                    : visit(folder));
  }
  return {};
}

// Follows links to files, but not those to directories.
Result<void> visit_files(const std::string& path, Scope scope, const EntryVisitor& visit) {
  std::vector<std::string> names;
  std::error_code error;
  if (std::filesystem::is_regular_file(path, error)) {
    names.push_back(path);
  } else {
    for (std::filesystem::directory_iterator entry{path, error}, end; !error && entry != end;
         entry.increment(error))
      names.push_back(entry->path());
  }
  if (error) return error_of(error.value(), path + " is neither an alias nor a readable path");
  std::ranges::sort(names);
  for (const std::string& name : names) {
    struct stat file{};
    if (::stat(name.c_str(), &file) != 0) {
      if (errno == ENOENT) continue;
      return error_of(errno, "cannot read " + name);
    }
    const std::int64_t modified_ms = file.st_mtim.tv_sec * 1000 + file.st_mtim.tv_nsec / 1'000'000;
    if (S_ISREG(file.st_mode)) {
      PREDA_CHECK(visit({name, static_cast<std::uint64_t>(file.st_size), modified_ms}));
    } else if (S_ISDIR(file.st_mode) && !std::filesystem::is_symlink(name, error)) {
      PREDA_CHECK(scope.is_recursive ? visit_files(name, scope, visit)
                                     : visit({name + '/', 0, modified_ms}));
    }
  }
  return {};
}

Result<std::int64_t> time_limit(Session& session, const std::string& flag, std::int64_t otherwise) {
  if (!session.has(flag)) return otherwise;
  if (const auto age_ms = parse_age_ms(session.flag(flag))) return session.now_ms() - *age_ms;
  return invalid(fmt::format("--{} must be a duration such as 7d10h", flag));
}

bool matches_any_line(std::string_view patterns, const std::string& name) {
  while (!patterns.empty()) {
    if (::fnmatch(std::string{take_until(patterns, '\n')}.c_str(), name.c_str(), 0) == 0)
      return true;
  }
  return false;
}

}  // namespace

Result<void> visit_entries(Session& session, const Remote& at, Scope scope,
                           const EntryVisitor& visit) {
  if (at.client == nullptr) return visit_files(at.key, scope, visit);
  if (at.bucket.empty() && !at.key.empty()) return invalid(at.text() + " names no bucket");
  return (at.bucket.empty() ? visit_buckets : visit_keys)(session, at, scope, visit);
}

Result<std::vector<Entry>> fetch_entries(Session& session, const Remote& at, Scope scope) {
  std::vector<Entry> entries;
  PREDA_CHECK(visit_entries(session, at, scope, [&entries](const Entry& entry) {
    entries.push_back(entry);
    return Result<void>{};
  }));
  return entries;
}

Result<bool> enter_folder(Session& session, Remote& at) {
  if (at.key.empty() || at.key.ends_with('/')) return true;
  std::error_code ignored;
  bool is_folder = at.client == nullptr && std::filesystem::is_directory(at.key, ignored);
  if (at.client != nullptr) {
    s3client::Request request = listing_of(at.with_key(at.key + '/'), false);
    request.query.emplace("max-keys", "1");
    PREDA_TRY(const auto response, session.send(*at.client, request, "AccessDenied"));
    const auto page = s3client::parse_list_page(response.body.text());
    is_folder = page && !page->objects.empty();
  }
  if (is_folder) at.key += '/';
  return is_folder;
}

Result<std::function<bool(const Entry&)>> entry_filter(Session& session, const Remote& folder) {
  using Limits = std::numeric_limits<std::int64_t>;
  PREDA_TRY(const std::int64_t before_ms, time_limit(session, "older-than", Limits::max()));
  PREDA_TRY(const std::int64_t after_ms, time_limit(session, "newer-than", Limits::min()));
  return std::function<bool(const Entry&)>{
      [&session, before_ms, after_ms, start = folder.key.size()](const Entry& entry) {
        const std::string name = entry.key.substr(entry.key.rfind('/') + 1);
        return entry.modified_ms < before_ms && entry.modified_ms > after_ms &&
               (!session.has("name") || matches_any_line(session.flag("name"), name)) &&
               !matches_any_line(session.flag("exclude"), entry.key.substr(start));
      }};
}

}  // namespace predastore::cli::mc
