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
  for (const node::DriveEntry& drive : node::drives_of(config)) {
    struct stat file{};
    if (::stat((drive.directory + "/drive.id").c_str(), &file) != 0 || file.st_uid == 0) continue;
    if (::setgroups(0, nullptr) == 0 && ::setgid(file.st_gid) == 0 && ::setuid(file.st_uid) == 0)
      return {};
    return make_error(
        ErrorCode::InvalidArgument,
        fmt::format("failed to switch to user {}, who owns {}: {}. Run the command as that user",
                    file.st_uid, drive.directory, std::generic_category().message(errno)));
  }
  return {};
}

}  // namespace predastore::cli
