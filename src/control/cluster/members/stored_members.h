#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "cluster/members/node_entry.h"

namespace predastore::cluster {

// The members according to the replica of a stopped node. Blocks, and changes no file.
Result<std::vector<NodeEntry>> load_stored_members(const std::string& data_dir);

}  // namespace predastore::cluster
