#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "procedures/start/drive_survey.h"

// Finds the drives of a node, and fits a configuration to their paths. Writes nothing.
namespace predastore::procedures {

struct FoundNode {
  ClusterId cluster;
  NodeId node;
  std::vector<std::string> named;             // the searched directories
  std::vector<std::string> drives;            // those with a drive.id
  std::string data_dir;                       // empty: not found
  std::string home;                           // a directory with a predastore.toml, or empty
  std::optional<drives::StartupFiles> saved;  // the newest copy on a drive
  std::string saved_directory;
};

// Each directory is a drive, a data directory, or the first directory of `server DIR`. Also
// searches the previous paths of the node's other drives. Conflict: drives of different nodes.
Result<FoundNode> find_node(DriveSurvey& survey, const std::vector<std::string>& directories);

// `text` as the file `path`, with the data directory and the drives where they are now. `before`
// is its meaning at its previous path.
Result<std::string> with_found_drives(DriveSurvey& survey, const FoundNode& found, std::string text,
                                      const node::Config& before, const std::string& path);

// The pools that have chunks, by the metadata on the drives of a stopped node without peers. Fails
// if the node could not start from that metadata. Changes nothing.
Result<std::set<Pool>> find_used_pools(const node::Config& config);

// AlreadyExists if a new node in `directory` would find the drive of a previous node.
Result<void> check_no_orphaned_drive(const std::string& directory);

}  // namespace predastore::procedures
