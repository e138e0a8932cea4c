#include "crypto/x509.h"

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/pem.h>

#include <array>

namespace predastore::crypto {
namespace {

using OidPtr = std::unique_ptr<ASN1_OBJECT, Deleter<ASN1_OBJECT_free>>;
using OctetsPtr = std::unique_ptr<ASN1_OCTET_STRING, Deleter<ASN1_OCTET_STRING_free>>;

// A GUID under the arc that Microsoft provides for unregistered OIDs. The UUID arc 2.25 would need
// a 128-bit component, which some TLS libraries cannot parse.
constexpr std::string_view kOidPrefix =
    "1.2.840.113556.1.8000.2554.14124.64647.464.17383.44704.10335564.4648307";

OidPtr oid_of(PrivateExtension kind) {
  const std::string text = fmt::format("{}.{}", kOidPrefix, static_cast<int>(kind));
  OidPtr oid{OBJ_txt2obj(text.c_str(), 1)};
  PREDA_ASSERT(oid != nullptr);
  return oid;
}

// OpenSSL asks on the terminal when it is not told what to do.
int refuse_passphrase(char*, int, int, void* is_encrypted) {
  *static_cast<bool*>(is_encrypted) = true;
  return -1;
}

}  // namespace

Error openssl_error(std::string_view what) {
  std::array<char, 256> text{};
  ERR_error_string_n(ERR_get_error(), text.data(), text.size());
  ERR_clear_error();
  return make_error(ErrorCode::Internal, fmt::format("{}: {}", what, text.data()));
}

Result<CertPtr> read_certificate(std::string_view pem) {
  BioPtr bio{BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size()))};
  CertPtr cert{bio ? PEM_read_bio_X509(bio.get(), nullptr, nullptr, nullptr) : nullptr};
  if (!cert) {
    ERR_clear_error();
    return make_error(ErrorCode::InvalidArgument, "not a PEM certificate");
  }
  return cert;
}

Result<CertPtr> read_der_certificate(ByteSpan der) {
  const auto* at = reinterpret_cast<const unsigned char*>(der.data());
  CertPtr certificate{d2i_X509(nullptr, &at, static_cast<long>(der.size()))};
  if (!certificate) {
    ERR_clear_error();
    return make_error(ErrorCode::InvalidArgument, "not a certificate");
  }
  return certificate;
}

Result<KeyPtr> read_key(std::string_view pem) {
  BioPtr bio{BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size()))};
  bool is_encrypted = false;
  KeyPtr key{bio ? PEM_read_bio_PrivateKey(bio.get(), nullptr, &refuse_passphrase, &is_encrypted)
                 : nullptr};
  if (!key) {
    ERR_clear_error();
    return make_error(
        ErrorCode::InvalidArgument,
        is_encrypted
            ? "the private key is encrypted; remove its passphrase (openssl pkey -in KEY -out NEW)"
            : "not a PEM private key");
  }
  return key;
}

Result<std::string> to_der(const X509* certificate) {
  const BioPtr bio{BIO_new(BIO_s_mem())};
  if (!bio || i2d_X509_bio(bio.get(), certificate) != 1)
    return openssl_error("failed to encode a certificate");
  return text_of(bio.get());
}

std::string text_of(BIO* bio) {
  char* data = nullptr;
  const long size = BIO_get_mem_data(bio, &data);
  return size > 0 ? std::string{data, static_cast<std::size_t>(size)} : std::string{};
}

bool add_extension(X509* certificate, PrivateExtension kind, std::string_view der) {
  const OctetsPtr value{ASN1_OCTET_STRING_new()};
  if (!value || ASN1_STRING_set(value.get(), der.data(), static_cast<int>(der.size())) != 1)
    return false;
  const ExtensionPtr extension{
      X509_EXTENSION_create_by_OBJ(nullptr, oid_of(kind).get(), 0, value.get())};
  return extension && X509_add_ext(certificate, extension.get(), -1) == 1;
}

std::optional<ByteSpan> find_extension(const X509* certificate, PrivateExtension kind) {
  const int index = X509_get_ext_by_OBJ(certificate, oid_of(kind).get(), -1);
  if (index < 0) return std::nullopt;
  const ASN1_OCTET_STRING* value = X509_EXTENSION_get_data(X509_get_ext(certificate, index));
  return ByteSpan{reinterpret_cast<const std::byte*>(ASN1_STRING_get0_data(value)),
                  static_cast<std::size_t>(ASN1_STRING_length(value))};
}

}  // namespace predastore::crypto
