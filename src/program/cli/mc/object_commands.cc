#include <algorithm>
#include <array>
#include <filesystem>
#include <functional>

#include "base/parse.h"
#include "base/size_text.h"
#include "cli/mc/transfer.h"
#include "env/open_path.h"
#include "s3wire/dates.h"

namespace predastore::cli::mc {
namespace {

namespace fs = std::filesystem;

using Visitor = std::function<Result<void>(const std::string& key, pugi::xml_node entry)>;

s3client::Request listing_of(const Remote& at) {
  s3client::Request request = at.on_bucket("GET");
  request.query = {{"list-type", "2"}, {"prefix", at.key}};
  return request;
}

Result<void> visit_keys(Session& session, const Remote& at, const Visitor& visit) {
  s3client::Request request = listing_of(at);
  if (!session.has("recursive")) request.query.emplace("delimiter", "/");
  for (;;) {
    PREDA_TRY(const auto document, session.fetch_xml(*at.client, request, "ListBucketResult"));
    const pugi::xml_node page = document.document_element();
    for (const pugi::xml_node entry : page.children()) {
      const std::string key = entry.child_value(entry.child("Key").empty() ? "Prefix" : "Key");
      if (key.empty() || !key.starts_with(at.key)) continue;
      PREDA_CHECK(visit(key, entry));
    }
    if (!page.child("IsTruncated").text().as_bool()) return {};
    const std::string token = page.child_value("NextContinuationToken");
    if (token.empty() || token == std::exchange(request.query["continuation-token"], token))
      return invalid("the listing of bucket " + at.bucket + " does not advance");
  }
}

// If the location is a bucket, a directory or a prefix of keys, makes it end with a slash.
Result<bool> enter_folder(Session& session, Remote& at) {
  if (at.key.empty() || at.key.ends_with('/')) return true;
  std::error_code ignored;
  bool is_folder = at.client == nullptr && fs::is_directory(at.key, ignored);
  if (at.client != nullptr) {
    s3client::Request request = listing_of({at.client, at.bucket, at.key + '/'});
    request.query.emplace("max-keys", "1");
    PREDA_TRY(const auto response, session.send(*at.client, request, "AccessDenied"));
    const auto page = s3client::parse_list_page(response.body.text());
    is_folder = page && !page->objects.empty();
  }
  if (is_folder) at.key += '/';
  return is_folder;
}

Result<void> print_entry(Session& session, const std::string& name, pugi::xml_node entry) {
  std::string time =
      entry.child_value(entry.child("Key").empty() ? "CreationDate" : "LastModified");
  if (time.empty())
    time = s3::iso8601(session.host.environment().clock.wall_now().time_since_epoch().count());
  std::ranges::replace(time, 'T', ' ');
  std::string size = size_text(entry.child("Size").text().as_ullong());
  std::erase(size, ' ');
  const std::string_view type = entry.child_value("StorageClass");
  return print_line("[{:.19} UTC]{:>7} {}{}{}", time, size, type, type.empty() ? "" : " ", name);
}

Result<void> list_keys(Session& session, Remote at, const std::string& label) {
  PREDA_CHECK(enter_folder(session, at));
  return visit_keys(session, at, [&](const std::string& key, pugi::xml_node entry) {
    const std::string name = label + key.substr(at.key.rfind('/') + 1);
    return print_entry(session, name.empty() ? "/" : name, entry);
  });
}

Result<void> list_paths(Session& session) {
  for (const std::string& path : session.arguments) {
    PREDA_TRY(const Remote at, session.remote(path));
    if (!at.bucket.empty()) {
      PREDA_CHECK(list_keys(session, at, {}));
      continue;
    }
    PREDA_TRY(const auto all,
              session.fetch_xml(*at.client, at.on_bucket("GET"), "ListAllMyBucketsResult"));
    for (const pugi::xml_node entry : all.document_element().child("Buckets").children("Bucket")) {
      const std::string name = entry.child_value("Name");
      PREDA_CHECK(session.has("recursive") ? list_keys(session, {at.client, name}, name + '/')
                                           : print_entry(session, name + '/', entry));
    }
  }
  return {};
}

Result<Remote> file_or_object(Session& session, const std::string& path) {
  if (path.empty()) return invalid("a path is empty");
  auto found = session.bucket(path);
  if (found || found.error().code != ErrorCode::NotFound) return found;
  return Remote{.key = path};
}

// `name` is appended to the target.
Result<void> copy_one(Session& session, const Remote& source, Remote target,
                      const std::string& name) {
  if (target.client == nullptr && list_contains(name, '/', ".."))
    return invalid(fmt::format("cannot copy `{}`: its key leads out of the directory", source.key));
  target.key += name;
  PREDA_CHECK(transfer(session, source, target));
  return print_line("`{}` -> `{}`", (fs::path{source.bucket} / source.key).string(),
                    (fs::path{target.bucket} / target.key).string());
}

// `label` precedes each relative path.
Result<void> copy_folder(Session& session, const Remote& source, const Remote& target,
                         const std::string& label) {
  const auto copy_key = [&](const std::string& key, pugi::xml_node /*entry*/) -> Result<void> {
    if (key.ends_with('/')) return {};
    return copy_one(session, {source.client, source.bucket, key}, target,
                    label + key.substr(source.key.size()));
  };
  if (source.client != nullptr) {
    if (source.bucket == target.bucket && (target.key + label).starts_with(source.key) &&
        source.client->options().endpoint.origin == target.client->options().endpoint.origin)
      return invalid("cannot copy a folder into itself");
    return visit_keys(session, source, copy_key);
  }
  std::error_code error;
  for (fs::recursive_directory_iterator entry{source.key, error}, end; !error && entry != end;
       entry.increment(error)) {
    if (std::error_code ignored; !entry->is_regular_file(ignored)) continue;
    PREDA_CHECK(copy_key(entry->path(), {}));
  }
  if (error) return error_of(error.value(), "cannot read " + source.key);
  return {};
}

Result<void> copy_paths(Session& session) {
  const std::string& last = session.arguments.back();
  const auto sources = std::span{session.arguments}.first(session.arguments.size() - 1);
  PREDA_TRY(Remote target, file_or_object(session, last));
  if (session.has("recursive") && !target.key.empty() && !target.key.ends_with('/'))
    target.key += '/';
  PREDA_TRY(const bool is_into_folder, enter_folder(session, target));
  if (sources.size() > 1 && !is_into_folder)
    return invalid("the target of several sources must end with a slash");
  for (const std::string& path : sources) {
    PREDA_TRY(Remote source, file_or_object(session, path));
    // A copy between local paths would hide a failed `alias set`.
    if (source.client == nullptr && target.client == nullptr)
      return unknown_alias(last.substr(0, last.find('/')));
    std::error_code ignored;
    const std::string whole = fs::absolute(path, ignored).lexically_normal();
    const std::string name = fs::path{strip(whole, "/")}.filename();
    PREDA_TRY(const bool is_folder, enter_folder(session, source));
    if (is_folder && !session.has("recursive"))
      return invalid(fmt::format("`{}` is a folder. Pass --recursive", path));
    const bool is_contents = path.ends_with('/');
    PREDA_CHECK(is_folder ? copy_folder(session, source, target, is_contents ? "" : name + '/')
                          : copy_one(session, source, target, is_into_folder ? name : ""));
  }
  return {};
}

}  // namespace

std::span<const CommandRow> object_commands() {
  static constexpr auto kRows = std::to_array<CommandRow>({
      {"ls", "ALIAS/PATH...", list_paths, "recursive"},
      {"cp", "SOURCE... TARGET", copy_paths, "recursive attr"},
  });
  return kRows;
}

}  // namespace predastore::cli::mc
