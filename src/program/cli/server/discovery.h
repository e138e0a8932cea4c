#pragma once

#include <optional>
#include <vector>

#include "cli/server/server_settings.h"
#include "crypto/certificates.h"

namespace predastore::cli {

struct DiscoveredRole {
  node::NodeEntry self{};
  std::vector<node::NodeEntry> members{};  // the other nodes; empty: this node founds the cluster
  std::optional<ClusterId> cluster{};      // none: it is derived from the secret
};

// Determines the role of a peer whose directory is empty (docs/internals/bootstrap.md): it resumes
// the identity that is registered for its host, registers as `candidate`, or founds the cluster.
// Blocks until one of these is safe, and answers liveness probes meanwhile. Writes no files.
Result<DiscoveredRole> discover_role(const ServerSettings& settings,
                                     const crypto::CertificateAuthority& authority,
                                     const node::NodeEntry& candidate);

}  // namespace predastore::cli
