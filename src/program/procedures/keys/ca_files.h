#pragma once

#include <string>

#include "config/config.h"
#include "crypto/certificates.h"
#include "env/config_files.h"

// Writes certificates and their keys. Each call can be repeated after a crash. The node may be
// running, and replaced files keep their owner, mode and encryption.
namespace predastore::procedures {

std::string beside_ca(const node::Config& config, const char* name);
// With a new key, for the host that the node advertises.
Result<crypto::CertificatePair> issue_for_node(const node::Config& config,
                                               const crypto::CertificateAuthority& authority);
Result<void> install_node_pair(ConfigFiles& disk, const node::Config& config,
                               const crypto::CertificatePair& pair);
// Replaces ca.key and the operator's certificate, if the node has them.
Result<void> install_authority(ConfigFiles& disk, const node::Config& config,
                               const crypto::CertificateAuthority& authority);
// Does nothing if the node has its certificate and key, or lacks ca.key.
Result<void> reissue_lost_certificate(ConfigFiles& disk, const node::Config& config);

// STEM.pem and STEM.key. AlreadyExists if either exists.
Result<void> create_pair_files(ConfigFiles& disk, const std::string& stem,
                               const crypto::CertificatePair& pair);
// The same for ca.pem, ca.key and the pair of a first operator.
Result<void> create_authority_files(ConfigFiles& disk, const std::string& directory,
                                    const crypto::CertificateAuthority& authority,
                                    const std::string& operator_name = "first");

}  // namespace predastore::procedures
