#pragma once

#include <string>

#include "config/config.h"
#include "crypto/certificates.h"

// Replaces the certificates of a node, which may be running. Each call can be repeated after a
// crash, and files keep their owner, mode and encryption.
namespace predastore::cli {

std::string beside_ca(const node::Config& config, const char* name);
// With a new key, for the host that the node advertises.
Result<crypto::CertificatePair> issue_for_node(const node::Config& config,
                                               const crypto::CertificateAuthority& authority);
Result<void> install_node_pair(const node::Config& config, const crypto::CertificatePair& pair);
// Replaces ca.key and the operator's certificate, if the node has them.
Result<void> install_authority(const node::Config& config,
                               const crypto::CertificateAuthority& authority);

}  // namespace predastore::cli
