#include "drives/unmounted_drive.h"

#include <fmt/format.h>

#include <optional>
#include <utility>
#include <vector>

#include "drives/mount_points.h"
#include "drives/saved_files.h"

namespace predastore::drives {
namespace {

class UnmountedFiles final : public FileSystem {
 public:
  explicit UnmountedFiles(Error error) : error_(std::move(error)) {}
  Task<Result<std::shared_ptr<File>>> open(std::string, FileMode) override { co_return error_; }
  Task<Result<void>> rename(std::string, std::string) override { co_return error_; }
  Task<Result<void>> remove(std::string) override { co_return error_; }
  Task<Result<void>> remove_tree(std::string) override { co_return error_; }
  Task<Result<std::vector<std::string>>> list(std::string) override { co_return error_; }
  Task<Result<void>> create_directories(std::string) override { co_return error_; }
  Task<Result<void>> sync_directory(std::string) override { co_return error_; }
  Task<Result<SpaceInfo>> space(std::string) override { co_return error_; }

 private:
  Error error_;
};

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
  UnmountedFiles files_;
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
