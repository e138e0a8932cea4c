#include <array>
#include <filesystem>
#include <map>

#include "base/parse.h"
#include "cli/mc/listing.h"
#include "cli/mc/transfer.h"
#include "env/open_path.h"

namespace predastore::cli::mc {
namespace {

namespace fs = std::filesystem;

Result<void> remove_object(Session& session, const Remote& at, const std::string& version_id = {}) {
  PREDA_ASSERT(at.client != nullptr && !at.key.empty());
  s3client::Request request = at.on_object("DELETE");
  if (!version_id.empty()) request.query["versionId"] = version_id;
  if (session.has("bypass")) request.headers["x-amz-bypass-governance-retention"] = "true";
  PREDA_CHECK(session.send(*at.client, request));
  return {};
}

bool is_in_server_volume(const std::string& path) {
  std::error_code ignored;
  for (fs::path at = fs::weakly_canonical(fs::absolute(path, ignored), ignored);
       at.has_relative_path(); at = at.parent_path()) {
    for (const char* const name : {"predastore.toml", "drive.id", ".predastore", ".minio.sys"}) {
      if (fs::exists(at / name, ignored)) return true;
    }
  }
  return false;
}

void warn_of_local_target(Session& session, const Remote& target) {
  if (target.client != nullptr) return;
  if (is_in_server_volume(target.key))
    warn("files in a server's volume do not become objects. Copy them to local/BUCKET instead");
  else if (!session.locate_new(target.key))
    warn(fmt::format("`{}` starts with no alias, so it is a local path", target.key));
}

Result<void> remove_file(const std::string& path) {
  if (is_in_server_volume(path))
    return invalid(fmt::format("cannot remove {}: it is in a server's volume. Use an alias", path));
  if (::unlink(path.c_str()) != 0) return error_of(errno, "cannot remove " + path);
  return {};
}

// A single object needs no permission to list.
Result<std::vector<Entry>> fetch_removed(Session& session, const Remote& at, Scope scope) {
  if (scope.is_recursive || scope.has_versions || at.key.empty() || session.has("older-than") ||
      session.has("newer-than"))
    return fetch_entries(session, at, scope);
  PREDA_TRY(const auto found, session.send(*at.client, at.on_object("HEAD"), "400 403 404"));
  return std::vector<Entry>(found.status == 404 ? 0 : 1, Entry{at.key});
}

Result<void> remove_path(Session& session, const std::string& path) {
  PREDA_TRY(const Remote at, session.bucket(path));
  const Scope scope{session.has("recursive"), session.has("versions")};
  if ((scope.is_recursive || scope.has_versions) && !session.has("force"))
    return invalid("the removal cannot be undone. To confirm it, pass --force");
  PREDA_TRY(const auto selects, entry_filter(session, at));
  PREDA_TRY(std::vector<Entry> entries, fetch_removed(session, at, scope));
  const std::string folder = at.key.empty() || at.key.ends_with('/') ? at.key : at.key + '/';
  std::erase_if(entries, [&](const Entry& entry) {
    return entry.key != at.key && !(scope.is_recursive && entry.key.starts_with(folder));
  });
  if (entries.empty() && !session.has("force"))
    return invalid(fmt::format("cannot remove `{}`: Object does not exist", path));
  for (const Entry& entry : entries) {
    if (!selects(entry)) continue;
    const Remote object = at.with_key(entry.key);
    PREDA_CHECK(remove_object(session, object, entry.version_id));
    PREDA_CHECK(session.print_line({{"key", object.text()}}, "Removed `{}`.", object.text()));
  }
  return {};
}

Result<void> remove_bucket(Session& session, const std::string& path) {
  PREDA_TRY(const Remote at, session.whole_bucket(path));
  if (session.has("force")) {
    PREDA_TRY(const auto found, session.send(*at.client, at.on_bucket("HEAD"), "404"));
    if (!found.is_success()) return {};
    PREDA_TRY(const auto entries, fetch_entries(session, at, {.has_versions = true}));
    for (const Entry& entry : entries) {
      PREDA_CHECK(remove_object(session, at.with_key(entry.key), entry.version_id));
    }
  }
  PREDA_CHECK(session.send(*at.client, at.on_bucket("DELETE")));
  return session.print_line({{"bucket", path}}, "Removed `{}` successfully.", path);
}

// Also waits for a server that is starting, which an upload does not.
Result<void> check_target(Session& session, const Remote& target) {
  if (target.client == nullptr) return {};
  if (target.bucket.empty()) return invalid(fmt::format("`{}` names no bucket", target.alias));
  PREDA_CHECK(session.send(*target.client, target.on_bucket("HEAD"), "301 400 403 404"));
  return {};
}

// `name` is appended to the target.
Result<void> copy_one(Session& session, const Remote& source, Remote target,
                      const std::string& name) {
  if (target.client == nullptr && list_contains(name, '/', ".."))
    return invalid(fmt::format("cannot copy `{}`: its key leads out of the directory", source.key));
  target.key += name;
  const bool moves = session.verb == "mv";
  // Two aliases can name one server, and a bucket can ignore leading slashes.
  if (moves && source.bucket == target.bucket &&
      (source.client == nullptr || strip(source.key, "/") == strip(target.key, "/")))
    return invalid(
        fmt::format("cannot move `{}`: the target may be the same. Use `mc cp`", source.text()));
  PREDA_CHECK(transfer(session, source, target));
  if (moves) {
    PREDA_CHECK(source.client == nullptr ? remove_file(source.key)
                                         : remove_object(session, source));
  }
  return session.print_line({{"source", source.text()}, {"target", target.text()}}, "`{}` -> `{}`",
                            source.text(), target.text());
}

bool is_inside(const Remote& inner, const Remote& outer) {
  if (inner.bucket != outer.bucket) return false;
  if (inner.client != nullptr && outer.client != nullptr)
    return inner.key.starts_with(outer.key) &&
           inner.client->options().endpoint.origin == outer.client->options().endpoint.origin;
  const auto whole = [](const Remote& at) {
    std::error_code ignored;
    return (fs::weakly_canonical(fs::absolute(at.key, ignored), ignored) / "").string();
  };
  return whole(inner).starts_with(whole(outer));
}

// Both keys are empty or end with a slash.
Result<void> copy_folder(Session& session, const Remote& source, const Remote& target) {
  if (is_inside(target, source)) return invalid("cannot copy a folder into itself");
  PREDA_TRY(const auto selects, entry_filter(session, source));
  return visit_entries(session, source, {}, [&](const Entry& entry) -> Result<void> {
    if (entry.key.ends_with('/') || !selects(entry)) return {};
    return copy_one(session, source.with_key(entry.key), target,
                    entry.key.substr(source.key.size()));
  });
}

void make_folder(Remote& at) {
  if (!at.key.empty() && !at.key.ends_with('/')) at.key += '/';
}

Result<Remote> locate_source(Session& session, const std::string& path) {
  PREDA_TRY(Remote source, session.locate(path));
  if (source.client == nullptr) {
    PREDA_CHECK(session.locate_new(session.arguments.back()));
  } else if (source.bucket.empty()) {
    return invalid(fmt::format("`{}` names no bucket", path));
  }
  return source;
}

Result<void> copy_paths(Session& session) {
  const auto sources = std::span{session.arguments}.first(session.arguments.size() - 1);
  const std::string& last = session.arguments.back();
  PREDA_TRY(Remote target, session.verb == "mv" ? session.locate_new(last) : session.locate(last));
  PREDA_CHECK(check_target(session, target));
  warn_of_local_target(session, target);
  if (session.has("recursive")) make_folder(target);
  PREDA_TRY(const bool is_into_folder, enter_folder(session, target));
  if (sources.size() > 1 && !is_into_folder)
    return invalid("the target of several sources must end with a slash");
  for (const std::string& path : sources) {
    PREDA_TRY(Remote source, locate_source(session, path));
    std::error_code ignored;
    const std::string whole = fs::absolute(path, ignored).lexically_normal();
    const std::string name = fs::path{strip(whole, "/")}.filename();
    PREDA_TRY(const bool is_folder, enter_folder(session, source));
    if (is_folder && !session.has("recursive"))
      return invalid(fmt::format("`{}` is a folder. Pass --recursive", path));
    const Remote folder = path.ends_with('/') ? target : target.with_key(target.key + name + '/');
    PREDA_CHECK(is_folder ? copy_folder(session, source, folder)
                          : copy_one(session, source, target, is_into_folder ? name : ""));
  }
  return {};
}

// By the key below `folder`.
Result<std::map<std::string, Entry>> fetch_mirrored(Session& session, const Remote& folder) {
  std::map<std::string, Entry> entries;
  PREDA_TRY(const auto selects, entry_filter(session, folder));
  PREDA_CHECK(visit_entries(session, folder, {}, [&](const Entry& entry) {
    if (!entry.key.ends_with('/') && selects(entry))
      entries[entry.key.substr(folder.key.size())] = entry;
    return Result<void>{};
  }));
  return entries;
}

// Removes nothing until the source has been listed and copied completely.
Result<void> mirror_folder(Session& session, const Remote& source, const Remote& target) {
  if (is_inside(target, source) || is_inside(source, target))
    return invalid("cannot mirror a folder into itself");
  PREDA_TRY(const auto wanted, fetch_mirrored(session, source));
  if (wanted.empty() && source.client != nullptr && !source.key.empty())
    return invalid(fmt::format("`{}`: Object does not exist", source.text()));
  if (std::error_code ignored; target.client == nullptr)
    fs::create_directories(target.key, ignored);
  PREDA_TRY(const auto present, fetch_mirrored(session, target));
  for (const auto& [name, entry] : wanted) {
    if (const auto found = present.find(name); found != present.end()) {
      const Entry& old = found->second;
      if (old.size_bytes == entry.size_bytes && old.modified_ms >= entry.modified_ms) continue;
      if (!session.has("overwrite") && !session.has("force")) {
        warn(fmt::format("kept `{}{}`. To replace it, pass --overwrite", target.text(), name));
        continue;
      }
    }
    PREDA_CHECK(copy_one(session, source.with_key(entry.key), target, name));
  }
  for (const auto& [name, entry] : present) {
    if (!session.has("remove") || wanted.contains(name)) continue;
    const Remote extra = target.with_key(entry.key);
    PREDA_CHECK(extra.client == nullptr ? remove_file(extra.key) : remove_object(session, extra));
    PREDA_CHECK(session.print_line({{"key", extra.text()}}, "Removed `{}`.", extra.text()));
  }
  return {};
}

bool is_server(const Remote& at) { return at.client != nullptr && at.bucket.empty(); }

Remote subfolder_of(const Remote& at, const std::string& name) {
  return is_server(at) ? Remote{at.client, name, {}, at.alias} : at.with_key(at.key + name + '/');
}

// If one side is an alias alone, its buckets correspond to the folders of the other side.
Result<void> mirror_paths(Session& session) {
  const std::string& last = session.arguments[1];
  PREDA_TRY(Remote source, session.locate(session.arguments[0]));
  PREDA_TRY(Remote target,
            source.client == nullptr ? session.locate_new(last) : session.locate(last));
  warn_of_local_target(session, target);
  make_folder(source);
  make_folder(target);
  if (!is_server(source) && !is_server(target)) return mirror_folder(session, source, target);
  if (is_server(target) && !target.key.empty()) return check_target(session, target);
  PREDA_TRY(const auto entries, fetch_entries(session, source, {.is_recursive = false}));
  for (const Entry& entry : entries) {
    const std::string name{strip(entry.key.substr(source.key.size()), "/")};
    if (!entry.key.ends_with('/') || name.empty() || name.starts_with('.') ||
        name.find('/') != name.npos) {
      warn(fmt::format("skipped `{}`, which cannot be a bucket", entry.key));
      continue;
    }
    const Remote folder = subfolder_of(target, name);
    if (is_server(target)) {
      PREDA_CHECK(session.send(*folder.client, folder.on_bucket("PUT"), "BucketAlreadyOwnedByYou"));
    }
    PREDA_CHECK(mirror_folder(session, subfolder_of(source, name), folder));
  }
  return {};
}

Result<void> print_object(Session& session, const std::string& path) {
  if (session.verb == "head" &&
      !parse_integer<std::uint64_t>(session.flags.emplace("lines", "10").first->second))
    return invalid("--lines must be a number");
  PREDA_TRY(const Remote source, session.locate(path));
  return transfer(session, source, {});
}

Result<void> store_input(Session& session) {
  PREDA_TRY(const Remote target, session.locate_new(session.arguments[0]));
  PREDA_CHECK(check_target(session, target));
  PREDA_CHECK(transfer(session, {}, target));
  return session.print({}, {{"target", target.text()}});
}

}  // namespace

std::span<const CommandRow> object_commands() {
  constexpr const char* kCopyFlags = "recursive attr tags storage-class preserve md5";
  static constexpr auto kRows = std::to_array<CommandRow>({
      {"cp,put,get", "SOURCE... TARGET", copy_paths, kCopyFlags},
      {"mv", "SOURCE... TARGET", copy_paths, kCopyFlags},
      {"mirror", "SOURCE TARGET", mirror_paths,
       "overwrite force remove exclude attr storage-class preserve md5 retry"},
      {"cat", "PATH...", each_argument<print_object>},
      {"head", "PATH...", each_argument<print_object>, "lines"},
      {"pipe", "TARGET", store_input, "attr tags storage-class"},
      {"rm", "ALIAS/PATH...", each_argument<remove_path>,
       "recursive force dangerous versions bypass older-than newer-than"},
      {"rb", "ALIAS/BUCKET...", each_argument<remove_bucket>, "force dangerous"},
  });
  return kRows;
}

}  // namespace predastore::cli::mc
