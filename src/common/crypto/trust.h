#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/buffer.h"
#include "model/ids.h"

// A ca.pem has two CAs while one replaces the other. The first one issues the certificates.
namespace predastore::crypto {

std::vector<std::string> split_certificates(std::string_view pem);
// Whether a CA of `ca_pem` has signed the certificate. True for each copy of such a CA's own
// certificate. Checks neither names nor times.
bool is_signed_by(std::string_view cert_pem, const std::string& ca_pem);
// For the certificate of an open connection after the CAs have changed. It may be self-renewed.
bool is_still_trusted(ByteSpan der, const std::string& ca_pem);
bool is_pem_still_trusted(std::string_view cert_pem, const std::string& ca_pem);
// Detects a mistake by the CA's common name. This is not a security check.
bool names_cluster(std::string_view ca_pem, const ClusterId& cluster);

}  // namespace predastore::crypto
