#include "crypto/trust.h"

#include <openssl/err.h>
#include <openssl/pem.h>

#include <algorithm>

#include "base/text.h"
#include "crypto/self_renewal.h"
#include "crypto/x509.h"

namespace predastore::crypto {
namespace {

bool has_signature_of(const Result<CertPtr>& certificate, const std::string& ca_pem) {
  const auto has_signed = [&certificate](const std::string& pem) {
    const auto ca = read_certificate(pem);
    return ca && X509_verify(certificate->get(), X509_get0_pubkey(ca->get())) == 1;
  };
  const bool is_signed = certificate && std::ranges::any_of(split_certificates(ca_pem), has_signed);
  ERR_clear_error();
  return is_signed;
}

}  // namespace

std::vector<std::string> split_certificates(std::string_view pem) {
  std::vector<std::string> all;
  const BioPtr in{BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size()))};
  while (const CertPtr one{in ? PEM_read_bio_X509(in.get(), nullptr, nullptr, nullptr) : nullptr}) {
    const BioPtr out{BIO_new(BIO_s_mem())};
    if (out && PEM_write_bio_X509(out.get(), one.get()) == 1) all.push_back(text_of(out.get()));
  }
  ERR_clear_error();  // OpenSSL reports the end of the input as an error.
  return all;
}

bool is_signed_by(std::string_view cert_pem, const std::string& ca_pem) {
  return has_signature_of(read_certificate(cert_pem), ca_pem);
}

bool is_still_trusted(ByteSpan der, const std::string& ca_pem) {
  return verify_self_renewed(der, ca_pem) || has_signature_of(read_der_certificate(der), ca_pem);
}

bool is_pem_still_trusted(std::string_view cert_pem, const std::string& ca_pem) {
  const auto certificate = read_certificate(cert_pem);
  if (!certificate) return false;
  const auto der = to_der(certificate->get());
  return der && is_still_trusted(as_bytes(*der), ca_pem);
}

bool names_cluster(std::string_view ca_pem, const ClusterId& cluster) {
  const auto ca = read_certificate(ca_pem);
  if (!ca) return false;
  const auto der = to_der(ca->get());
  return der && der->find(to_hex(cluster.span())) != std::string::npos;
}

}  // namespace predastore::crypto
