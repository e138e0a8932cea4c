#pragma once

#include <optional>
#include <string>
#include <vector>

#include "config/config.h"
#include "model/layout.h"
#include "procedures/node_files.h"
#include "procedures/pool_options.h"
#include "procedures/start/new_cluster.h"

namespace predastore::procedures {

// The node with which a cluster begins.
struct FirstNode {
  std::string directory;  // gets all files
  std::string data_dir = "data";
  std::string name = "n1";
  PoolOptions pools;  // with all drives beside the one in the data directory
  NodeAddress address;
  std::optional<RsConfig> rs;  // none: nobody chose it, and it follows the cluster
  std::string region = "us-east-1";
  bool generates_key = true;  // false: the root key comes from the environment
  // Set for a node that was started with a peer list.
  std::optional<KnownCluster> cluster;
  std::optional<NodeId> id;
  std::vector<std::string> expected_entries;  // names that `directory` may already contain
  std::optional<std::string> bulk_transport{};
  std::optional<RsConfig> source_rs{};  // of the data that the node converts
};

// Creates the certificates, keys and configuration of the first node, including the CA key and an
// operator certificate. AlreadyExists: the directory has other files.
//
// Order of writes: a mark, the keys, the configuration. While the mark exists, the call can be
// repeated: it replaces keys without a configuration, and keeps a node with the same settings.
Result<void> make_first_node(ConfigFiles& disk, const FirstNode& wanted);
// Removes the mark, after the node has been reported to the operator.
Result<void> finish_first_node(ConfigFiles& disk, const std::string& directory);
bool is_unfinished_first_node(ConfigFiles& disk, const std::string& directory);
// Whether the directory has only a mark, the keys of an interrupted call, and `expected`.
bool is_incomplete_node(ConfigFiles& disk, const std::string& directory,
                        std::vector<std::string> expected);

}  // namespace predastore::procedures
