#include "cluster/identity/certificate_schedule.h"

#include <utility>

#include "crypto/self_renewal.h"
#include "telemetry/log.h"

namespace predastore::cluster {

CertificateSchedule::CertificateSchedule(crypto::CertificatePair issued, std::string ca_pem)
    : issued_(std::move(issued)), ca_pem_(std::move(ca_pem)) {
  // An invalid certificate is passed through, and the TLS library reports it.
  if (const auto holder = crypto::holder_of(issued_.cert_pem)) issued_expiry_ms_ = holder->ends_ms;
}

const crypto::CertificatePair& CertificateSchedule::select(std::int64_t now_ms) {
  const std::int64_t expiry_ms = renewal_ ? renewal_->ends_ms : issued_expiry_ms_;
  if (expiry_ms - now_ms < crypto::kRenewBeforeMs) {
    const Result<void> renewed = renew(now_ms);
    if (renewed) {
      failure_.clear();
      telemetry::log_info("renewed the node certificate", {{"signed_by", "node key"}});
    } else if (failure_ != renewed.error().detail) {
      failure_ = renewed.error().detail;
      telemetry::log_error("failed to renew the node certificate", {{"error", failure_}});
    }
  }
  const bool is_expiring = issued_expiry_ms_ - now_ms < crypto::kSelfRenewalMarginMs;
  return renewal_ && is_expiring ? renewed_ : issued_;
}

Result<void> CertificateSchedule::renew(std::int64_t now_ms) {
  PREDA_TRY(std::string certificate, crypto::self_renew(issued_, ca_pem_, now_ms));
  PREDA_TRY(renewal_, crypto::holder_of(certificate));
  renewed_.cert_pem = std::move(certificate);
  renewed_.key_pem = issued_.key_pem;
  return {};
}

}  // namespace predastore::cluster
