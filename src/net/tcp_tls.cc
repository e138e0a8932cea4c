#include "net/tcp_tls.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>

#include <string_view>
#include <vector>

#include "crypto/self_renewal.h"

namespace predastore::net {
namespace {

// In the wire format of ALPN: a length, then the name.
constexpr std::string_view kLaneProtocols = "\x11predastore/1-bulk";
static_assert(kLaneProtocols.size() == 1 + 0x11);

const unsigned char* lane_protocols() {
  return reinterpret_cast<const unsigned char*>(kLaneProtocols.data());
}

int select_lane_protocol(SSL* /*ssl*/, const unsigned char** selected, unsigned char* selected_size,
                         const unsigned char* offered, unsigned offered_size, void* /*argument*/) {
  unsigned char* match = nullptr;
  if (SSL_select_next_proto(&match, selected_size, lane_protocols(), kLaneProtocols.size(), offered,
                            offered_size) != OPENSSL_NPN_NEGOTIATED)
    return SSL_TLSEXT_ERR_ALERT_FATAL;
  *selected = match;
  return SSL_TLSEXT_ERR_OK;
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
      SSL_CTX_set1_groups_list(raw, "X25519:P-256") != 1 || SSL_CTX_set_num_tickets(raw, 0) != 1 ||
      SSL_CTX_set_alpn_protos(raw, lane_protocols(), kLaneProtocols.size()) != 0)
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

Result<crypto::Holder> authenticated_node(const SSL* ssl) {
  const unsigned char* protocol = nullptr;
  unsigned protocol_size = 0;
  SSL_get0_alpn_selected(ssl, &protocol, &protocol_size);
  if (as_text(std::as_bytes(std::span{protocol, protocol_size})) != kLaneProtocols.substr(1))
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
  return holder;
}

std::string take_tls_error() {
  const char* const reason = ERR_reason_error_string(ERR_peek_last_error());
  ERR_clear_error();
  return reason == nullptr ? "the peer closed the TLS session" : reason;
}

}  // namespace predastore::net
