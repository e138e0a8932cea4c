#include "crypto/self_renewal.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509_vfy.h>

#include <memory>
#include <utility>

#include "crypto/x509.h"

namespace predastore::crypto {
namespace {

using StorePtr = std::unique_ptr<X509_STORE, Deleter<X509_STORE_free>>;
using StoreContextPtr = std::unique_ptr<X509_STORE_CTX, Deleter<X509_STORE_CTX_free>>;

constexpr std::int64_t kRenewalLifetimeSeconds = std::int64_t{365} * 86'400;

Error rejection(std::string reason) {
  ERR_clear_error();
  return make_error(ErrorCode::Unauthorized, std::move(reason));
}

Result<StorePtr> load_trust_store(std::string_view ca_pem) {
  StorePtr store{X509_STORE_new()};
  const BioPtr bio{BIO_new_mem_buf(ca_pem.data(), static_cast<int>(ca_pem.size()))};
  if (!store || !bio) return openssl_error("failed to load the CA certificate");
  while (const CertPtr ca{PEM_read_bio_X509(bio.get(), nullptr, nullptr, nullptr)}) {
    if (X509_STORE_add_cert(store.get(), ca.get()) != 1)
      return openssl_error("failed to load the CA certificate");
  }
  ERR_clear_error();  // OpenSSL reports the end of the input as an error.
  return store;
}

int ignore_leaf_expiry(int is_valid, X509_STORE_CTX* context) {
  const bool is_leaf_expiry = X509_STORE_CTX_get_error(context) == X509_V_ERR_CERT_HAS_EXPIRED &&
                              X509_STORE_CTX_get_error_depth(context) == 0;
  return is_leaf_expiry ? 1 : is_valid;
}

Result<void> verify_original(X509* original, X509_STORE* trusted) {
  const StoreContextPtr context{X509_STORE_CTX_new()};
  if (!context || X509_STORE_CTX_init(context.get(), trusted, original, nullptr) != 1)
    return openssl_error("failed to verify a certificate");
  X509_STORE_CTX_set_verify_cb(context.get(), ignore_leaf_expiry);
  if (X509_verify_cert(context.get()) != 1)
    return rejection("the certificate was not issued by the cluster CA");
  if (describe(original).role != Role::node)
    return rejection("only node certificates can be renewed without the CA key");
  if (find_extension(original, PrivateExtension::fixed_expiry))
    return rejection("the certificate of a join token cannot be renewed");
  return {};
}

Result<void> verify_identity(X509* renewed, X509_STORE* trusted) {
  const auto embedded = find_extension(renewed, PrivateExtension::original_certificate);
  if (!embedded) return rejection("the certificate is not self-renewed");
  PREDA_TRY(const CertPtr original, read_der_certificate(*embedded));
  PREDA_CHECK(verify_original(original.get(), trusted));
  EVP_PKEY* const key = X509_get0_pubkey(original.get());
  const EVP_PKEY* const renewed_key = X509_get0_pubkey(renewed);
  if (key == nullptr || renewed_key == nullptr || EVP_PKEY_eq(key, renewed_key) != 1 ||
      X509_verify(renewed, key) != 1)
    return rejection("the key does not match the CA-issued certificate");
  const Holder issued = describe(original.get());
  const Holder claimed = describe(renewed);
  if (claimed.role != issued.role || claimed.node != issued.node || claimed.serial != issued.serial)
    return rejection("the identity does not match the CA-issued certificate");
  return {};
}

Result<void> verify_renewed(X509* renewed, X509_STORE* trusted) {
  if (X509_cmp_current_time(X509_get0_notAfter(renewed)) <= 0)
    return rejection("the certificate has expired according to the local clock");
  return verify_identity(renewed, trusted);
}

int verify_tls_peer(X509_STORE_CTX* context, void* /*argument*/) {
  X509* const peer = X509_STORE_CTX_get0_cert(context);
  if (!find_extension(peer, PrivateExtension::original_certificate))
    return X509_verify_cert(context) == 1 ? 1 : 0;
  if (verify_renewed(peer, X509_STORE_CTX_get0_store(context))) return 1;
  X509_STORE_CTX_set_error(context, X509_V_ERR_CERT_REJECTED);
  return 0;
}

}  // namespace

Result<std::string> self_renew(const CertificatePair& issued, std::string_view ca_pem,
                               std::int64_t now_ms) {
  PREDA_TRY(const CertPtr certificate, read_certificate(issued.cert_pem));
  PREDA_TRY(const KeyPtr key, read_key(issued.key_pem));
  X509* const raw = certificate.get();
  PREDA_TRY(const std::string original, to_der(raw));
  const int issuer_key = X509_get_ext_by_NID(raw, NID_authority_key_identifier, -1);
  if (issuer_key >= 0) X509_EXTENSION_free(X509_delete_ext(raw, issuer_key));
  const std::int64_t expiry_seconds = (now_ms / 1000) + kRenewalLifetimeSeconds;
  const BioPtr pem{BIO_new(BIO_s_mem())};
  if (!pem || X509_set_issuer_name(raw, X509_get_subject_name(raw)) != 1 ||
      ASN1_TIME_set(X509_getm_notAfter(raw), expiry_seconds) == nullptr ||
      !add_extension(raw, PrivateExtension::original_certificate, original) ||
      X509_sign(raw, key.get(), EVP_sha256()) == 0 || PEM_write_bio_X509(pem.get(), raw) != 1)
    return openssl_error("failed to sign the renewed certificate");
  PREDA_TRY(const StorePtr trusted, load_trust_store(ca_pem));
  PREDA_CHECK(verify_identity(raw, trusted.get()));
  return text_of(pem.get());
}

Result<void> verify_self_renewed(ByteSpan der, std::string_view ca_pem) {
  PREDA_TRY(const CertPtr certificate, read_der_certificate(der));
  PREDA_TRY(const StorePtr trusted, load_trust_store(ca_pem));
  return verify_renewed(certificate.get(), trusted.get());
}

void accept_self_renewed(SSL_CTX* context) {
  SSL_CTX_set_cert_verify_callback(context, verify_tls_peer, nullptr);
}

}  // namespace predastore::crypto
