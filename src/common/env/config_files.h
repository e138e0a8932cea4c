#pragma once

#include <sys/types.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "env/file.h"

namespace predastore {

struct FileOwner {
  uid_t user = 0;
  gid_t group = 0;
};

struct FileAccess {
  mode_t mode = 0600;                // before the umask
  std::optional<FileOwner> owner{};  // applies only if the process is root
};
inline constexpr FileAccess kPrivateFile{0600};
inline constexpr FileAccess kPublicFile{0644};

// Whether a replacement gets the mode and owner of the previous file, if there is one.
enum class Inheritance : std::uint8_t { none, owner_if_permitted, required };

// A crash can leave PATH with this suffix. The next write or removal of PATH deletes it.
inline constexpr const char* kTemporarySuffix = ".predastore.new";

// Writes configuration, certificate, credential and key files. Each change is atomic, and durable
// when the call returns. Calls block, and may come from any thread.
//
// Order of writes: a temporary file gets its owner and mode, then its contents. It is synced, read
// back and renamed, and the directory is synced.
class ConfigFiles {
 public:
  virtual ~ConfigFiles() = default;

  // AlreadyExists if anything has this name, even a dangling link.
  Result<void> create(const std::string& path, std::string_view text, FileAccess access);
  // Also creates a missing file. Replaces a symbolic link instead of its target, because root
  // writes in directories of the service's user. Fails for a file that is a mount point.
  Result<void> replace(const std::string& path, std::string_view text, FileAccess access,
                       Inheritance inheritance = Inheritance::owner_if_permitted);
  // Replaces the file, which inherits nothing, and keeps the previous one as `backup`.
  Result<void> replace_with_backup(const std::string& path, std::string_view text,
                                   FileAccess access, const std::string& backup);
  // Replaces an existing file or the target of a link, and preserves owner and mode. Conflict if
  // the file no longer contains `expected`.
  Result<void> edit(const std::string& path, std::string_view expected, std::string_view text);

  // Renames a file or directory. AlreadyExists if `to` exists.
  Result<void> move(const std::string& from, const std::string& to);
  // Deletes a file or an empty directory, if it exists.
  Result<void> remove(const std::string& path);
  // Both create a private directory, unless it exists. Only the second creates its parents.
  Result<void> create_directory(const std::string& path, mode_t mode = 0700);
  Result<void> create_directories(const std::string& path, mode_t mode = 0700);

  virtual Result<std::string> load(const std::string& path) = 0;  // fails like load_text()
  virtual bool exists(const std::string& path) = 0;               // does not follow a link
  virtual Result<std::vector<std::string>> list(const std::string& directory) = 0;  // sorted
  virtual Result<void> sync_directory(const std::string& directory) = 0;
  // Does nothing unless the process is root, and does not follow a link.
  virtual Result<void> set_owner(const std::string& path, FileOwner owner) = 0;
  // Deletes the temporary file of an interrupted write to `path`.
  virtual Result<void> discard_temporary(const std::string& path) = 0;

 protected:
  using WriterLock = std::shared_ptr<void>;  // excludes other writers of one path

  // Writes and syncs the temporary file of `path`.
  virtual Result<WriterLock> stage(const std::string& path, std::string_view text,
                                   FileAccess access, Inheritance inheritance) = 0;
  virtual std::string resolve_links(const std::string& path) = 0;
  // These are not durable until sync_directory().
  virtual Result<void> rename_entry(const std::string& from, const std::string& to,
                                    bool may_replace) = 0;
  virtual Result<void> link_entry(const std::string& from, const std::string& to) = 0;
  virtual Result<void> remove_entry(const std::string& path) = 0;
  virtual Result<void> make_directory(const std::string& path, mode_t mode) = 0;

 private:
  Result<void> publish(const std::string& path, bool may_replace);
  Error abandon(const std::string& path, Error error);
};

// The files of this machine. The object has no state.
ConfigFiles& host_files();

// Replaces a private file from an event loop. Each process that writes `path` needs a different
// `writer`.
Task<Result<void>> replace_private_file(FileSystem& files, std::string path, Buffer bytes,
                                        std::uint64_t writer);

// Writes to a descriptor that the caller has opened, and syncs it unless it is a pipe. Not atomic.
Result<void> write_and_sync(int descriptor, std::string_view text);
Result<void> sync_file_system(const std::string& directory);

}  // namespace predastore
