#include "drives/unmounted_drive.h"

#include <fmt/format.h>

#include <optional>
#include <utility>

#include "drives/mount_points.h"
#include "drives/saved_files.h"
#include "env/no_files.h"

namespace predastore::drives {
namespace {

class UnmountedDrive final : public DriveAccess {
 public:
  UnmountedDrive(std::shared_ptr<DriveAccess> inner, Error error)
      : inner_(std::move(inner)), files_(std::move(error)) {}
  FileSystem& files() override { return files_; }
  Blocking& threads() override { return inner_->threads(); }
  std::shared_ptr<IoMonitor> monitor() override { return inner_->monitor(); }
  std::optional<LateCall> late(Duration) const override { return std::nullopt; }
  Duration waiting() const override { return {}; }
  void give_up() override { inner_->give_up(); }
  Task<void> tend() override { co_return; }

 private:
  std::shared_ptr<DriveAccess> inner_;
  NoFiles files_;
};

}  // namespace

Result<void> check_mounted(const node::Config& config, const std::string& directory) {
  for (const std::string& point : config.absent_mounts) {
    if (is_beneath(resolved_path(directory), point) && !MountTable::load().mounted.contains(point))
      return make_error(ErrorCode::Io,
                        fmt::format("cannot use {}: nothing is mounted at {}. Mount the disk or a "
                                    "replacement there, and restart the node",
                                    directory, point));
  }
  return {};
}

DriveFactory guard_mounts(const node::Config& config, DriveFactory factory) {
  if (!factory || config.absent_mounts.empty()) return factory;
  return [config, inner = std::move(factory)](
             const std::string& directory) -> std::shared_ptr<DriveAccess> {
    const auto mounted = check_mounted(config, directory.empty() ? config.data_dir : directory);
    if (mounted) return inner(directory);
    return std::make_shared<UnmountedDrive>(inner({}), mounted.error());
  };
}

}  // namespace predastore::drives
