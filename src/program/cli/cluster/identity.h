#pragma once

#include "config/config.h"
#include "crypto/certificates.h"

namespace predastore::cli {

// Who the commands are to the cluster of `config`. The first of these that there is:
// the operator that PREDASTORE_OPERATOR names (the path of NAME.pem, with NAME.key beside it);
// operator.pem and operator.key beside the certificate of the cluster's authority, if this user can
// read them; the node of the configuration. Errors: a file that was named, or the node's, cannot be
// read.
Result<crypto::CertificatePair> own_identity(const node::Config& config);

}  // namespace predastore::cli
