#pragma once

#include <optional>
#include <string>
#include <vector>

#include "procedures/node_files.h"

namespace predastore::procedures {

struct Founder {
  std::string directory{};  // must exist: the cluster's directory, or a subdirectory of it
  std::string host{};       // for the certificate
  NodeFiles files{};        // without cluster id, peers and credentials
};

// A cluster whose id and CA are derived from a shared secret.
struct KnownCluster {
  ClusterId id;
  crypto::CertificateAuthority authority;
  std::vector<node::NodeEntry> members{};  // not empty: the cluster exists, and the nodes join it
};

// Creates a cluster for `demo`, `server DIR` and `cluster init`. Writes the CA, the operator
// certificate and the first access key to `directory`, then the files of each founder, in the same
// way as for a node that joins. A single node gets the access key only if it has
// `needs_root_key`.
Result<void> write_new_cluster(ConfigFiles& disk, const std::string& directory,
                               std::vector<Founder> founders,
                               const std::optional<KnownCluster>& known = {});

}  // namespace predastore::procedures
