#include "cluster/identity/node_certificate.h"

#include <utility>

#include "crypto/trust.h"
#include "env/blocking.h"
#include "env/text_file.h"
#include "telemetry/log.h"

namespace predastore::cluster {

NodeCertificate::NodeCertificate(Environment env, const CertificatePaths& paths)
    : PeriodicTask(env.clock, {.name = "certificate-self-renewal",
                               .interval = kCertificateLookEvery,
                               .runs_at_start = true}),
      env_(env),
      ca_file_(paths.ca_file),
      files_(env, "node", paths.certificate_file, paths.key_file),
      ca_renewal_(env, paths) {}

Task<Result<crypto::CertificatePair>> NodeCertificate::load(std::string ca_pem) {
  ca_pem_ = std::move(ca_pem);
  (void)co_await ca_renewal_.renew_if_due();
  PREDA_CO_TRY(crypto::CertificatePair issued, co_await files_.load());
  PREDA_CO_CHECK(crypto::check_stored_pair(issued, files_.certificate_file()));
  certificates_ = CertificateSchedule(std::move(issued), ca_pem_);
  crypto::CertificatePair selected = certificates_.select(now_ms());
  presented_pem_ = selected.cert_pem;
  co_return selected;
}

void NodeCertificate::start(TaskList& tasks, CertificateFiles::Use install) {
  install_ = std::move(install);
  files_.on_change([this](const auto& issued) { return replace_issued(issued); });
  tasks.start_now(files_);
  tasks.start_now(ca_renewal_);
  tasks.start_now(*this);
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
  Result<void> reloaded = co_await reload_trusted();
  const crypto::CertificatePair& selected = certificates_.select(now_ms());
  if (selected.cert_pem == presented_pem_) co_return reloaded;
  Result<void> installed = present(selected);
  if (!installed) install_failure_ = installed.error().detail;
  co_return installed;
}

// Keeps the previous CAs if the disk has failed, or if the new ones would isolate this node.
Task<Result<void>> NodeCertificate::reload_trusted() {
  auto load = [path = ca_file_] { return load_text(path); };
  const auto stored = co_await run_blocking(env_.blocking, std::move(load));
  if (!stored || *stored == ca_pem_ || is_stopping()) co_return Result<void>{};
  const crypto::CertificatePair issued = certificates_.issued();
  if (!crypto::is_signed_by(issued.cert_pem, *stored))
    co_return make_error(ErrorCode::InvalidArgument,
                         ca_file_ + " was not loaded: it lacks the CA of the node certificate");
  std::string previous = std::exchange(ca_pem_, *stored);
  Result<void> installed = replace_issued(issued);
  if (installed)
    telemetry::log_info("loaded new CA certificates", {{"file", ca_file_}});
  else
    ca_pem_ = std::move(previous);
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
