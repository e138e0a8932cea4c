#include "procedures/package.h"

#include <fmt/format.h>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>

#include "env/config_files.h"

namespace predastore::procedures {
namespace {

namespace fs = std::filesystem;

// The package creates its directories for the service user. If an operator has moved the
// configuration directory away, the new directory belongs to root.
Result<void> restore_package_owner(const std::string& directory) {
  struct stat status{};
  if (directory != kInstalledDirectory || ::geteuid() != 0 ||
      ::stat(directory.c_str(), &status) != 0 || status.st_uid != 0)
    return {};
  const passwd* const service = ::getpwnam("predastore");
  if (service == nullptr) return {};
  if (::chown(directory.c_str(), service->pw_uid, service->pw_gid) == 0 &&
      ::chmod(directory.c_str(), 0750) == 0)
    return {};
  return make_error(ErrorCode::Io, fmt::format("failed to change the owner of {} to predastore: {}",
                                               directory, std::strerror(errno)));
}

}  // namespace

Result<void> give_to_service(const std::string& directory) {
  PREDA_CHECK(restore_package_owner(directory));
  struct stat owner{};
  if (::geteuid() != 0 || ::stat(directory.c_str(), &owner) != 0 || owner.st_uid == 0) return {};
  std::error_code error;
  for (const fs::directory_entry& entry : fs::directory_iterator(directory, error)) {
    const std::string name = entry.path().filename().string();
    if (name == "ca.key" || name == "operator.key") continue;
    if (::lchown(entry.path().c_str(), owner.st_uid, owner.st_gid) != 0)
      return make_error(ErrorCode::Io,
                        fmt::format("cannot change the owner of {} to the owner of {}: {}",
                                    entry.path().string(), directory, std::strerror(errno)));
  }
  if (error)
    return make_error(ErrorCode::Io, fmt::format("cannot read {}: {}", directory, error.message()));
  return host_files().sync_directory(directory);
}

}  // namespace predastore::procedures
