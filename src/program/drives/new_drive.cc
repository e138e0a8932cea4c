#include "drives/new_drive.h"

#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <filesystem>

#include "base/text.h"
#include "drives/drive_owner.h"
#include "drives/mount_points.h"
#include "drives/saved_files.h"
#include "env/config_files.h"
#include "model/limits.h"
#include "shard/drives/drive_identity.h"
#include "shard/store/shard_store.h"

namespace predastore::drives {
namespace {

namespace fs = std::filesystem;

bool is_within(const fs::path& path, const fs::path& directory) {
  const fs::path relative = path.lexically_relative(directory);
  return !relative.empty() && *relative.begin() != "..";
}

Result<void> check_identity(const node::Config& config, const std::string& path) {
  PREDA_TRY(const std::string text, load_text(path + "/drive.id"));
  const auto identity = shard::decode_drive_identity(text);
  if (!identity)
    return make_error(ErrorCode::Conflict,
                      fmt::format("{}/drive.id: {}", path, identity.error().detail));
  if (identity->cluster == config.cluster_id && identity->node == config.node_id) return {};
  if (identity->cluster != config.cluster_id)
    return make_error(
        ErrorCode::Conflict,
        fmt::format("{} is a drive of another cluster, {}. Move the disk back to that "
                    "cluster, or add another disk",
                    path, to_hex(identity->cluster.span())));
  return foreign_disk_error(config, {path, identity->node});
}

// The service does not run as root, who adds drives.
Result<void> give_to_node(const node::Config& config, const std::string& path) {
  struct stat owner{};
  struct stat now{};
  if (::geteuid() != 0 || ::stat(config.data_dir.c_str(), &owner) != 0) return {};
  if (::stat(path.c_str(), &now) == 0 && now.st_uid == owner.st_uid) return {};
  if (::chown(path.c_str(), owner.st_uid, owner.st_gid) == 0) return {};
  return make_error(ErrorCode::Io, fmt::format("failed to change the owner of {} to that of {}: {}",
                                               path, config.data_dir, std::strerror(errno)));
}

// Empty if the directory has only ignored entries.
std::string find_other_file(const std::string& directory, const std::vector<std::string>& expected,
                            std::error_code& error) {
  for (fs::directory_iterator entry{directory, error}, end; !error && entry != end;
       entry.increment(error)) {
    std::string name = entry->path().filename().string();
    if (!is_ignored_entry(name) && std::ranges::count(expected, name) == 0) return name;
  }
  return {};
}

}  // namespace

bool is_ignored_entry(std::string_view name) {
  constexpr auto kIgnored = std::to_array<std::string_view>(
      {"lost+found", ".gitkeep", ".keep", "@eaDir", "#recycle", "#snapshot", "@Recycle",
       "@Recently-Snapshot", ".snapshot", ".snapshots", ".zfs", ".DS_Store"});
  return std::ranges::count(kIgnored, name) > 0 || name.ends_with(kTemporarySuffix);
}

bool is_unused(const std::string& directory, const std::vector<std::string>& expected) {
  std::error_code error;
  if (!fs::exists(directory, error)) return !error;
  return find_other_file(directory, expected, error).empty() && !error;
}

std::string example_of_other_files(const std::string& directory,
                                   const std::vector<std::string>& expected) {
  std::error_code error;
  const std::string name = find_other_file(directory, expected, error);
  return name.empty() ? name : fmt::format(", such as \"{}\"", name);
}

bool is_same_place(const std::string& left, const std::string& right) {
  return resolved_path(left) == resolved_path(right);
}

Result<void> check_drive_capacity(std::uint64_t capacity_bytes) {
  if (capacity_bytes == 0 || capacity_bytes > shard::kDriveReserveBytes) return {};
  return make_error(ErrorCode::InvalidArgument,
                    fmt::format("a capacity of {} bytes is too small, because a drive keeps {} MiB "
                                "free. Specify a larger capacity",
                                capacity_bytes, shard::kDriveReserveBytes >> 20));
}

Result<void> check_fstab(const std::string& path) {
  if (const auto point = MountTable::load().unmounted_point(path))
    return make_error(ErrorCode::Conflict,
                      fmt::format("{} is a mount point in /etc/fstab, but nothing is mounted "
                                  "there. Mount it before using {}",
                                  *point, path));
  return {};
}

Result<void> check_new_drive(const node::Config& config, const std::string& path) {
  const fs::path place = resolved_path(path);
  PREDA_CHECK(check_fstab(place.string()));
  for (const node::DriveEntry& drive : node::drives_of(config)) {
    const fs::path other = resolved_path(drive.directory);
    if (place != other && is_within(place, other))
      return make_error(ErrorCode::Conflict,
                        fmt::format("{} is inside the drive {}", path, drive.directory));
  }
  std::error_code error;
  if (fs::exists(place / "drive.id", error)) return check_identity(config, place.string());
  if (fs::exists(place, error) && !fs::is_directory(place, error))
    return make_error(ErrorCode::Conflict, path + " is not a directory");
  for (const fs::path& inner : {place / "drives/0", place / "data/drives/0"}) {
    if (fs::exists(inner / "drive.id", error))
      return make_error(ErrorCode::Conflict,
                        fmt::format("{} has other files, including the drive {}. Specify that "
                                    "drive, or an empty directory",
                                    path, inner.string()));
  }
  if (!is_unused(place.string()))
    return make_error(ErrorCode::Conflict,
                      fmt::format("{} has other files{}. Use an empty directory", path,
                                  example_of_other_files(place.string())));
  return {};
}

Result<void> prepare_drive(const node::Config& config, const std::string& path) {
  PREDA_CHECK(check_new_drive(config, path));
  const fs::path place = resolved_path(path);
  std::error_code error;
  if (fs::exists(place / "drive.id", error)) return {};
  PREDA_CHECK(host_files().create_directories(place, 0777));
  return give_to_node(config, place.string());
}

std::string created_drive_warning(const std::string& path) {
  const std::string directory = resolved_path(path);
  return fmt::format(
      "warning: {0} did not exist and was created on the file system mounted at {1}. If that is "
      "not the intended disk, add the right one to the running node, and run `predastore drive rm "
      "{0}`",
      directory, MountTable::load().mount_point_of(directory).value_or("/"));
}

}  // namespace predastore::drives
