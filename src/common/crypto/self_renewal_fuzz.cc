#include <cstddef>
#include <cstdint>
#include <string>

#include "base/assert.h"
#include "crypto/self_renewal.h"
#include "crypto/x509.h"

// Applies the input as a patch to a valid renewal. The result is rejected or has the same identity.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace crypto = predastore::crypto;
  constexpr predastore::NodeId kNode{1};
  static const auto ca = *crypto::CertificateAuthority::create(predastore::ClusterId{});
  static const auto pem =
      *crypto::self_renew(*ca.issue(kNode, {}), ca.cert_pem(), crypto::kNeverEndsMs / 2);
  static const auto valid = *crypto::to_der(crypto::read_certificate(pem)->get());
  if (size < 2) return 0;
  std::string der = valid;
  const std::size_t offset = ((std::size_t{data[0]} * 256) + data[1]) % der.size();
  der.replace(offset, size - 2, reinterpret_cast<const char*>(data + 2), size - 2);
  if (!crypto::verify_self_renewed(predastore::as_bytes(der), ca.cert_pem())) return 0;
  const auto holder = crypto::holder_of_der(predastore::as_bytes(der));
  PREDA_ASSERT(holder && holder->role == crypto::Role::node && holder->node == kNode);
  return 0;
}
