#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <filesystem>
#include <system_error>
#include <thread>
#include <utility>

#include "env/config_files.h"
#include "env/directory_lock.h"
#include "env/open_path.h"
#include "env/temporary_process.h"
#include "env/text_file.h"

namespace predastore {
namespace {

constexpr int kWriterAttemptsMax = 3000;
constexpr int kSetupAttemptsMax = 500;
constexpr std::time_t kRecentSeconds = 10;
constexpr std::chrono::milliseconds kWriterPause{10};

Error call_failure(const char* action, const std::string& path) {
  const int number = errno;
  return make_error(
      number == EEXIST ? ErrorCode::AlreadyExists : ErrorCode::Io,
      fmt::format("cannot {} {}: {}", action, path, std::generic_category().message(number)));
}

Error other_writer(const std::string& path) {
  return make_error(ErrorCode::Conflict,
                    fmt::format("another process is writing {}. Repeat the command", path));
}

// Only the holder of this lock renames or deletes a temporary file. A file system without locks
// admits every writer.
bool lock_temporary(const Descriptor& file, const std::string& temporary) {
  if (::flock(file.get(), LOCK_EX | LOCK_NB) != 0) return errno != EWOULDBLOCK;
  struct stat opened{};
  struct stat named{};
  return ::fstat(file.get(), &opened) == 0 && ::lstat(temporary.c_str(), &named) == 0 &&
         opened.st_ino == named.st_ino;
}

bool is_recently_written(const std::string& path) {
  struct stat status{};
  return ::lstat(path.c_str(), &status) == 0 &&
         std::abs(std::time(nullptr) - status.st_mtime) < kRecentSeconds;
}

bool inherit_access(int file, const struct stat& previous, Inheritance inheritance) {
  if (::fchown(file, previous.st_uid, previous.st_gid) != 0 &&
      (inheritance == Inheritance::required || (errno != EPERM && errno != EINVAL)))
    return false;
  return ::fchmod(file, previous.st_mode & 0777) == 0;
}

Result<void> write_verified(int file, const std::string& path, std::string_view text) {
  if (const Result<void> written = write_and_sync(file, text); !written)
    return make_error(ErrorCode::Io,
                      fmt::format("cannot write {}: {}", path, written.error().detail));
  (void)::posix_fadvise(file, 0, 0, POSIX_FADV_DONTNEED);
  std::string stored(text.size(), '\0');
  std::size_t done = 0;
  while (done < stored.size()) {
    const ssize_t count =
        ::pread(file, stored.data() + done, stored.size() - done, static_cast<off_t>(done));
    if (count == 0) break;
    if (count < 0 && errno != EINTR) return call_failure("verify", path);
    if (count > 0) done += static_cast<std::size_t>(count);
  }
  if (done == text.size() && stored == text) return {};
  return make_error(ErrorCode::Io,
                    fmt::format("cannot write {}: the drive returned different data", path));
}

class HostConfigFiles final : public ConfigFiles {
 public:
  Result<std::string> load(const std::string& path) override { return load_text(path); }

  bool exists(const std::string& path) override {
    struct stat status{};
    return ::lstat(path.c_str(), &status) == 0;
  }

  Result<std::vector<std::string>> list(const std::string& directory) override {
    std::vector<std::string> names;
    std::error_code error;
    for (std::filesystem::directory_iterator entry{directory, error}, end; !error && entry != end;
         entry.increment(error))
      names.push_back(entry->path().filename());
    if (error) return error_of(error.value(), "cannot read " + directory);
    std::ranges::sort(names);
    return names;
  }

