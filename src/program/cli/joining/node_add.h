#pragma once

#include <string>

#include "admin/api/topology.h"
#include "cli/cluster/admin_call.h"
#include "procedures/node_files.h"

namespace predastore::cli {

// A further node of a local cluster: made, registered, started, and put into the ring, unless it is
// a spare one.
int demo_add(const std::string& directory, bool is_spare);

// The nodes that the metadata name now (the answer to GET /v1/nodes), as a configuration lists
// them.
Result<std::vector<node::NodeEntry>> current_nodes(const api::NodeList& answer);
// `body` may have more to say of it. The exit code.
int register_node(const ClusterChoice& cluster, const node::NodeEntry& entry, api::PutNode body);
}  // namespace predastore::cli
