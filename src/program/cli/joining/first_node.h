#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cli/commands.h"
#include "cli/drives/pool_options.h"
#include "cli/joining/new_cluster.h"
#include "cli/joining/node_files.h"
#include "config/config.h"
#include "model/layout.h"

namespace predastore::cli {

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
};

// Makes certificates, keys and the configuration of the first node, into a directory that is not
// there or empty. Answers with the first access key.
//
// The authority's key and an operator's certificate are among them, for the nodes that are to join.
// Order of writes: a mark, the files, the configuration, the mark goes. Files beside a mark and
// without a configuration are what a crash has left, and are made anew. AlreadyExists: the
// directory holds something else.
Result<node::RootKey> make_first_node(const FirstNode& wanted);
// Whether make_first_node() was interrupted in this directory.
bool is_incomplete_node(const std::string& directory);

// Options of `cluster init` that other commands share.
void add_address_options(Command& command, NodeAddress& address);
void add_start_option(Command& command, bool& is_started);
void add_bulk_transport_option(Command& command, std::optional<std::string>& transport);

// What S3 clients take from their environment, as a command of the shell.
std::string client_environment(const node::Config& config, const node::RootKey& key);

}  // namespace predastore::cli
