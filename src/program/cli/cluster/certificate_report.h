#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "cli/cluster/admin_client.h"
#include "crypto/holder.h"

namespace predastore::cli {

// Collects what `status` reports about certificates that expire soon.
class CertificateReport {
 public:
  explicit CertificateReport(std::int64_t now_ms) : now_ms_(now_ms) {}

  // `presented` is from the TLS handshake, and `status_json` is that node's /v1/status response.
  void add_node(const std::string& name, const crypto::Holder& presented,
                const std::string& status_json);
  // The certificate that this command authenticates with.
  void add_client(const crypto::Holder& client);

  // Adds the warnings. An overdue renewal becomes a reason, and makes a healthy cluster degraded.
  void apply_to(StatusAnswer& answer) const;

 private:
  void add_s3(const std::string& name, std::int64_t expiry_ms);

  std::int64_t now_ms_;
  std::vector<std::string> warnings_;
  std::vector<std::string> overdue_;
};

}  // namespace predastore::cli
