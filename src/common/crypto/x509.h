#pragma once

#include <openssl/bio.h>
#include <openssl/evp.h>
#include <openssl/x509.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/buffer.h"
#include "base/result.h"
#include "crypto/holder.h"

// Inside crypto only: what its files share of OpenSSL.
namespace predastore::crypto {

template <auto Free>
struct Deleter {
  template <class T>
  void operator()(T* pointer) const {
    Free(pointer);
  }
};
using BioPtr = std::unique_ptr<BIO, Deleter<BIO_free_all>>;
using KeyPtr = std::unique_ptr<EVP_PKEY, Deleter<EVP_PKEY_free>>;
using CertPtr = std::unique_ptr<X509, Deleter<X509_free>>;
using ExtensionPtr = std::unique_ptr<X509_EXTENSION, Deleter<X509_EXTENSION_free>>;

Error openssl_error(std::string_view what);              // what OpenSSL says failed last
Result<CertPtr> read_certificate(std::string_view pem);  // InvalidArgument
Result<CertPtr> read_der_certificate(ByteSpan der);      // InvalidArgument
Result<KeyPtr> read_key(std::string_view pem);           // InvalidArgument
Result<std::string> to_der(const X509* certificate);
std::string text_of(BIO* bio);
Holder describe(X509* certificate);

// Non-critical X.509 extensions of Predastore. The value is the last arc of the OID.
enum class PrivateExtension : std::uint8_t {
  original_certificate = 1,  // in a self-renewed certificate: the CA-issued certificate
  fixed_expiry = 2,          // flag: the holder cannot renew this certificate
  manual_setup = 3,          // flag: see ClusterSetup
};
inline constexpr std::string_view kDerNull{"\x05\x00", 2};  // the value of a flag

bool add_extension(X509* certificate, PrivateExtension kind, std::string_view der);
// The result points into `certificate`.
std::optional<ByteSpan> find_extension(const X509* certificate, PrivateExtension kind);

}  // namespace predastore::crypto
