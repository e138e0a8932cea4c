#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "config/config.h"

// The --pool option of `server`, `cluster init` and `node join`.
namespace predastore::procedures {

struct PoolOptions {
  // Each item is NAME=DIR, which may have ranges, or NAME. InvalidArgument.
  static Result<PoolOptions> parse(const std::vector<std::string>& items);

  std::optional<Pool> pool_of(const std::string& directory) const;
  // The [[drive]] sections of a new node. None if it needs none.
  std::vector<node::DriveEntry> sections(const std::string& data_dir) const;

  std::optional<Pool> of_others{};         // from NAME
  std::vector<node::DriveEntry> drives{};  // from NAME=DIR, with absolute paths
};

// The requested pool of each directory of `server`.
using DirectoryPools = std::map<std::string, std::optional<Pool>>;

// Whether this user can create or change the directory.
Result<void> check_writable(const std::string& directory);

// For a new node whose files are in `home`. The first changes nothing. The second creates the
// directories, and gives them to the owner of `home`. It returns a warning line for each new one.
Result<void> check_pool_drives(const PoolOptions& options, const std::string& home);
Result<std::string> prepare_pool_drives(const PoolOptions& options, const std::string& home);

}  // namespace predastore::procedures
