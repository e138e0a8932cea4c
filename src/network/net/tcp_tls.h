#pragma once

#include <openssl/types.h>

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/result.h"
#include "crypto/certificates.h"
#include "crypto/holder.h"

namespace predastore::net {

using SslContext = std::shared_ptr<SSL_CTX>;
using SslSession = std::unique_ptr<SSL, void (*)(SSL*)>;

enum class TcpSide : std::uint8_t { client, server };

// Each has an ALPN name, so the handshake authenticates the choice.
enum class TcpProtocol : std::uint8_t {
  bulk,         // any request, over TLS
  shard,        // Lane::shard over TLS
  unencrypted,  // Lane::shard without TLS after the handshake
};

struct TcpPeer {
  crypto::Holder holder{};
  TcpProtocol protocol = TcpProtocol::bulk;
  std::vector<unsigned char> certificate{};                    // DER
  mutable std::shared_ptr<const std::string> verified_with{};  // caches TcpLane::trusts()
};

// TLS 1.3 for both sides of the TCP lane: mutual authentication, AES-128-GCM, no resumption.
// InvalidArgument: a certificate or the key is unusable. An empty `own` is rejected by every peer.
Result<SslContext> make_lane_context(const std::string& ca_pem, const crypto::CertificatePair& own);

// A client offers only `protocol`. A server accepts `protocol` and all encrypted protocols.
SslSession make_lane_session(SSL_CTX* context, TcpSide side, TcpProtocol protocol);

// After the handshake. Unauthorized: the peer is not a node, or speaks another protocol.
Result<TcpPeer> authenticated_node(const SSL* ssl);

// Describes the last OpenSSL failure of this thread, and clears the error queue.
std::string take_tls_error();

}  // namespace predastore::net
