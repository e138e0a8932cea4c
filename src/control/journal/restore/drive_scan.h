#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "journal/storage/fragment_client.h"

namespace predastore::journal {

struct ScanOptions {
  std::map<NodeId, std::string> nodes{};      // names, including this node's
  std::map<NodeId, std::string> addresses{};  // for messages
  std::set<NodeId> optional_nodes{};          // lost, or with their drives attached to this node
  bool is_dry_run = false;                    // other nodes may have metadata
};

struct DriveScan {
  Catalog catalog;
  std::map<DriveAddress, std::string> drives;  // their names
  std::vector<std::string> warnings;           // about drives that were not searched
};

// Lists the journal files on all nodes. Unavailable if a node that is not optional does not
// respond, because it may have the newest segments. Conflict if another node has metadata.
Task<Result<DriveScan>> scan_drives(Clock* clock, FragmentClient* client, ScanOptions options);

}  // namespace predastore::journal
