#pragma once

#include "cluster/local_node.h"
#include "config/config.h"

namespace predastore::node {

inline cluster::LocalNode local_node(const Config& config) {
  return {config.cluster_id, config.node_id, config.node_name, config.data_dir, config.nodes};
}

}  // namespace predastore::node
