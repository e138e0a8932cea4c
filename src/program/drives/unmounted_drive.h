#pragma once

#include <functional>
#include <memory>
#include <string>

#include "base/result.h"
#include "config/config.h"
#include "env/drive_access.h"

namespace predastore::drives {

// Io if `directory` is beneath one of Config::absent_mounts and that disk is still not mounted.
Result<void> check_mounted(const node::Config& config, const std::string& directory);

// An empty directory name stands for storage.data_dir.
using DriveFactory = std::function<std::shared_ptr<DriveAccess>(const std::string& directory)>;

// Wraps `factory` so that every file operation fails while check_mounted() rejects a drive. The
// drive then counts as failed, and nothing is written to the file system beneath its mount point.
DriveFactory guard_mounts(const node::Config& config, DriveFactory factory);

}  // namespace predastore::drives
