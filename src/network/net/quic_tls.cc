#include "net/quic_tls.h"

#include <gnutls/crypto.h>
#include <ngtcp2/ngtcp2_crypto_gnutls.h>

#include <algorithm>
#include <array>
#include <string_view>

#include "crypto/certificates.h"
#include "crypto/self_renewal.h"
#include "crypto/trust.h"

namespace predastore::net {
namespace {

constexpr const char* kPriority =
    "NORMAL:-VERS-ALL:+VERS-TLS1.3:-CIPHER-ALL:+AES-128-GCM:-GROUP-ALL:+GROUP-X25519:"
    "+GROUP-SECP256R1:%DISABLE_TLS13_COMPAT_MODE";

struct AlpnProtocol {
  std::string_view name;
  Lane lane;
  bool has_large_packets;
};
// In the order of preference.
constexpr std::array<AlpnProtocol, 5> kAlpnProtocols{{
    {"predastore/1+large", Lane::data, true},
    {"predastore/1-shard+large", Lane::shard, true},
    {"predastore/1", Lane::data, false},
    {"predastore/1-shard", Lane::shard, false},
    {"predastore/1-raft", Lane::raft, false},
}};

gnutls_datum_t datum(std::string_view text) {
  return {reinterpret_cast<unsigned char*>(const_cast<char*>(text.data())),
          static_cast<unsigned>(text.size())};
}

// A server passes no lane, and accepts all.
void offer_protocols(gnutls_session_t session, std::optional<Lane> lane, bool large_packets) {
  std::array<gnutls_datum_t, kAlpnProtocols.size()> names{};
  unsigned count = 0;
  for (const AlpnProtocol& protocol : kAlpnProtocols) {
    if ((!lane || protocol.lane == *lane) && (large_packets || !protocol.has_large_packets))
      names[count++] = datum(protocol.name);
  }
  gnutls_alpn_set_protocols(session, names.data(), count, GNUTLS_ALPN_MANDATORY);
}

const AlpnProtocol* selected_protocol(gnutls_session_t session) {
  gnutls_datum_t chosen{};
  if (gnutls_alpn_get_selected_protocol(session, &chosen) != 0) return nullptr;
  const std::string_view name{reinterpret_cast<const char*>(chosen.data), chosen.size};
  const auto* found = std::ranges::find(kAlpnProtocols, name, &AlpnProtocol::name);
  return found == kAlpnProtocols.end() ? nullptr : found;
}

Error tls_error(const char* what, int code) {
  return make_error(ErrorCode::InvalidArgument, std::string{what} + ": " + gnutls_strerror(code));
}

Result<void> verify_ca_issued(gnutls_session_t session) {
  unsigned status = 0;
  if (gnutls_certificate_verify_peers2(session, &status) != 0)
    return make_error(ErrorCode::Unauthorized, "the peer has no certificate");
  // Of a certificate that is of this cluster otherwise.
  constexpr unsigned kTimes = GNUTLS_CERT_NOT_ACTIVATED | GNUTLS_CERT_EXPIRED;
  if ((status & kTimes) != 0 && (status & ~(kTimes | GNUTLS_CERT_INVALID)) == 0)
    return make_error(
        ErrorCode::Unauthorized,
        "the peer's certificate has expired or is not valid yet; check the clock of this node");
  if (status != 0)
    return make_error(ErrorCode::Unauthorized,
                      "the peer's certificate was not issued by the cluster CA");
  return {};
}

}  // namespace

void fill_secret(void* memory, std::size_t size_bytes) {
  const int failure = gnutls_rnd(GNUTLS_RND_RANDOM, memory, size_bytes);
  PREDA_ASSERT(failure == 0);
}

Result<std::shared_ptr<TlsCredentials>> TlsCredentials::load(const std::string& ca_pem,
                                                             const std::string& cert_pem,
                                                             const std::string& key_pem) {
  std::shared_ptr<TlsCredentials> result{new TlsCredentials};
  result->ca_pem_ = ca_pem;
  int code = gnutls_certificate_allocate_credentials(&result->handle_);
  if (code != 0) return tls_error("credentials", code);
  const gnutls_datum_t ca = datum(ca_pem);
  code = gnutls_certificate_set_x509_trust_mem(result->handle_, &ca, GNUTLS_X509_FMT_PEM);
  if (code < 1) return tls_error("failed to load the cluster CA certificate", code);
  if (cert_pem.empty() && key_pem.empty()) return result;
  const gnutls_datum_t cert = datum(cert_pem);
  const gnutls_datum_t key = datum(key_pem);
  code = gnutls_certificate_set_x509_key_mem(result->handle_, &cert, &key, GNUTLS_X509_FMT_PEM);
  if (code < 0) return tls_error("failed to load the node certificate and key", code);
  return result;
}

Result<void> check_own_certificate(const std::string& cert_pem, NodeId self) {
  PREDA_TRY(const NodeId named, crypto::node_of_certificate(cert_pem));
  if (named != self)
    return make_error(ErrorCode::InvalidArgument, "the certificate belongs to another node");
  return {};
}

TlsCredentials::~TlsCredentials() {
  if (handle_ != nullptr) gnutls_certificate_free_credentials(handle_);
}

Result<std::unique_ptr<TlsSession>> TlsSession::make(std::shared_ptr<TlsCredentials> credentials,
                                                     Admits admits, unsigned flags) {
  std::unique_ptr<TlsSession> result{new TlsSession};
  result->credentials_ = std::move(credentials);
  result->admits_ = std::move(admits);
  int code = gnutls_init(&result->handle_, flags | GNUTLS_NO_END_OF_EARLY_DATA | GNUTLS_NO_TICKETS |
                                               GNUTLS_NO_AUTO_SEND_TICKET);
  if (code != 0) {
    result->handle_ = nullptr;
    return tls_error("failed to create a TLS session", code);
  }
  code = gnutls_priority_set_direct(result->handle_, kPriority, nullptr);
  if (code != 0) return tls_error("failed to set TLS priorities", code);
  code =
      gnutls_credentials_set(result->handle_, GNUTLS_CRD_CERTIFICATE, result->credentials_->get());
  if (code != 0) return tls_error("failed to set TLS credentials", code);
  result->reference_.get_conn = [](ngtcp2_crypto_conn_ref* reference) {
    return static_cast<TlsSession*>(reference->user_data)->connection_;
  };
  result->reference_.user_data = result.get();
  gnutls_session_set_ptr(result->handle_, &result->reference_);
  gnutls_session_set_verify_function(result->handle_, verify_peer);
  return result;
}

Result<std::unique_ptr<TlsSession>> TlsSession::server(std::shared_ptr<TlsCredentials> credentials,
                                                       bool large_packets, Admits admits) {
  PREDA_TRY(auto session, make(std::move(credentials), std::move(admits), GNUTLS_SERVER));
  if (ngtcp2_crypto_gnutls_configure_server_session(session->handle_) != 0)
    return make_error(ErrorCode::Internal, "failed to configure a TLS session");
  gnutls_certificate_server_set_request(session->handle_, GNUTLS_CERT_REQUIRE);
  offer_protocols(session->handle_, std::nullopt, large_packets);
  return session;
}

Result<std::unique_ptr<TlsSession>> TlsSession::client(std::shared_ptr<TlsCredentials> credentials,
                                                       Lane lane, bool large_packets,
                                                       Admits admits) {
  // GnuTLS would withhold a self-renewed certificate, because its issuer is not the CA.
  PREDA_TRY(auto session, make(std::move(credentials), std::move(admits),
                               GNUTLS_CLIENT | GNUTLS_FORCE_CLIENT_CERT));
  if (ngtcp2_crypto_gnutls_configure_client_session(session->handle_) != 0)
    return make_error(ErrorCode::Internal, "failed to configure a TLS session");
  offer_protocols(session->handle_, lane, large_packets);
  return session;
}

TlsSession::~TlsSession() {
  if (handle_ != nullptr) gnutls_deinit(handle_);
}

void TlsSession::attach(ngtcp2_conn* connection) {
  connection_ = connection;
  ngtcp2_conn_set_tls_native_handle(connection, handle_);
}

std::optional<Lane> TlsSession::lane() const {
  const AlpnProtocol* protocol = selected_protocol(handle_);
  return protocol == nullptr ? std::nullopt : std::optional{protocol->lane};
}

bool TlsSession::has_large_packets() const {
  const AlpnProtocol* protocol = selected_protocol(handle_);
  return protocol != nullptr && protocol->has_large_packets;
}

bool TlsSession::is_trusted_by(const std::string& ca_pem) const {
  if (credentials_->ca_pem() == ca_pem) return true;
  unsigned count = 0;
  const gnutls_datum_t* chain = gnutls_certificate_get_peers(handle_, &count);
  if (!peer_ || chain == nullptr || count == 0) return false;
  return crypto::is_still_trusted(std::as_bytes(std::span{chain[0].data, chain[0].size}), ca_pem);
}

int TlsSession::refuse(std::string why) {
  refusal_ = std::move(why);
  return GNUTLS_E_CERTIFICATE_ERROR;
}

int TlsSession::verify_peer(gnutls_session_t session) {
  auto* reference = static_cast<ngtcp2_crypto_conn_ref*>(gnutls_session_get_ptr(session));
  auto* self = static_cast<TlsSession*>(reference->user_data);
  unsigned count = 0;
  const gnutls_datum_t* chain = gnutls_certificate_get_peers(session, &count);
  if (chain == nullptr || count == 0) return self->refuse("the peer has no certificate");
  const ByteSpan der{reinterpret_cast<const std::byte*>(chain[0].data), chain[0].size};
  auto holder = crypto::holder_of_der(der);
  const Result<void> verified = holder && holder->is_self_renewed
                                    ? crypto::verify_self_renewed(der, self->credentials_->ca_pem())
                                    : verify_ca_issued(session);
  if (!verified) return self->refuse(verified.error().detail);
  if (!holder || holder->role != crypto::Role::node)
    return self->refuse("the peer's certificate is not a node certificate");
  if (!self->admits_(*holder))
    return self->refuse(
        "the peer is an unexpected or removed node, or its certificate was revoked");
  self->peer_ = *std::move(holder);
  return 0;
}

}  // namespace predastore::net
