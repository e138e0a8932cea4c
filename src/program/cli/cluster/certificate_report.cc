#include "cli/cluster/certificate_report.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "admin/api/status.h"
#include "cli/cluster/admin_call.h"
#include "cli/cluster/answer_fields.h"
#include "cli/cluster/status_view.h"
#include "model/feature_level.h"

namespace predastore::cli {
namespace {

constexpr std::int64_t kExpiryNoticeMs = std::int64_t{30} * 86'400'000;
// ACME clients renew 30 days before expiry, which must not cause a warning.
constexpr std::int64_t kS3ExpiryNoticeMs = std::int64_t{14} * 86'400'000;

// Empty if the node will renew its certificate automatically.
std::string renewal_obstacle(const api::Status& status) {
  if (!status.certificate_renewal_problem)
    return "the node runs a release without automatic renewal";
  // The level that all nodes support, even if the cluster has not raised it yet. 0: unknown.
  std::uint32_t level = status.feature_level.value_or(0);
  if (status.upgrade) level = std::max(level, status.upgrade->next_level.value_or(0));
  if (level != 0 && level < static_cast<std::uint32_t>(feature::kSelfRenewal))
    return "automatic renewal requires that all nodes are upgraded";
  return *status.certificate_renewal_problem;
}

}  // namespace

void CertificateReport::add_node(const std::string& name, const crypto::Holder& presented,
                                 const std::string& status_json) {
  const auto status = decode_response<api::Status>(status_json);
  add_s3(name, status.s3_certificate_ends_ms.value_or(0));
  if (presented.ends_ms - now_ms_ > kExpiryNoticeMs) return;
  const std::string expiry = fmt::format("the certificate of node {} (serial {}) expires at {} UTC",
                                         name, presented.serial, time_text(presented.ends_ms));
  const std::string obstacle = renewal_obstacle(status);
  if (obstacle.empty()) {
    warnings_.push_back(expiry +
                        " and is renewed automatically. Run `predastore cert renew` only if other "
                        "TLS clients, such as Prometheus, verify the node with ca.pem");
  } else {
    overdue_.push_back(
        fmt::format("{} and its renewal is overdue: {}. Run `predastore cert renew` "
                    "on the host that holds ca.key",
                    expiry, obstacle));
  }
}

void CertificateReport::add_s3(const std::string& name, std::int64_t expiry_ms) {
  if (expiry_ms == 0 || expiry_ms - now_ms_ > kS3ExpiryNoticeMs) return;
  const bool has_expired = expiry_ms <= now_ms_;
  std::vector<std::string>& messages = has_expired ? overdue_ : warnings_;
  messages.push_back(fmt::format(
      "the S3 certificate of node {} {} at {} UTC. Replace the file in s3.tls_certificate", name,
      has_expired ? "expired" : "expires", time_text(expiry_ms)));
}

void CertificateReport::add_client(const crypto::Holder& client) {
  if (client.role == crypto::Role::node || client.ends_ms - now_ms_ > kExpiryNoticeMs) return;
  warnings_.push_back(
      fmt::format("the certificate of {} (serial {}) expires at {} UTC. Run "
                  "`predastore cert renew` on the host that holds ca.key",
                  client.to_text(), client.serial, time_text(client.ends_ms)));
}

void CertificateReport::apply_to(StatusAnswer& answer) const {
  answer.warnings.insert(answer.warnings.end(), warnings_.begin(), warnings_.end());
  if (overdue_.empty() || answer.json.empty()) return;
  if (answer.state == "healthy") answer.state = "degraded";
  StatusPatch patch = StatusPatch::from(answer.json);
  patch.state = answer.state;
  for (const std::string& reason : overdue_) patch.add_reason(reason);
  answer.json = patch_json(answer.json, patch);
}

}  // namespace predastore::cli
