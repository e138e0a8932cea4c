#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/buffer.h"
#include "base/result.h"
#include "model/ids.h"

namespace predastore::crypto {

// What the holder of a certificate is to the cluster. It stands in the certificate, as one URI:
// predastore:node:<id>, predastore:operator:<name> or predastore:monitor:<name>.
enum class Role : std::uint8_t {
  none = 0,    // of the cluster's authority, and says nothing or several things
  node = 1,    // speaks for itself
  operating,   // a person or program that runs the cluster
  monitoring,  // reads how the cluster is
};

// A renewal by the CA keeps this many leading digits of the serial number, so that all
// certificates for one key can be recognized.
inline constexpr std::size_t kSerialFamilyDigits = 16;

struct Holder {
  Role role = Role::none;
  NodeId node;                   // of a node
  std::string name;              // of an operator or a monitor
  std::string serial;            // of the certificate, in hexadecimal digits
  std::int64_t ends_ms = 0;      // since 1970: when the certificate expires
  bool is_self_renewed = false;  // see self_renewal.h

  std::string to_text() const;  // "operator anna", "node 00000000000000ab"
};

// The only way to find out who a certificate is. That it is of this cluster's authority has been
// proved before, by TLS. InvalidArgument: it is no certificate.
Result<Holder> holder_of(std::string_view cert_pem);
Result<Holder> holder_of_der(ByteSpan certificate);

struct ServerNames {
  std::vector<std::string> names;  // the DNS names and IP addresses among the alternative names
  bool covers_host = false;
};
// For a certificate of any CA. InvalidArgument if it cannot be parsed.
Result<ServerNames> server_names_of(std::string_view cert_pem, const std::string& host);

// Letters, digits and . _ @ - up to 64 of them: goes into certificates, logs and file names.
bool is_holder_name(std::string_view name);
std::string holder_uri(Role role, std::string_view name);  // of an operator or a monitor

}  // namespace predastore::crypto
