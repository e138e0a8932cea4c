#pragma once

#include <optional>
#include <string>
#include <vector>

#include "config/config.h"
#include "crypto/certificates.h"
#include "env/config_files.h"
#include "model/layout.h"

namespace predastore::procedures {

// What is in the directory of a node that is added to a cluster.
struct NodeFiles {
  ClusterId cluster;
  node::NodeEntry node;
  std::vector<node::NodeEntry> others;  // may include this node, to fix its position in the list
  RsConfig rs;
  bool is_rs_automatic = false;  // then the configuration does not name it
  std::string region;
  std::string initial_bulk_transport{};
  std::string data_dir = "data";  // relative to the directory
  std::uint64_t drive_capacity_bytes = 0;
  std::string storage_settings;          // more lines of [storage]
  std::string settings;                  // more sections
  std::vector<node::DriveEntry> drives;  // none: one in the data directory
  std::uint32_t metadata_copies = 1;
  crypto::CertificatePair certificate;
  // Without these two the node uses those in the directory above, as in a local cluster.
  std::optional<std::string> ca_pem;
  std::optional<std::string> root_key;  // the text of the file
  bool needs_root_key = true;           // false: the cluster has its access keys
  std::optional<crypto::CertificatePair> s3_certificate;
  std::string config_name = "predastore.toml";
};

NodeId random_node_id();
// The usual ports on this host, unless they are named.
struct NodeAddress {
  std::string host;
  std::uint16_t s3_port = 9000;
  std::uint16_t cluster_port = 7700;
  std::uint16_t admin_port = 7800;
};
node::NodeEntry entry_at(const NodeAddress& address, const std::string& name);
// The nodes to list in the configuration of `own`. A replacement machine can reuse the address of a
// node that is still registered, and a configuration must not list an address twice.
std::vector<node::NodeEntry> peers_of(const node::NodeEntry& own,
                                      std::vector<node::NodeEntry> nodes);

// The first entry of `directory` that is neither expected nor ignored. Empty if there is none.
Result<std::string> find_unexpected_entry(ConfigFiles& disk, const std::string& directory,
                                          const std::vector<std::string>& expected = {});

std::string root_key_text(const node::RootKey& key);
std::string config_text(const NodeFiles& files);
// Writes all of them into a directory that is there and has none of them; the configuration comes
// last, and is checked. Keys are for their owner alone.
Result<void> write_node_files(ConfigFiles& disk, const std::string& directory,
                              const NodeFiles& files);
// The same into a directory that is not there: whole or not at all. AlreadyExists.
Result<void> make_node_directory(const std::string& directory, const NodeFiles& files);

}  // namespace predastore::procedures
