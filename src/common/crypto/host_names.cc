#include "crypto/host_names.h"

#include <openssl/x509v3.h>

#include "crypto/x509.h"

namespace predastore::crypto {

Result<std::vector<std::string>> host_names_of(std::string_view pem) {
  PREDA_TRY(const CertPtr certificate, read_certificate(pem));
  const std::unique_ptr<GENERAL_NAMES, Deleter<GENERAL_NAMES_free>> names{
      static_cast<GENERAL_NAMES*>(
          X509_get_ext_d2i(certificate.get(), NID_subject_alt_name, nullptr, nullptr))};
  std::vector<std::string> hosts;
  for (int i = 0; names && i < sk_GENERAL_NAME_num(names.get()); ++i) {
    GENERAL_NAME* const name = sk_GENERAL_NAME_value(names.get(), i);
    if (name->type != GEN_DNS && name->type != GEN_IPADD) continue;
    const BioPtr out{BIO_new(BIO_s_mem())};
    if (!out || GENERAL_NAME_print(out.get(), name) != 1)
      return openssl_error("failed to print a certificate's name");
    const std::string text = text_of(out.get());  // "DNS:NAME" or "IP Address:ADDRESS"
    hosts.push_back(text.substr(text.find(':') + 1));
  }
  return hosts;
}

}  // namespace predastore::crypto
