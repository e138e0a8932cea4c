#pragma once

#include <string>
#include <vector>

#include "admin/api/topology.h"
#include "cli/cluster/admin_call.h"
#include "crypto/certificates.h"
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

// The CA for the certificate of a new node. Without ca.key, the error says how to restore it.
Result<crypto::CertificateAuthority> load_issuing_authority(const std::string& directory);

// The names of the ring's nodes that are down, except for planned maintenance.
std::vector<std::string> down_ring_nodes(const api::NodeList& answer);
// The commands that give the place of one of these nodes to the new node. Empty without any.
std::string replacement_advice(const std::vector<std::string>& down, const std::string& new_node);

}  // namespace predastore::cli