  // Some network file systems cannot sync a directory, and report EINVAL.
  Result<void> sync_directory(const std::string& directory) override {
    if (is_temporary_process()) return {};
    const Descriptor opened{::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
    if (opened.get() >= 0 && (::fsync(opened.get()) == 0 || errno == EINVAL)) return {};
    if (errno != EACCES || ::access(directory.c_str(), W_OK | X_OK) != 0)
      return call_failure("sync", directory);
    ::sync();  // a directory that is only writable cannot be opened
    return {};
  }

  Result<void> set_owner(const std::string& path, FileOwner owner) override {
    if (::geteuid() != 0 || ::lchown(path.c_str(), owner.user, owner.group) == 0) return {};
    return call_failure("change the owner of", path);
  }

  // NFS locks only a writable descriptor. Another user's private file cannot be locked at all.
  Result<void> discard_temporary(const std::string& path) override {
    const std::string temporary = path + kTemporarySuffix;
    constexpr int kFlags = O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC;
    Descriptor file{::open(temporary.c_str(), O_RDWR | kFlags)};
    if (file.get() < 0 && errno == EACCES)
      file = Descriptor{::open(temporary.c_str(), O_RDONLY | kFlags)};
    if (file.get() < 0 && errno == ENOENT) return {};
    if (file.get() < 0 && errno == EACCES && is_recently_written(temporary))
      return other_writer(path);
    if (file.get() >= 0 && !lock_temporary(file, temporary)) return other_writer(path);
    if (::unlink(temporary.c_str()) == 0 || errno == ENOENT) return {};
    return call_failure("delete", temporary);
  }

 private:
  Result<WriterLock> stage(const std::string& path, std::string_view text, FileAccess access,
                           Inheritance inheritance) override {
    struct stat previous{};
    const bool inherits = inheritance != Inheritance::none && ::stat(path.c_str(), &previous) == 0;
    PREDA_TRY(Descriptor file, create_temporary(path, inherits ? kPrivateFile.mode : access.mode));
    Result<void> staged;
    if (inherits && !inherit_access(file.get(), previous, inheritance))
      staged = call_failure("preserve the owner and mode of", path);
    if (!inherits && access.owner && ::geteuid() == 0 &&
        ::fchown(file.get(), access.owner->user, access.owner->group) != 0)
      staged = call_failure("change the owner of", path);
    if (staged) staged = write_verified(file.get(), path, text);
    if (staged) return WriterLock{std::make_shared<Descriptor>(std::move(file))};
    (void)remove_entry(path + kTemporarySuffix);
    return staged.error();
  }

  // Never reuses a file, which another user may have opened or linked.
  Result<Descriptor> create_temporary(const std::string& path, mode_t mode) {
    const std::string temporary = path + kTemporarySuffix;
    for (int attempt = 0; attempt < kWriterAttemptsMax; ++attempt) {
      Descriptor file{::open(temporary.c_str(), O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, mode)};
      if (file.get() < 0 && errno != EEXIST) return call_failure("create", path);
      if (file.get() >= 0 && lock_temporary(file, temporary)) return file;
      const Result<void> discarded = discard_temporary(path);
      if (discarded) continue;
      if (discarded.error().code != ErrorCode::Conflict) return discarded.error();
      std::this_thread::sleep_for(kWriterPause);
    }
    return other_writer(path);
  }

  std::string resolve_links(const std::string& path) override {
    std::error_code error;
    const std::string target = std::filesystem::canonical(path, error);
    return error ? path : target;
  }

  Result<void> rename_entry(const std::string& from, const std::string& to,
                            bool may_replace) override {
    if (!may_replace) {
      if (::renameat2(AT_FDCWD, from.c_str(), AT_FDCWD, to.c_str(), RENAME_NOREPLACE) == 0)
        return {};
      // NFS and some FUSE file systems lack the flag, and seccomp may reject the call.
      if (exists(to)) errno = EEXIST;
      if (errno != ENOENT) return call_failure("create", to);
    }
    if (::rename(from.c_str(), to.c_str()) == 0) return {};
    if (errno != EBUSY) return call_failure("write", to);
    return make_error(
        ErrorCode::Io,
        fmt::format("cannot replace {}: it is a mount point. Mount its directory instead", to));
  }

  Result<void> link_entry(const std::string& from, const std::string& to) override {
    if (::link(from.c_str(), to.c_str()) == 0) return {};
    return call_failure("create", to);
  }

  Result<void> remove_entry(const std::string& path) override {
    if (::unlink(path.c_str()) == 0 || (errno == EISDIR && ::rmdir(path.c_str()) == 0)) return {};
    if (errno == ENOENT) return make_error(ErrorCode::NotFound, path + " does not exist");
    return call_failure("delete", path);
  }

  Result<void> make_directory(const std::string& path, mode_t mode) override {
    if (::mkdir(path.c_str(), mode) == 0) return {};
    return call_failure("create", path);
  }
};

}  // namespace

ConfigFiles& host_files() {
  static auto* const files = new HostConfigFiles;  // the thread of a hung drive may outlive main()
  return *files;
}

Result<Descriptor> lock_for_setup(const ConfigFiles& files, const std::string& directory) {
  if (&files != &host_files()) return Descriptor{};
  Descriptor opened{::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
  for (int attempt = 0; attempt < kSetupAttemptsMax; ++attempt) {
    if (::flock(opened.get(), LOCK_EX | LOCK_NB) == 0 || errno != EWOULDBLOCK) return opened;
    std::this_thread::sleep_for(kWriterPause);
  }
  return other_writer(directory);
}

Result<void> write_and_sync(int descriptor, std::string_view text) {
  while (!text.empty()) {
    const ssize_t count = ::write(descriptor, text.data(), text.size());
    if (count < 0 && errno != EINTR) break;
    if (count > 0) text.remove_prefix(static_cast<std::size_t>(count));
  }
  if (text.empty() && (is_temporary_process() || ::fsync(descriptor) == 0 || errno == EINVAL))
    return {};
  return make_error(ErrorCode::Io, std::generic_category().message(errno));
}

Result<void> sync_file_system(const std::string& directory) {
  const Descriptor opened{::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
  if (opened.get() >= 0 && ::syncfs(opened.get()) == 0) return {};
  return call_failure("sync", directory);
}

}  // namespace predastore
