#include "events/delivery/brokers/broker_tls.h"

#include <fmt/format.h>
#include <openssl/x509v3.h>
#include <sys/socket.h>

namespace predastore::notify {
namespace {

thread_local HandshakeGuard* current_handshake_guard = nullptr;

void set_server_name(const SSL* session, void* name) {
  SSL_ctrl(const_cast<SSL*>(session), SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name,
           name);
}

bool load_tls_files(SSL_CTX* context, const TlsFiles& files) {
  const char* identity = files.identity_path.c_str();
  if (!files.identity_path.empty() &&
      (SSL_CTX_use_certificate_chain_file(context, identity) != 1 ||
       SSL_CTX_use_PrivateKey_file(context, identity, SSL_FILETYPE_PEM) != 1))
    return false;
  if (files.ca_path.empty()) return SSL_CTX_set_default_verify_paths(context) == 1;
  return SSL_CTX_load_verify_locations(context, files.ca_path.c_str(), nullptr) == 1;
}

}  // namespace

Result<void> BrokerTls::configure(SSL_CTX* context, const std::string& host,
                                  const TlsFiles& files) {
  X509_VERIFY_PARAM* expected = SSL_CTX_get0_param(context);
  X509_VERIFY_PARAM_set_hostflags(expected, X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS);
  if (X509_VERIFY_PARAM_set1_ip_asc(expected, host.c_str()) != 1) {
    server_name_ = host;
    if (X509_VERIFY_PARAM_set1_host(expected, host.c_str(), host.size()) != 1)
      return broker_error("the host name is invalid");
  }
  const auto verify = [](X509_STORE_CTX* store, void* result) {
    const bool is_valid = X509_verify_cert(store) == 1;
    *static_cast<int*>(result) = X509_STORE_CTX_get_error(store);
    return is_valid ? 1 : 0;
  };
  SSL_CTX_set_cert_verify_callback(context, verify, &verify_result_);
  SSL_CTX_set_verify(context, SSL_VERIFY_PEER, nullptr);
  SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION);
  // librabbitmq does not expose its session, and would send the address as the server name (SNI).
  SSL_CTX_set_ex_data(context, 0, server_name_.empty() ? nullptr : server_name_.data());
  SSL_CTX_set_info_callback(context, [](const SSL* session, int event, int) {
    if (event != SSL_CB_HANDSHAKE_START) return;
    set_server_name(session, SSL_CTX_get_ex_data(SSL_get_SSL_CTX(session), 0));
  });
  if (!load_tls_files(context, files)) return broker_error("failed to load the certificates");
  return {};
}

Result<void> BrokerTls::check_certificate() const {
  if (verify_result_ == X509_V_OK) return {};
  return broker_error(fmt::format("failed to verify the broker's certificate: {}",
                                  X509_verify_cert_error_string(verify_result_)));
}

HandshakeGuard::HandshakeGuard(const std::string& host) {
  // OpenSSL calls this for every new session of the process.
  const auto on_new = [](void* session, void*, CRYPTO_EX_DATA*, int, long, void*) {
    if (current_handshake_guard != nullptr)
      SSL_set_info_callback(static_cast<SSL*>(session), on_progress);
  };
  [[maybe_unused]] static const int kIndex =
      SSL_get_ex_new_index(0, nullptr, on_new, nullptr, nullptr);
  const LibraryHandle<ASN1_OCTET_STRING, ASN1_OCTET_STRING_free> ip{a2i_IPADDRESS(host.c_str())};
  if (!ip) server_name_ = host;
  current_handshake_guard = this;
}

HandshakeGuard::~HandshakeGuard() { current_handshake_guard = nullptr; }

void HandshakeGuard::on_progress(const SSL* session, int event, int result) {
  HandshakeGuard* guard = current_handshake_guard;
  if (guard == nullptr) return;
  if (event == SSL_CB_CONNECT_EXIT)
    guard->has_stalled_ = result <= 0 && BIO_should_retry(SSL_get_rbio(session)) != 0;
  if (event != SSL_CB_HANDSHAKE_START) return;
  guard->has_started_ = true;
  set_server_name(session, guard->server_name_.empty() ? nullptr : guard->server_name_.data());
  // These limits affect only the handshake: afterwards, the socket does not block.
  const timeval limit{kBrokerConnectTimeout / 1s, 0};
  for (const int option : {SO_RCVTIMEO, SO_SNDTIMEO})
    ::setsockopt(SSL_get_fd(session), SOL_SOCKET, option, &limit, sizeof limit);
}

bool certifies_ipv6_broker(ByteSpan certificate_der, std::string_view broker) {
  const auto address = parse_host_port(broker);
  if (!address || !broker.starts_with('[')) return false;
  const auto* bytes = reinterpret_cast<const unsigned char*>(certificate_der.data());
  const LibraryHandle<X509, X509_free> certificate{
      d2i_X509(nullptr, &bytes, std::ssize(certificate_der))};
  return certificate && X509_check_ip_asc(certificate.get(), address->host.c_str(), 0) == 1;
}

}  // namespace predastore::notify
