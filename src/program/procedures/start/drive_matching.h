#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "model/ids.h"

namespace predastore::procedures {

// A directory of the node as it was last configured.
struct ExpectedDirectory {
  std::string path;
  DriveId id{};  // zero if unknown
  bool is_home = false;
};

// A directory on the command line or in the configuration.
struct FoundDirectory {
  std::string path;
  DriveId id{};  // zero if it is not a drive of this node
  bool is_home = false;
  bool is_named = false;  // on the command line
  bool exists = false;
};

struct DirectoryMatch {
  std::vector<std::string> paths;  // for each expected directory, where it is now
  std::vector<std::string> added;  // named directories that are left over
};

// Finds each expected directory by its id. One that is missing gets a replacement from the command
// line, or keeps its path. `found` includes every expected path, and lists named directories first.
// Conflict if a directory looks mistyped.
Result<DirectoryMatch> match_directories(const std::vector<ExpectedDirectory>& expected,
                                         std::vector<FoundDirectory> found);

}  // namespace predastore::procedures
