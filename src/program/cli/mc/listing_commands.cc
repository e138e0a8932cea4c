#include <algorithm>
#include <array>

#include "base/parse.h"
#include "base/size_text.h"
#include "cli/mc/listing.h"
#include "s3wire/dates.h"

namespace predastore::cli::mc {
namespace {

std::string listed_time(std::int64_t time_ms) {
  std::string time = s3::iso8601(time_ms);
  std::ranges::replace(time, 'T', ' ');
  return fmt::format("{:.19} UTC", time);
}

std::string listed_size(std::uint64_t bytes) {
  std::string size = size_text(bytes);
  std::erase(size, ' ');
  return size;
}

json::object entry_fields(const Entry& entry, const std::string& name, const char* field = "key") {
  json::object fields{{"type", entry.key.ends_with('/') ? "folder" : "file"},
                      {"lastModified", s3::iso8601(entry.modified_ms)},
                      {"size", entry.size_bytes},
                      {field, name},
                      {"etag", entry.etag}};
  if (!entry.version_id.empty()) fields["versionId"] = entry.version_id;
  return fields;
}

Result<void> list_path(Session& session, const std::string& path) {
  PREDA_TRY(Remote at, session.locate(path));
  PREDA_CHECK(enter_folder(session, at));
  const bool only_counts = session.verb == "du";
  const Scope scope{only_counts || session.has("recursive"), session.has("versions")};
  std::uint64_t count = 0;
  std::uint64_t bytes = 0;
  PREDA_CHECK(visit_entries(session, at, scope, [&](const Entry& entry) -> Result<void> {
    ++count;
    bytes += entry.size_bytes;
    if (only_counts) return {};
    std::string name = entry.key.substr(at.key.rfind('/') + 1);
    if (name.empty()) name += '/';
    std::string labels;
    for (const std::string& label : {entry.storage_class, entry.version_id}) {
      if (!label.empty()) labels += label + ' ';
    }
    return session.print_line(entry_fields(entry, name), "[{}]{:>7} {}{}",
                              listed_time(entry.modified_ms), listed_size(entry.size_bytes), labels,
                              name);
  }));
  if (session.has("summarize"))
    return session.print(
        {"", "Total Size: " + size_text(bytes), fmt::format("Total Objects: {}", count)},
        {{"totalObjects", count}, {"totalSize", bytes}});
  if (!only_counts) return {};
  const std::string prefix{strip(at.bucket + '/' + at.key, "/")};
  if (!session.has("json"))
    fmt::print("{}\t{} object{}\t{}\n", listed_size(bytes), count, count == 1 ? "" : "s",
               printable(prefix));
  return session.print({}, {{"prefix", prefix}, {"size", bytes}, {"objects", count}});
}

Result<void> find_in_path(Session& session, const std::string& path) {
  PREDA_TRY(Remote at, session.locate(path));
  PREDA_TRY(const bool is_folder, enter_folder(session, at));
  PREDA_TRY(const auto selects, entry_filter(session, at));
  const std::string base = is_folder && !path.ends_with('/') ? path + '/' : path;
  bool exists = at.key.empty() || at.client == nullptr;
  PREDA_CHECK(visit_entries(session, at, {}, [&](const Entry& entry) -> Result<void> {
    exists = true;
    const std::string name = base + entry.key.substr(at.key.size());
    return selects(entry) ? session.print({name}, entry_fields(entry, name)) : Result<void>{};
  }));
  if (!exists) return invalid(fmt::format("`{}`: Object does not exist", path));
  return {};
}

Result<void> print_branches(Session& session, const Remote& at, const std::string& indent) {
  PREDA_TRY(std::vector<Entry> entries, fetch_entries(session, at, {.is_recursive = false}));
  std::erase_if(entries, [&](const Entry& entry) {
    return entry.key == at.key || (!entry.key.ends_with('/') && !session.has("files"));
  });
  for (const Entry& entry : entries) {
    const bool is_last = &entry == &entries.back();
    const std::string name{strip(entry.key.substr(at.key.rfind('/') + 1), "/")};
    PREDA_CHECK(session.print_line(entry_fields(entry, entry.key), "{}{} {}", indent,
                                   is_last ? "└─" : "├─", name));
    if (!entry.key.ends_with('/')) continue;
    const bool is_bucket = at.client != nullptr && at.bucket.empty();
    PREDA_CHECK(print_branches(session,
                               is_bucket ? Remote{at.client, name} : at.with_key(entry.key),
                               indent + (is_last ? "   " : "│  ")));
  }
  return {};
}

Result<void> print_tree(Session& session, const std::string& path) {
  PREDA_TRY(Remote at, session.locate(path));
  PREDA_CHECK(enter_folder(session, at));
  PREDA_CHECK(session.print({path}, {{"key", path}}));
  return print_branches(session, at, {});
}

Result<void> print_status(Session& session, const Entry& entry, const s3client::Fields& metadata) {
  std::string name{strip(entry.key, "/")};
  name.erase(0, name.rfind('/') + 1);
  json::object fields = entry_fields(entry, name, "name");
  std::vector<std::string> lines{"Name      : " + name,
                                 "Date      : " + listed_time(entry.modified_ms),
                                 "Size      : " + size_text(entry.size_bytes)};
  if (!entry.etag.empty()) lines.push_back("ETag      : " + entry.etag);
  lines.push_back("Type      : " + text_at(fields, "type"));
  if (!metadata.empty()) lines.emplace_back("Metadata  :");
  json::object& listed = fields["metadata"].emplace_object();
  for (const auto& [header, value] : metadata) {
    lines.push_back(fmt::format("  {}: {}", header, value));
    listed[header] = value;
  }
  return session.print(lines, fields);
}

Result<void> show_object(Session& session, const Remote& at, const http::Headers& headers) {
  s3client::Fields metadata;
  metadata["Content-Type"] = headers.get("content-type");
  for (const auto& [name, value] : headers.entries()) {
    if (http::to_lower(name).starts_with("x-amz-meta-")) metadata[std::string{name}] = value;
  }
  const Entry entry{at.key, parse_integer<std::uint64_t>(headers.get("content-length")).value_or(0),
                    s3::parse_http_date(headers.get("last-modified")).value_or(0) * 1000,
                    std::string{strip(headers.get("etag"), "\"")}};
  return print_status(session, entry, metadata);
}

Result<void> show_path(Session& session, const std::string& path) {
  PREDA_TRY(Remote at, session.locate(path));
  const bool names_key = at.client != nullptr && !at.key.empty();
  if (names_key) {
    PREDA_TRY(const auto found, session.send(*at.client, at.on_object("HEAD"), "404"));
    if (found.is_success()) return show_object(session, at, found.headers);
  }
  PREDA_TRY(const bool is_folder, enter_folder(session, at));
  PREDA_TRY(const auto entries,
            fetch_entries(session, at, {.is_recursive = false, .is_sample = true}));
  if (names_key && entries.empty())
    return invalid(fmt::format("`{}`: Object does not exist", path));
  if (is_folder && (at.client == nullptr || !at.bucket.empty()))
    return print_status(session, {path + '/', 0, session.now_ms()}, {});
  for (const Entry& entry : entries) {
    PREDA_CHECK(print_status(session, entry, {}));
  }
  return {};
}

}  // namespace

std::span<const CommandRow> listing_commands() {
  static constexpr auto kRows = std::to_array<CommandRow>({
      {"ls", "PATH...", each_argument<list_path>, "recursive versions summarize"},
      {"du", "PATH...", each_argument<list_path>, "versions"},
      {"find", "PATH", each_argument<find_in_path>, "name older-than newer-than"},
      {"tree", "PATH...", each_argument<print_tree>, "files"},
      {"stat", "PATH...", each_argument<show_path>},
  });
  return kRows;
}

}  // namespace predastore::cli::mc
