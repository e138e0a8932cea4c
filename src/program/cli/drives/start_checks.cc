#include "cli/drives/start_checks.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>

#include <cerrno>
#include <string>
#include <utility>

#include "drives/copies/metadata_copies.h"
#include "drives/unmounted_drive.h"
#include "env/host.h"
#include "env/open_path.h"
#include "env/run_task.h"

namespace predastore::cli {

// A running server holds a lock on each of its drives.
Result<void> check_not_running(DriveSurvey& survey, const node::Config& config) {
  for (const node::DriveEntry& drive : node::drives_of(config)) {
    if (!survey.at(drive.directory).identity) continue;
    const Descriptor opened{::open(drive.directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
    if (opened.get() >= 0 && ::flock(opened.get(), LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK)
      return make_error(ErrorCode::Conflict,
                        fmt::format("drive {}: another process uses it. Stop that server first",
                                    drive.directory));
  }
  return {};
}

Result<void> check_has_metadata(DriveSurvey& survey, node::Config config) {
  config.absent_mounts = survey.absent_mounts(config);
  ProductionHost host{1};
  // Without a directory, no space reserve is created.
  drives::MakeDrive make_drive = [&host](const std::string& /*directory*/) {
    return host.make_drive({});
  };
  make_drive = drives::guard_mounts(config, std::move(make_drive));
  Result<void> found = run_until_done(
      host.loop, drives::check_metadata_exists(host.environment(), config, std::move(make_drive)));
  if (found) return found;
  return make_error(
      found.error().code,
      fmt::format("{}. {} was not updated: correct its paths before you run a `meta` command",
                  found.error().detail, config.path));
}

}  // namespace predastore::cli
