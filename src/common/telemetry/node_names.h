#pragma once

#include <string>

#include "model/ids.h"

namespace predastore::telemetry {

// How people call the nodes of this process's cluster, so that the log names them as `status` does.
// Any thread.
void remember_node_name(NodeId node, const std::string& name);
// Its id as `status` writes it where the name is not known; empty for no node.
std::string node_name(NodeId node);

}  // namespace predastore::telemetry
