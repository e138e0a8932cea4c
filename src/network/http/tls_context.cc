#include <openssl/ssl.h>

#include <boost/asio/buffer.hpp>
#include <boost/asio/ssl/context.hpp>

#include "crypto/self_renewal.h"
#include "env/ca_bundle.h"
#include "http/stream.h"

namespace predastore::http {
namespace asio = boost::asio;
namespace {

// Mozilla's intermediate list without DHE, whose few clients have ECDHE too: forward secrecy and
// authenticated encryption. The ciphers of TLS 1.3 are all of that kind.
constexpr const char* kTls12Ciphers =
    "ECDHE-ECDSA-AES128-GCM-SHA256:ECDHE-RSA-AES128-GCM-SHA256:ECDHE-ECDSA-AES256-GCM-SHA384:"
    "ECDHE-RSA-AES256-GCM-SHA384:ECDHE-ECDSA-CHACHA20-POLY1305:ECDHE-RSA-CHACHA20-POLY1305";
// The shorter key of AES takes a quarter less CPU, and nobody breaks that either.
constexpr const char* kTls13Ciphers =
    "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256";
constexpr const char* kGroups = "X25519:P-256:P-384";

Error tls_error(std::string what) {
  return make_error(ErrorCode::InvalidArgument, std::move(what));
}

Result<TlsContext> base_context(asio::ssl::context::method method) {
  auto context = std::make_shared<asio::ssl::context>(method);
  boost::system::error_code error;
  context->set_options(asio::ssl::context::default_workarounds | asio::ssl::context::no_sslv2 |
                           asio::ssl::context::no_sslv3 | asio::ssl::context::no_tlsv1 |
                           asio::ssl::context::no_tlsv1_1,
                       error);
  if (error) return tls_error("failed to set TLS options: " + error.message());
  SSL_CTX_set_mode(context->native_handle(), SSL_MODE_RELEASE_BUFFERS);
  SSL_CTX_set_options(context->native_handle(), SSL_OP_NO_RENEGOTIATION);
  return context;
}

Result<void> use_pair(asio::ssl::context& context, const crypto::CertificatePair& pair) {
  boost::system::error_code error;
  context.use_certificate_chain(asio::buffer(pair.cert_pem), error);
  if (error) return tls_error("failed to load the certificate: " + error.message());
  PREDA_CHECK(crypto::check_private_key(pair.key_pem));
  context.use_private_key(asio::buffer(pair.key_pem), asio::ssl::context::pem, error);
  if (!error && SSL_CTX_check_private_key(context.native_handle()) == 1) return {};
  PREDA_CHECK(crypto::check_pair(pair));  // explains a mismatch
  return tls_error("failed to load the private key: " + error.message());
}

int select_http11(SSL*, const unsigned char** out, unsigned char* out_size,
                  const unsigned char* offered, unsigned offered_size, void*) {
  static constexpr unsigned char kOurs[] = "\x08http/1.1";
  unsigned char* selected = nullptr;
  if (SSL_select_next_proto(&selected, out_size, kOurs, sizeof kOurs - 1, offered, offered_size) !=
      OPENSSL_NPN_NEGOTIATED)
    return SSL_TLSEXT_ERR_NOACK;
  *out = selected;
  return SSL_TLSEXT_ERR_OK;
}

}  // namespace

Result<TlsContext> make_server_context(const TlsServerOptions& options) {
  PREDA_TRY(TlsContext context, base_context(asio::ssl::context::tls_server));
  PREDA_CHECK(use_pair(*context, options.certificate));
  if (SSL_CTX_set_cipher_list(context->native_handle(), kTls12Ciphers) != 1 ||
      SSL_CTX_set_ciphersuites(context->native_handle(), kTls13Ciphers) != 1 ||
      SSL_CTX_set1_groups_list(context->native_handle(), kGroups) != 1)
    return tls_error("failed to set TLS ciphers");
  // Clients without AES in their processor name ChaCha20 first, and get it.
  SSL_CTX_set_options(context->native_handle(),
                      SSL_OP_CIPHER_SERVER_PREFERENCE | SSL_OP_PRIORITIZE_CHACHA);
  SSL_CTX_set_alpn_select_cb(context->native_handle(), select_http11, nullptr);
  if (options.client_ca_pem.empty()) return context;
  boost::system::error_code error;
  context->add_certificate_authority(asio::buffer(options.client_ca_pem), error);
  if (error) return tls_error("failed to load the client CA certificate: " + error.message());
  context->set_verify_mode(asio::ssl::verify_peer | asio::ssl::verify_fail_if_no_peer_cert, error);
  crypto::accept_self_renewed(context->native_handle());
  // Sessions resumed without a certificate check would outlive a change of the authority.
  SSL_CTX_set_session_cache_mode(context->native_handle(), SSL_SESS_CACHE_OFF);
  SSL_CTX_set_num_tickets(context->native_handle(), 0);
  return context;
}

Result<TlsContext> make_client_context(const TlsClientOptions& options) {
  PREDA_TRY(TlsContext context, base_context(asio::ssl::context::tls_client));
  boost::system::error_code error;
  if (options.ca_pem.empty()) {
    context->set_default_verify_paths(error);
    if (const auto bundle = find_ca_bundle()) context->load_verify_file(*bundle, error);
  } else {
    context->add_certificate_authority(asio::buffer(options.ca_pem), error);
  }
  if (error)
    return tls_error("failed to load the CA certificate: " + error.message() +
                     ". The CA file must contain a certificate in PEM format");
  context->set_verify_mode(asio::ssl::verify_peer, error);
  // Without a name or a node id, `ca_pem` alone identifies the server. It may then be the server's
  // own certificate, whose issuer is unknown.
  if (!options.node && !options.verify_name && !options.ca_pem.empty())
    X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(context->native_handle()),
                                X509_V_FLAG_PARTIAL_CHAIN);
  if (options.node && !options.verify_name) crypto::accept_self_renewed(context->native_handle());
  if (!options.identity.cert_pem.empty()) {
    PREDA_CHECK(use_pair(*context, options.identity));
  }
  return context;
}

}  // namespace predastore::http
