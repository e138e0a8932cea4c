#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "cluster/members/node_entry.h"
#include "kv/kv.h"

namespace predastore::cluster {

using OpenKv = std::function<Result<std::unique_ptr<kv::KeyValueStore>>(kv::RocksOptions)>;

// The part of a node's configuration that identifies it in its cluster.
struct LocalNode {
  ClusterId cluster_id;
  NodeId node_id;
  std::string node_name;
  std::string data_dir;
  std::vector<NodeEntry> nodes;  // including this one
};

}  // namespace predastore::cluster
