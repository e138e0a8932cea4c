#pragma once

#include <openssl/ssl.h>

#include <string>
#include <string_view>

#include "base/buffer.h"
#include "events/delivery/brokers/broker_sink.h"

namespace predastore::notify {

// Verifies a broker by its name, although the connection goes to one of its addresses.
class BrokerTls {
 public:
  // For the context of one connection. This object outlives it.
  Result<void> configure(SSL_CTX* context, const std::string& host, const TlsFiles& files);
  // After a failed handshake: an error if the broker's certificate was the cause.
  Result<void> check_certificate() const;

 private:
  std::string server_name_;  // empty for an IP address
  int verify_result_ = X509_V_OK;
};

// While it exists, the TLS handshakes of this thread send `host` as the server name (SNI), and fail
// if the peer is silent for kBrokerConnectTimeout. For libnats, which would wait forever, and
// exposes neither its socket nor its session.
class HandshakeGuard {
 public:
  explicit HandshakeGuard(const std::string& host);
  HandshakeGuard(const HandshakeGuard&) = delete;
  HandshakeGuard& operator=(const HandshakeGuard&) = delete;
  ~HandshakeGuard();

  bool has_started() const { return has_started_; }
  bool has_stalled() const { return has_stalled_; }

 private:
  static void on_progress(const SSL* session, int event, int result);

  std::string server_name_;  // empty for an IP address
  bool has_started_ = false;
  bool has_stalled_ = false;
};

// Whether `broker` is "[IPv6]:PORT", and the certificate names that address.
bool certifies_ipv6_broker(ByteSpan certificate_der, std::string_view broker);

}  // namespace predastore::notify
