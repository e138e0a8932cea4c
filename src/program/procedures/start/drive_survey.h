#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/result.h"
#include "config/config.h"
#include "drives/mount_points.h"
#include "drives/saved_files.h"
#include "shard/drives/drive_identity.h"

namespace predastore::procedures {

struct DirectoryContents {
  std::string path;     // with links resolved
  std::string problem;  // why the directory cannot be read
  bool exists = false;
  bool is_read_only = false;  // a drive or data directory on a read-only file system
  std::set<std::string> names;
  std::optional<shard::DriveIdentity> identity;
  std::optional<shard::DriveMap> map;
  std::optional<drives::StartupFiles> home_files;
  std::optional<drives::StartupFiles> saved_files;
};

// A read-only view of a node's directories before it starts. Each directory is read once, with a
// timeout, so a drive that hangs counts as unreadable.
class DriveSurvey {
 public:
  DriveSurvey() = default;
  explicit DriveSurvey(drives::MountTable mounts);  // instead of the table of this machine

  const DirectoryContents& at(const std::string& directory);
  void read_all(const node::Config& config);  // the drives and the data directory
  drives::MountTable mounts() const;

  // Among the directories that were read so far; null if there is none.
  const shard::DriveMap* newest_map(NodeId node) const;
  const DirectoryContents* newest_saved_files(NodeId node) const;

  // From its label, or else from the drive map or the configuration.
  Pool pool_of(const node::DriveEntry& drive, NodeId node);

  // The mount points of the node's directories that /etc/fstab or the drive map expects, and where
  // nothing is mounted.
  std::vector<std::string> absent_mounts(const node::Config& config);

  // Rejects a start with a foreign or duplicate drive, with disks whose roles were exchanged, or
  // without any usable disk.
  Result<void> check(const node::Config& config);

 private:
  Result<void> check_roles(const node::Config& config);

  std::optional<drives::MountTable> mounts_;
  std::map<std::string, DirectoryContents> directories_;
};

// The node that a set of files configures, as if they were in their home directory.
Result<node::Config> parse_startup_files(const drives::StartupFiles& files);

}  // namespace predastore::procedures
