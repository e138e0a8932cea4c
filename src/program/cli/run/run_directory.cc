#include "cli/run/run_directory.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <sys/stat.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>

#include "base/size_text.h"
#include "env/config_files.h"

namespace predastore::cli {
namespace {

constexpr const char* kRunPrefix = "predastore-run-";
constexpr std::uint64_t kRunFreeMinBytes = 128U << 20;  // a drive keeps half of it free

Descriptor open_run_directory(const std::string& path) {
  return Descriptor{::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)};
}

std::error_code remove_run_directory(const std::string& path) {
  std::error_code error;
  if (const auto names = host_files().list(path)) {
    for (const std::string& name : *names) {
      const std::string entry = fmt::format("{}/{}", path, name);
      if (!error && entry != path + kRunMarker) std::filesystem::remove_all(entry, error);
    }
  }
  if (!error) std::filesystem::remove_all(path, error);
  return error;
}

void remove_abandoned_runs(const std::string& parent) {
  const auto names = host_files().list(parent);
  if (!names) return;
  for (const std::string& name : *names) {
    if (!name.starts_with(kRunPrefix)) continue;
    const std::string path = std::filesystem::path{parent} / name;
    const Descriptor directory = open_run_directory(path);
    struct stat info{};
    if (directory.get() < 0 || ::fstat(directory.get(), &info) != 0 || info.st_uid != ::geteuid() ||
        (info.st_mode & (S_IWGRP | S_IWOTH)) != 0)
      continue;
    const auto marker = host_files().load(path + kRunMarker);
    if (marker && *marker == path && ::flock(directory.get(), LOCK_EX | LOCK_NB) == 0)
      remove_run_directory(path).clear();  // the next run tries again
  }
}

}  // namespace

bool is_run_directory(const std::string& directory) {
  return ::access((directory + kRunMarker).c_str(), F_OK) == 0;
}

Result<void> check_not_of_run(const std::string& directory) {
  if (!is_run_directory(directory)) return {};
  return make_error(ErrorCode::InvalidArgument,
                    fmt::format("{} belongs to `predastore run`, which does not sync its data and "
                                "will remove it. Use another directory",
                                directory));
}

RunDirectory::~RunDirectory() {
  if (path_.empty()) return;
  if (const std::error_code error = remove_run_directory(path_))
    std::fputs(fmt::format("warning: cannot remove {}: {}\n", path_, error.message()).c_str(),
               stderr);
}

Result<void> RunDirectory::create() {
  const char* const variable = std::getenv("TMPDIR");
  const std::string parent = variable == nullptr || *variable == '\0' ? "/tmp" : variable;
  const Result<void> created = create_in(parent);
  if (created) return {};
  return make_error(created.error().code,
                    fmt::format("cannot store temporary data in {}: {}. Set TMPDIR to another "
                                "directory",
                                parent, created.error().detail));
}

Result<void> RunDirectory::create_in(const std::string& parent) {
  std::error_code error;
  const std::filesystem::path resolved = std::filesystem::canonical(parent, error);
  if (error) return make_error(ErrorCode::Io, error.message());
  remove_abandoned_runs(resolved);
  std::string name = resolved / fmt::format("{}XXXXXX", kRunPrefix);
  if (::mkdtemp(name.data()) == nullptr) return make_error(ErrorCode::Io, std::strerror(errno));
  path_ = name;
  const std::filesystem::space_info space = std::filesystem::space(path_, error);
  if (!error && space.capacity > 0 && space.available < kRunFreeMinBytes)
    return make_error(ErrorCode::NoSpace,
                      fmt::format("it has {} free, and the server needs {}",
                                  size_text(space.available), size_text(kRunFreeMinBytes)));
  lock_ = open_run_directory(path_);
  // Without a lock, no other run may take the directory for abandoned.
  const bool is_locked = ::flock(lock_.get(), LOCK_EX | LOCK_NB) == 0;
  return host_files().create(path_ + kRunMarker, is_locked ? path_ : "", kPublicFile);
}

}  // namespace predastore::cli
