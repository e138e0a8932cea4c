#include "node/identity/certificate_files.h"

#include <utility>

#include "env/blocking.h"
#include "node/config/config.h"
#include "telemetry/log.h"

namespace predastore::node {

CertificateFiles::CertificateFiles(Environment env, std::string kind, std::string certificate_file,
                                   std::string key_file)
    : env_(env),
      kind_(std::move(kind)),
      certificate_file_(std::move(certificate_file)),
      key_file_(std::move(key_file)),
      wake_(env.clock) {}

Task<Result<crypto::CertificatePair>> CertificateFiles::read() {
  const auto work = [certificate = certificate_file_,
                     key = key_file_]() -> Result<crypto::CertificatePair> {
    crypto::CertificatePair pair;
    PREDA_TRY(pair.cert_pem, load_text(certificate));
    PREDA_TRY(pair.key_pem, load_text(key));
    return pair;
  };
  co_return co_await run_blocking(env_.blocking, work);
}

Task<Result<crypto::CertificatePair>> CertificateFiles::load() {
  PREDA_CO_TRY(seen_, co_await read());
  record_expiry();
  co_return seen_;
}

void CertificateFiles::record_expiry() {
  const auto holder = crypto::holder_of(seen_.cert_pem);
  expiry_ms_ = holder ? holder->ends_ms : 0;
}

Task<void> CertificateFiles::watch(Use use) {
  while (!is_stopping_) {
    if (!is_asked_) (void)co_await wake_.wait_until(env_.clock.now() + kCertificateLookEvery);
    if (is_stopping_) co_return;
    is_asked_ = false;
    co_await look(&use);
  }
}

Task<void> CertificateFiles::look(const Use* use) {
  auto pair = co_await read();
  if (!pair) {
    // Once a change: an empty pair stands for what could not be read.
    const bool is_known = seen_.cert_pem.empty();
    seen_ = {};
    if (!is_known)
      telemetry::log_warn("cannot read the " + kind_ + " certificate, the old one stays",
                          {{"error", pair.error().to_string()}});
    co_return;
  }
  if (pair->cert_pem == seen_.cert_pem && pair->key_pem == seen_.key_pem) co_return;
  seen_ = *std::move(pair);
  const Result<void> taken = (*use)(seen_);
  if (taken) record_expiry();
  if (taken)
    telemetry::log_info("load a new " + kind_ + " certificate", {{"file", certificate_file_}});
  else
    telemetry::log_warn("cannot use the new " + kind_ + " certificate, the old one stays",
                        {{"file", certificate_file_}, {"error", taken.error().to_string()}});
}

void CertificateFiles::look_now() {
  is_asked_ = true;
  wake_.notify_all();
}

void CertificateFiles::stop() {
  is_stopping_ = true;
  wake_.notify_all();
}

}  // namespace predastore::node
