#include "cli/server/bucket_directories.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <string_view>
#include <utility>

#include "drives/mount_points.h"
#include "drives/new_drive.h"
#include "drives/saved_files.h"
#include "features/import/minio_volumes.h"
#include "model/bucket_name.h"
#include "telemetry/log.h"

namespace predastore::cli {
namespace {

// A directory with one of these names would keep the node from creating the file.
constexpr auto kNodeFileNames = std::to_array<std::string_view>(
    {"ca.key", "ca.pem", "drive.id", "drives.map", node::kKeyringFile, "node.key", "node.pem",
     "operator.key", "operator.pem", "scrub.json", "recovery.kit", crypto::kDriveKeyFile,
     crypto::kBundleFile, node::kSealingFile, drives::kHomeConfigFile});

// The conversion has created such a bucket, and a client may have deleted it since.
bool is_bucket_of_minio(const std::filesystem::path& volume, const std::string& name) {
  std::error_code ignored;
  return std::filesystem::exists(
      volume / features::kMinioSystemDirectory / "buckets" / name / ".metadata.bin", ignored);
}

std::vector<std::string> list_bucket_directories(const ServerSettings& settings,
                                                 const std::string& directory,
                                                 std::vector<std::string> used_paths,
                                                 bool is_quiet) {
  const node::MinioStartup& minio = settings.startup.minio;
  if (!minio.has_image_defaults && !minio.supplies_root_key) return {};
  used_paths.push_back(settings.certs_directory);
  used_paths.push_back(settings.keyring);
  std::erase(used_paths, "");
  const drives::MountTable mounts = drives::MountTable::load();
  std::vector<std::string> names;
  std::error_code error;
  for (std::filesystem::directory_iterator entry{directory, error}, end; !error && entry != end;
       entry.increment(error)) {
    const std::string path = entry->path();
    std::string name = entry->path().filename();
    const auto contains = [&path](const std::string& used) {
      return drives::is_beneath(drives::absolute_path(used), path);
    };
    std::error_code ignored;
    if (!is_bucket_name(name) || std::ranges::count(kNodeFileNames, std::string_view{name}) > 0 ||
        std::ranges::any_of(used_paths, contains) || is_bucket_of_minio(directory, name) ||
        !std::filesystem::is_directory(entry->symlink_status(ignored)) || !drives::is_unused(path))
      continue;
    if (mounts.mounted.contains(path) || mounts.expected.contains(path)) {
      if (is_quiet) continue;
      telemetry::log_warn(
          "created no bucket for a mount point, because objects would not be stored there. Mount "
          "the volume at the parent directory",
          {{"directory", path}});
      continue;
    }
    names.push_back(std::move(name));
  }
  std::ranges::sort(names);
  return names;
}

}  // namespace

std::vector<std::string> find_bucket_directories(const ServerSettings& settings,
                                                 const std::string& directory) {
  return list_bucket_directories(settings, directory, {}, false);
}

void declare_bucket_directories(const ServerSettings& settings, node::Config& config) {
  node::MinioStartup& minio = config.startup.minio;
  if (!minio.has_image_defaults && !minio.supplies_root_key) return;
  std::filesystem::path home = std::filesystem::path{config.path}.parent_path();
  const auto is_parent = std::bind_front(drives::is_same_place, home.parent_path().string());
  if (std::ranges::any_of(settings.directories, is_parent)) home = home.parent_path();  // converted
  std::vector<std::string> used{config.data_dir, config.keyring_file};
  for (const node::DriveEntry& drive : node::drives_of(config)) used.push_back(drive.directory);
  // The subdirectories of a drive are the node's own.
  const auto is_home = [&home](const std::string& path) {
    return !path.empty() && drives::absolute_path(path) == home;
  };
  if (drives::is_saved_config(config.path) || std::ranges::any_of(used, is_home)) return;
  if (minio.directory_buckets.empty())  // a new node has them already
    minio.directory_buckets = list_bucket_directories(settings, home, used, false);
  minio.find_directory_buckets = [=] {
    return list_bucket_directories(settings, home, used, true);
  };
}

}  // namespace predastore::cli
