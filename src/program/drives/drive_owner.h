#pragma once

#include <string>

#include "base/result.h"
#include "config/config.h"

// Errors about a disk of another node. They name nodes as the members files do, or else by id.
// File access is blocking.
namespace predastore::drives {

// A drive, a data directory or a home directory.
struct OwnedDirectory {
  std::string path;
  NodeId owner;
};

// Conflict: `found` is on a disk of another node of the cluster of `config`.
Error foreign_disk_error(const node::Config& config, const OwnedDirectory& found);
// Conflict: the two directories were specified for one node.
Error different_nodes_error(const OwnedDirectory& first, const OwnedDirectory& second);

}  // namespace predastore::drives
