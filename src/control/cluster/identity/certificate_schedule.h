#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "crypto/certificates.h"

namespace predastore::cluster {

// Selects the certificate that a node presents: the CA-issued certificate until shortly before it
// expires, then self-renewed certificates (crypto/self_renewal.h). Each renewal is generated months
// ahead, so that a failure is reported in time. Nothing is stored, so renewal also works with a
// read-only configuration, an empty data disk, and after any length of downtime.
class CertificateSchedule {
 public:
  CertificateSchedule() = default;
  CertificateSchedule(crypto::CertificatePair issued, std::string ca_pem);

  // Generates a renewal if one is due, and returns the certificate to present at `now_ms`.
  const crypto::CertificatePair& select(std::int64_t now_ms);

  // The latest renewal, which may not be in use yet.
  const std::optional<crypto::Holder>& renewal() const { return renewal_; }
  // Why the latest attempt failed; empty after a success.
  const std::string& failure() const { return failure_; }

  const crypto::CertificatePair& issued() const { return issued_; }

 private:
  Result<void> renew(std::int64_t now_ms);

  crypto::CertificatePair issued_;
  std::string ca_pem_;
  std::int64_t issued_expiry_ms_ = crypto::kNeverEndsMs;
  crypto::CertificatePair renewed_;
  std::optional<crypto::Holder> renewal_;
  std::string failure_;
};

}  // namespace predastore::cluster
