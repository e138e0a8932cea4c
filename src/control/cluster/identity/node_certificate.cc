#include "cluster/identity/node_certificate.h"

#include <utility>

namespace predastore::cluster {

NodeCertificate::NodeCertificate(Environment env, const CertificatePaths& paths)
    : PeriodicTask(env.clock, {.name = "certificate-self-renewal",
                               .interval = kCertificateLookEvery,
                               .runs_at_start = true}),
      env_(env),
      files_(env, "node", paths.certificate_file, paths.key_file),
      ca_renewal_(env, paths) {}

Task<Result<crypto::CertificatePair>> NodeCertificate::load(std::string ca_pem) {
  ca_pem_ = std::move(ca_pem);
  (void)co_await ca_renewal_.renew_if_due();
  PREDA_CO_TRY(crypto::CertificatePair issued, co_await files_.load());
  certificates_ = CertificateSchedule(std::move(issued), ca_pem_);
  crypto::CertificatePair selected = certificates_.select(now_ms());
  presented_pem_ = selected.cert_pem;
  co_return selected;
}

void NodeCertificate::start(TaskList& tasks, CertificateFiles::Use install) {
  install_ = std::move(install);
  files_.on_change([this](const auto& issued) { return replace_issued(issued); });
  tasks.start(files_);
  tasks.start(ca_renewal_);
  tasks.start(*this);
}

void NodeCertificate::stop() {
  files_.stop();
  ca_renewal_.stop();
  PeriodicTask::stop();
}

std::string NodeCertificate::renewal_problem(const Admission& admission) const {
  if (!install_failure_.empty()) return install_failure_;
  if (const auto& renewal = certificates_.renewal()) {
    const Result<void> admitted = admission.admit(*renewal);
    if (!admitted) return admitted.error().detail;
  }
  return certificates_.failure();
}

// Polls instead of sleeping until the due time, because the wall clock can jump.
Task<Result<void>> NodeCertificate::run_once() {
  const crypto::CertificatePair& selected = certificates_.select(now_ms());
  if (selected.cert_pem == presented_pem_) co_return Result<void>{};
  Result<void> installed = present(selected);
  if (!installed) install_failure_ = installed.error().detail;
  co_return installed;
}

Result<void> NodeCertificate::replace_issued(const crypto::CertificatePair& issued) {
  CertificateSchedule next(issued, ca_pem_);
  PREDA_CHECK(present(next.select(now_ms())));
  certificates_ = std::move(next);
  return {};
}

Result<void> NodeCertificate::present(const crypto::CertificatePair& pair) {
  PREDA_CHECK(install_(pair));
  presented_pem_ = pair.cert_pem;
  install_failure_.clear();
  return {};
}

std::int64_t NodeCertificate::now_ms() const {
  return env_.clock.wall_now().time_since_epoch().count();
}

}  // namespace predastore::cluster
