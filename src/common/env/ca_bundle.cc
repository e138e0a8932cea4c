#include "env/ca_bundle.h"

#include <unistd.h>

#include <array>
#include <cstdlib>

namespace predastore {

std::optional<std::string> find_ca_bundle(const std::string& root) {
  // A missing file must fail verification: a fallback would trust CAs that the operator excluded.
  if (const char* file = std::getenv("SSL_CERT_FILE")) return file;

  static constexpr std::array kBundles{
      "/etc/ssl/certs/ca-certificates.crt",                 // Debian, Ubuntu, Arch
      "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",  // RHEL, Fedora
      "/etc/pki/tls/certs/ca-bundle.crt",                   // their traditional path
      "/etc/ssl/ca-bundle.pem",                             // SUSE
      "/etc/ssl/cert.pem",
  };
  for (const char* bundle : kBundles) {
    std::string path = root + bundle;
    if (::access(path.c_str(), R_OK) == 0) return path;
  }
  return std::nullopt;
}

}  // namespace predastore
