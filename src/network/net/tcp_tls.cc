#include "net/tcp_tls.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>

#include <algorithm>
#include <array>
#include <optional>
#include <string_view>
#include <vector>

#include "crypto/self_renewal.h"

namespace predastore::net {
namespace {

// Indexed by TcpProtocol.
constexpr std::array<std::string_view, 3> kProtocolNames{"predastore/1-bulk", "predastore/1-shard",
                                                         "predastore/1-shard-unencrypted"};

// The session's application data points to the name that it was created with.
std::optional<TcpProtocol> allowed_protocol(const SSL* ssl, const unsigned char* name,
                                            std::size_t size_bytes) {
  const auto* const found =
      std::ranges::find(kProtocolNames, as_text(std::as_bytes(std::span{name, size_bytes})));
  if (found == kProtocolNames.end()) return std::nullopt;
  const auto protocol = static_cast<TcpProtocol>(found - kProtocolNames.begin());
  if (found == SSL_get_ex_data(ssl, 0)) return protocol;
  if (SSL_is_server(ssl) == 1 && protocol != TcpProtocol::unencrypted) return protocol;
  return std::nullopt;
}

// Each offered name follows its length. OpenSSL has validated the list.
int select_lane_protocol(SSL* ssl, const unsigned char** selected, unsigned char* selected_size,
                         const unsigned char* offered, unsigned offered_size, void* /*argument*/) {
  for (unsigned at = 0; at < offered_size; at += 1U + offered[at]) {
    if (!allowed_protocol(ssl, offered + at + 1, offered[at])) continue;
    *selected = offered + at + 1;
    *selected_size = offered[at];
    return SSL_TLSEXT_ERR_OK;
  }
  return SSL_TLSEXT_ERR_ALERT_FATAL;
}

std::unique_ptr<BIO, decltype(&BIO_free)> open_pem(const std::string& pem) {
  return {BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())), BIO_free};
}

std::unique_ptr<X509, decltype(&X509_free)> next_certificate(BIO* pem) {
  return {PEM_read_bio_X509(pem, nullptr, nullptr, nullptr), X509_free};
}

bool load_trusted(SSL_CTX* context, const std::string& ca_pem) {
  const auto pem = open_pem(ca_pem);
  bool has_any = false;
  while (const auto certificate = next_certificate(pem.get())) {
    if (X509_STORE_add_cert(SSL_CTX_get_cert_store(context), certificate.get()) != 1) return false;
    has_any = true;
  }
  if (has_any) ERR_clear_error();  // the end of the text counts as an error
  return has_any;
}

bool load_identity(SSL_CTX* context, const crypto::CertificatePair& own) {
  const auto certificate = next_certificate(open_pem(own.cert_pem).get());
  pem_password_cb* const no_password = [](char*, int, int, void*) { return -1; };
  const std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)> key{
      PEM_read_bio_PrivateKey(open_pem(own.key_pem).get(), nullptr, no_password, nullptr),
      EVP_PKEY_free};
  return certificate && key &&
         SSL_CTX_use_cert_and_key(context, certificate.get(), key.get(), nullptr, 1) == 1;
}

Error setup_error(const std::string& what) {
  return make_error(ErrorCode::InvalidArgument, what + ": " + take_tls_error());
}

}  // namespace

Result<SslContext> make_lane_context(const std::string& ca_pem,
                                     const crypto::CertificatePair& own) {
  SslContext context{SSL_CTX_new(TLS_method()), SSL_CTX_free};
  SSL_CTX* const raw = context.get();
  if (raw == nullptr || SSL_CTX_set_min_proto_version(raw, TLS1_3_VERSION) != 1 ||
      SSL_CTX_set_ciphersuites(raw, "TLS_AES_128_GCM_SHA256") != 1 ||
      SSL_CTX_set1_groups_list(raw, "X25519:P-256") != 1 || SSL_CTX_set_num_tickets(raw, 0) != 1)
    return setup_error("failed to configure TLS");
  SSL_CTX_set_alpn_select_cb(raw, select_lane_protocol, nullptr);
  SSL_CTX_set_session_cache_mode(raw, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_mode(raw, SSL_MODE_NO_AUTO_CHAIN);
  SSL_CTX_set_verify(raw, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nullptr);
  crypto::accept_self_renewed(raw);
  if (!load_trusted(raw, ca_pem)) return setup_error("failed to load the cluster CA certificate");
  if (!own.cert_pem.empty() && !load_identity(raw, own))
    return setup_error("failed to load the node certificate and key");
  return context;
}

SslSession make_lane_session(SSL_CTX* context, TcpSide side, TcpProtocol protocol) {
  SslSession session{SSL_new(context), SSL_free};
  PREDA_ASSERT(session != nullptr);
  const std::string_view& name = kProtocolNames.at(static_cast<std::size_t>(protocol));
  SSL_set_ex_data(session.get(), 0, const_cast<std::string_view*>(&name));
  if (side == TcpSide::server) {
    SSL_set_accept_state(session.get());
    return session;
  }
  SSL_set_connect_state(session.get());
  std::string offer(1, static_cast<char>(name.size()));
  offer += name;
  const int failure =
      SSL_set_alpn_protos(session.get(), reinterpret_cast<const unsigned char*>(offer.data()),
                          static_cast<unsigned>(offer.size()));
  PREDA_ASSERT(failure == 0);
  return session;
}

Result<TcpPeer> authenticated_node(const SSL* ssl) {
  const unsigned char* name = nullptr;
  unsigned name_size = 0;
  SSL_get0_alpn_selected(ssl, &name, &name_size);
  // Older OpenSSL releases let a server select a protocol that the client has not offered.
  const std::optional<TcpProtocol> protocol = allowed_protocol(ssl, name, name_size);
  if (!protocol)
    return make_error(ErrorCode::Unauthorized, "the peer does not speak the cluster protocol");
  const X509* const certificate = SSL_get0_peer_certificate(ssl);
  const int size = certificate == nullptr ? 0 : i2d_X509(certificate, nullptr);
  if (size <= 0) return make_error(ErrorCode::Unauthorized, "the peer has no certificate");
  std::vector<unsigned char> der(static_cast<std::size_t>(size));
  unsigned char* end = der.data();
  i2d_X509(certificate, &end);
  auto holder = crypto::holder_of_der(std::as_bytes(std::span{der}));
  if (!holder || holder->role != crypto::Role::node)
    return make_error(ErrorCode::Unauthorized, "the peer's certificate is not a node certificate");
  return TcpPeer{*std::move(holder), *protocol, std::move(der)};
}

std::string take_tls_error() {
  const char* const reason = ERR_reason_error_string(ERR_peek_last_error());
  ERR_clear_error();
  return reason == nullptr ? "the peer closed the TLS session" : reason;
}

}  // namespace predastore::net
