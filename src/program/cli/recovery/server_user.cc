#include "cli/recovery/server_user.h"

#include <fmt/format.h>
#include <grp.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <system_error>

namespace predastore::cli {

Result<void> become_server_user(const node::Config& config) {
  if (::geteuid() != 0) return {};
  std::vector<std::string> paths;
  struct stat file{};
  for (const node::DriveEntry& drive : node::drives_of(config)) {
    const std::string path = drive.directory + "/drive.id";
    if (::stat(path.c_str(), &file) == 0) paths.push_back(path);
  }
  if (paths.empty()) paths = {config.key_file, config.data_dir};  // all drives are new
  for (const std::string& path : paths) {
    if (::stat(path.c_str(), &file) != 0 || file.st_uid == 0) continue;
    if (::setgroups(0, nullptr) == 0 && ::setgid(file.st_gid) == 0 && ::setuid(file.st_uid) == 0)
      return {};
    return make_error(
        ErrorCode::InvalidArgument,
        fmt::format("failed to switch to user {}, who owns {}: {}. Run the command as that user",
                    file.st_uid, path, std::generic_category().message(errno)));
  }
  return {};
}

}  // namespace predastore::cli
