#include "node/identity/node_certificate.h"

#include <utility>

namespace predastore::node {

NodeCertificate::NodeCertificate(Environment env, const Config& config)
    : env_(env),
      files_(env, "node", config.certificate_file, config.key_file),
      ca_renewal_(env, config),
      stopped_(env.clock) {}

Task<Result<crypto::CertificatePair>> NodeCertificate::load(std::string ca_pem) {
  ca_pem_ = std::move(ca_pem);
  co_await ca_renewal_.renew_if_due();
  PREDA_CO_TRY(crypto::CertificatePair issued, co_await files_.load());
  schedule_ = CertificateSchedule(std::move(issued), ca_pem_);
  crypto::CertificatePair selected = schedule_.select(now_ms());
  presented_pem_ = selected.cert_pem;
  co_return selected;
}

void NodeCertificate::start(TaskGroup& tasks, CertificateFiles::Use install) {
  install_ = std::move(install);
  tasks.spawn(files_.watch([this](const auto& issued) { return replace_issued(issued); }));
  tasks.spawn(ca_renewal_.run());
  tasks.spawn(follow_schedule());
}

void NodeCertificate::stop() {
  files_.stop();
  ca_renewal_.stop();
  is_stopping_ = true;
  stopped_.notify_all();
}

std::string NodeCertificate::renewal_problem(const admin::Admission& admission) const {
  if (!install_failure_.empty()) return install_failure_;
  if (const auto& renewal = schedule_.renewal()) {
    const Result<void> admitted = admission.admit(*renewal);
    if (!admitted) return admitted.error().detail;
  }
  return schedule_.failure();
}

// Polls instead of sleeping until the due time, because the wall clock can jump.
Task<void> NodeCertificate::follow_schedule() {
  while (!is_stopping_) {
    const crypto::CertificatePair& selected = schedule_.select(now_ms());
    if (selected.cert_pem != presented_pem_) {
      const Result<void> installed = present(selected);
      if (!installed) install_failure_ = installed.error().detail;
    }
    (void)co_await stopped_.wait_until(env_.clock.now() + kCertificateLookEvery);
  }
}

Result<void> NodeCertificate::replace_issued(const crypto::CertificatePair& issued) {
  CertificateSchedule next(issued, ca_pem_);
  PREDA_CHECK(present(next.select(now_ms())));
  schedule_ = std::move(next);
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

}  // namespace predastore::node
