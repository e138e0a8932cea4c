#include "cli/cluster/certificate_report.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <utility>

#include "cli/cluster/answer_fields.h"
#include "model/feature_level.h"

namespace predastore::cli {
namespace {

constexpr std::int64_t kExpiryNoticeMs = std::int64_t{30} * 86'400'000;
// ACME clients renew 30 days before expiry, which must not cause a warning.
constexpr std::int64_t kS3ExpiryNoticeMs = std::int64_t{14} * 86'400'000;

boost::json::object parse_status_object(const std::string& text) {
  boost::system::error_code error;
  boost::json::value parsed = boost::json::parse(text, error);
  if (error || !parsed.is_object()) return {};
  return std::move(parsed.as_object());
}

// Empty if the node will renew its certificate automatically.
std::string renewal_obstacle(const boost::json::object& status) {
  if (!status.contains("certificate_renewal_problem"))
    return "the node runs a release without automatic renewal";
  // The level that all nodes support, even if the cluster has not raised it yet. 0: unknown.
  std::int64_t level = integer_of(status, "feature_level");
  if (const auto* upgrade = status.if_contains("upgrade");
      upgrade != nullptr && upgrade->is_object())
    level = std::max(level, integer_of(upgrade->as_object(), "next_level"));
  if (level != 0 && level < static_cast<std::int64_t>(feature::kSelfRenewal))
    return "automatic renewal requires that all nodes are upgraded";
  return text_of(status, "certificate_renewal_problem");
}

}  // namespace

void CertificateReport::add_node(const std::string& name, const crypto::Holder& presented,
                                 const std::string& status_json) {
  const boost::json::object status = parse_status_object(status_json);
  add_s3(name, integer_of(status, "s3_certificate_ends_ms"));
  if (presented.ends_ms - now_ms_ > kExpiryNoticeMs) return;
  const std::string expiry = fmt::format("the certificate of node {} (serial {}) ends at {} UTC",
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
  boost::json::object status = parse_status_object(answer.json);
  status["state"] = answer.state;
  boost::json::value& reasons = status["reasons"];
  if (!reasons.is_array()) reasons.emplace_array();
  for (const std::string& reason : overdue_) reasons.as_array().emplace_back(reason);
  answer.json = boost::json::serialize(status);
}

}  // namespace predastore::cli
