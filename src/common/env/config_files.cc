#include "env/config_files.h"

#include <fmt/format.h>

#include <filesystem>
#include <utility>

namespace predastore {
namespace {

std::string containing_directory(std::string path) {
  while (path.size() > 1 && path.back() == '/') path.pop_back();
  const std::string parent = std::filesystem::path{path}.parent_path();
  return parent.empty() ? "." : parent;
}

}  // namespace

Result<void> ConfigFiles::create(const std::string& path, std::string_view text,
                                 FileAccess access) {
  if (exists(path))
    return make_error(ErrorCode::AlreadyExists, fmt::format("cannot create {}: File exists", path));
  PREDA_TRY(const WriterLock lock, stage(path, text, access, Inheritance::none));
  return publish(path, false);
}

Result<void> ConfigFiles::replace(const std::string& path, std::string_view text, FileAccess access,
                                  Inheritance inheritance) {
  PREDA_TRY(const WriterLock lock, stage(path, text, access, inheritance));
  return publish(path, true);
}

// Without hard links, a crash can leave only the backup.
Result<void> ConfigFiles::replace_with_backup(const std::string& path, std::string_view text,
                                              FileAccess access, const std::string& backup) {
  PREDA_TRY(const WriterLock lock, stage(path, text, access, Inheritance::none));
  if (!exists(path)) return publish(path, false);
  const Result<void> kept =
      link_entry(path, backup) ? sync_directory(containing_directory(backup)) : move(path, backup);
  if (!kept) return abandon(path, kept.error());
  return publish(path, true);
}

Result<void> ConfigFiles::edit(const std::string& path, std::string_view expected,
                               std::string_view text) {
  const std::string target = resolve_links(path);
  PREDA_TRY(const WriterLock lock, stage(target, text, kPrivateFile, Inheritance::required));
  const Result<std::string> stored = load(target);
  if (!stored) return abandon(target, stored.error());
  if (*stored == expected) return publish(target, true);
  return abandon(target, make_error(ErrorCode::Conflict,
                                    path + " was changed at the same time. Repeat the command"));
}

Result<void> ConfigFiles::move(const std::string& from, const std::string& to) {
  PREDA_CHECK(rename_entry(from, to, false));
  PREDA_CHECK(sync_directory(containing_directory(to)));
  if (containing_directory(from) == containing_directory(to)) return {};
  return sync_directory(containing_directory(from));
}

Result<void> ConfigFiles::remove(const std::string& path) {
  PREDA_CHECK(discard_temporary(path));
  const Result<void> removed = remove_entry(path);
  if (removed) return sync_directory(containing_directory(path));
  return removed.error().code == ErrorCode::NotFound ? Result<void>{} : removed;
}

Result<void> ConfigFiles::create_directory(const std::string& path, mode_t mode) {
  const Result<void> made = make_directory(path, mode);
  if (made) return sync_directory(containing_directory(path));
  return made.error().code == ErrorCode::AlreadyExists ? Result<void>{} : made;
}

Result<void> ConfigFiles::create_directories(const std::string& path, mode_t mode) {
  if (path.empty() || exists(path)) return {};
  if (const std::string parent = containing_directory(path); parent != path) {
    PREDA_CHECK(create_directories(parent, 0777));
  }
  return create_directory(path, mode);
}

Result<void> ConfigFiles::publish(const std::string& path, bool may_replace) {
  const Result<void> renamed = rename_entry(path + kTemporarySuffix, path, may_replace);
  if (!renamed) return abandon(path, renamed.error());
  Result<void> synced = sync_directory(containing_directory(path));
  if (!synced && !may_replace) (void)remove_entry(path);  // so that the caller can retry
  return synced;
}

Error ConfigFiles::abandon(const std::string& path, Error error) {
  (void)remove_entry(path + kTemporarySuffix);
  return error;
}

// The temporary file is always a new file, so it has mode 0600.
Task<Result<void>> replace_private_file(FileSystem& files, std::string path, Buffer bytes,
                                        std::uint64_t writer) {
  const std::string temporary = fmt::format("{}.{:016x}.new", path, writer);
  (void)co_await files.remove(temporary);
  const FileMode mode{.write = true, .create = true, .exclusive = true};
  PREDA_CO_TRY(const std::shared_ptr<File> file, co_await files.open(temporary, mode));
  BufferChain chain{std::move(bytes)};
  Result<void> written = co_await file->write(0, std::move(chain));
  if (written) written = co_await file->sync();
  if (written) written = co_await files.rename(temporary, path);
  if (!written) {
    (void)co_await files.remove(temporary);
    co_return written;
  }
  co_return co_await files.sync_directory(containing_directory(path));
}

}  // namespace predastore
