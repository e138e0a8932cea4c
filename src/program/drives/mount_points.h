#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>

namespace predastore::drives {

// Paths are absolute and normal.
struct MountTable {
  static MountTable parse(std::string_view fstab, std::string_view mounts);
  static MountTable load();  // of this machine

  // The innermost mount point that contains `path`; none for the root file system.
  std::optional<std::string> mount_point_of(std::string_view path) const;
  // The mount point of /etc/fstab in which `path` lies, when nothing is mounted there: what is
  // written would go beneath it, and vanish when it is.
  std::optional<std::string> unmounted_point(std::string_view path) const;

  std::set<std::string> expected;  // by /etc/fstab, without the root
  std::set<std::string> mounted;   // empty if /proc is not available
};

// Like MountTable::mount_point_of(), but ignores a directory that is bound onto itself. systemd's
// sandbox does that to the state directory, which is no mount point for any other process.
// `mountinfo` has the format of proc_pid_mountinfo(5).
std::optional<std::string> find_disk_mount_point(std::string_view path, std::string_view mountinfo);
std::optional<std::string> load_disk_mount_point(std::string_view path);  // of this machine

// Whether `path` is `directory` or is located beneath it. Compares the text only.
bool is_beneath(std::string_view path, std::string_view directory);

}  // namespace predastore::drives
