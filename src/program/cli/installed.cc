#include "cli/installed.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <pwd.h>
#include <spawn.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <filesystem>

#include "cli/server/data_location.h"
#include "cli/server/minio_settings.h"
#include "cli/server/ranges.h"
#include "cli/server/variables.h"
#include "env/open_path.h"
#include "node/listen_address.h"
#include "shard/drives/drive_identity.h"

namespace predastore::cli {
namespace {

namespace fs = std::filesystem;

constexpr const char* kUnit = "predastore.service";

bool is_installed(const std::string& config_file) {
  return config_file == kInstalledConfig && ::geteuid() == 0;
}

// 0 when it has done what it was asked.
int run_systemctl() {
  std::array<const char*, 5> words{"systemctl", "enable", "--now", kUnit, nullptr};
  pid_t pid = 0;
  const int failed = ::posix_spawnp(&pid, words[0], nullptr, nullptr,
                                    const_cast<char* const*>(words.data()), environ);
  if (failed != 0) return failed;
  int status = 0;
  while (::waitpid(pid, &status, 0) < 0 && errno == EINTR) {
  }
  return WIFEXITED(status) ? WEXITSTATUS(status) : 1;
}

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

std::optional<std::string> config_from_environment() {
  const char* const file = std::getenv("PREDASTORE_CONFIG");
  if (file != nullptr && *file != '\0') return file;
  Variables variables = Variables::of_process();
  const auto directory = variables.load({"PREDASTORE_DIR"});
  if (!directory || directory->text.empty()) return std::nullopt;
  if (is_minio_image(variables)) {
    if (const auto data = locate_data({}, variables))
      return node_directory_in(data->directories.front()) + "/predastore.toml";
  }
  const auto drives = expand_ranges(directory->text, shard::kDrivesMax);
  return node_directory_in(drives ? drives->front() : directory->text) + "/predastore.toml";
}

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
  return {};
}

Result<void> inherit_permissions(const std::string& replacement, const std::string& original) {
  struct stat status{};
  if (::stat(original.c_str(), &status) != 0) return {};
  // Root runs this in a directory that the service user can modify, so never follow a link.
  const Descriptor file{::open(replacement.c_str(), O_RDONLY | O_NOFOLLOW | O_CLOEXEC)};
  const int fd = file.get();
  if (fd >= 0 &&
      (::fchown(fd, status.st_uid, status.st_gid) == 0 || errno == EPERM || errno == EINVAL) &&
      ::fchmod(fd, status.st_mode & 0777) == 0 && ::fsync(fd) == 0)
    return {};
  return make_error(ErrorCode::Io, fmt::format("failed to preserve the owner and mode of {}: {}",
                                               original, std::strerror(errno)));
}

Result<void> check_new_node_address(const std::string& address, const std::string& directory) {
  Result<void> checked = node::check_advertised_address(address);
  if (checked || checked.error().code != ErrorCode::Unavailable) return checked;
  fmt::print(stderr,
             "warning: cannot listen on {} yet: {}. The node will wait for the address. If it is "
             "wrong, correct it in {}/predastore.toml and restart the node\n",
             address, checked.error().detail, directory);
  return {};
}

bool is_run_by_systemd(const std::string& config_file) {
  std::error_code error;
  return is_installed(config_file) && fs::is_directory("/run/systemd/system", error);
}

Result<bool> start_node(const std::string& config_file, bool is_wanted) {
  if (!is_installed(config_file)) {
    fmt::print("next: predastore server --config {}\n", config_file);
    return false;
  }
  if (!is_wanted || !is_run_by_systemd(config_file)) {
    fmt::print("next: systemctl enable --now {}\n", kUnit);
    return false;
  }
  std::fflush(stdout);
  if (run_systemctl() != 0)
    return make_error(ErrorCode::Internal,
                      fmt::format("failed to start {0}. See `journalctl -u {0}`", kUnit));
  fmt::print("started {} and enabled it at boot\n", kUnit);
  return true;
}

}  // namespace predastore::cli
