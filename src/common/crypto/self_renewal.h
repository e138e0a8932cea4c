#pragma once

#include <openssl/types.h>

#include <cstdint>
#include <string>
#include <string_view>

#include "base/buffer.h"
#include "base/result.h"
#include "crypto/certificates.h"

// Renewal of a node certificate without the CA key.
//
// A self-renewed certificate is a copy of the CA-issued certificate with a later expiry. It is
// signed with the node's key and embeds the original. Verifiers require that the CA signed the
// original, and that both have the same key, node id and serial number. A node can therefore extend
// its own identity but cannot create another one. Access ends by removal or revocation
// (cluster/identity/admission.h).
namespace predastore::crypto {

// Older releases and third-party TLS clients accept only CA-issued certificates, so a node presents
// that certificate for as long as possible. The margin covers clock skew.
inline constexpr std::int64_t kSelfRenewalMarginMs = 86'400'000;

// Returns a certificate for the same key that expires a year after `now_ms`. `issued` may have
// expired. Unauthorized: nodes that trust `ca_pem` would reject the result.
Result<std::string> self_renew(const CertificatePair& issued, std::string_view ca_pem,
                               std::int64_t now_ms);

// Verifies a self-renewed certificate against the CA and the system clock.
Result<void> verify_self_renewed(ByteSpan der, std::string_view ca_pem);

// Makes `context` also accept self-renewed certificates. Only for contexts that trust a cluster CA
// and identify peers by Holder: host names in such certificates are not verified.
void accept_self_renewed(SSL_CTX* context);

}  // namespace predastore::crypto
