#pragma once

#include <openssl/types.h>

#include <memory>
#include <string>

#include "base/result.h"
#include "crypto/certificates.h"
#include "crypto/holder.h"

namespace predastore::net {

using SslContext = std::shared_ptr<SSL_CTX>;

// TLS 1.3 for both sides of the TCP lane: mutual authentication, AES-128-GCM, no resumption.
// InvalidArgument: a certificate or the key is unusable. An empty `own` is rejected by every peer.
Result<SslContext> make_lane_context(const std::string& ca_pem, const crypto::CertificatePair& own);

// After the handshake. Unauthorized: the peer is not a node, or speaks another protocol.
Result<crypto::Holder> authenticated_node(const SSL* ssl);

// Describes the last OpenSSL failure of this thread, and clears the error queue.
std::string take_tls_error();

}  // namespace predastore::net
