#pragma once

#include <string>
#include <vector>

#include "journal/restore/drive_scan.h"
#include "model/layout.h"

namespace predastore::journal {

// Updates the node records of a checkpoint with the joins, moves and removals of a log entry.
// Only a replay shows whether a removal was rejected, so every removal counts.
void follow_members(const std::string& entry_bytes, std::vector<NodeRecord>& nodes);

// Unavailable if a member was neither searched nor named in `lost_nodes`.
// InvalidArgument if `lost_nodes` has an unknown name.
Result<void> check_members_searched(const std::vector<NodeRecord>& nodes, const ScanOptions& scan,
                                    const std::vector<std::string>& lost_nodes);

}  // namespace predastore::journal
