#include "cluster/identity/certificate_files.h"

#include <utility>

#include "crypto/key_files.h"
#include "env/blocking.h"
#include "env/text_file.h"
#include "telemetry/log.h"

namespace predastore::cluster {

CertificateFiles::CertificateFiles(Environment env, std::string kind, std::string certificate_file,
                                   std::string key_file)
    : PeriodicTask(env.clock,
                   {.name = kind == "S3" ? "s3-certificate-reload" : "node-certificate-reload",
                    .interval = kCertificateLookEvery}),
      env_(env),
      kind_(std::move(kind)),
      certificate_file_(std::move(certificate_file)),
      key_file_(std::move(key_file)) {}

Task<Result<crypto::CertificatePair>> CertificateFiles::read() {
  const auto work = [certificate = certificate_file_,
                     key = key_file_]() -> Result<crypto::CertificatePair> {
    crypto::CertificatePair pair;
    PREDA_TRY(pair.cert_pem, load_text(certificate));
    PREDA_TRY(pair.key_pem, crypto::load_key_file(key));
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

Task<Result<void>> CertificateFiles::run_once() {
  auto pair = co_await read();
  if (!pair) {
    // Once a change: an empty pair stands for what could not be read.
    const bool is_known = seen_.cert_pem.empty();
    seen_ = {};
    if (!is_known)
      telemetry::log_warn("failed to read the " + kind_ + " certificate; kept the previous one",
                          {{"error", pair.error().to_string()}});
    co_return make_error(
        pair.error().code,
        pair.error().detail +
            ". The node still uses the previous certificate, but its next start "
            "may fail. Make the certificate and its key readable for the server's user");
  }
  if (pair->cert_pem == seen_.cert_pem && pair->key_pem == seen_.key_pem) co_return taken_;
  seen_ = *std::move(pair);
  taken_ = use_(seen_);
  if (taken_) record_expiry();
  if (taken_)
    telemetry::log_info("loaded a new " + kind_ + " certificate", {{"file", certificate_file_}});
  else
    telemetry::log_warn("failed to load the new " + kind_ + " certificate; kept the previous one",
                        {{"file", certificate_file_}, {"error", taken_.error().to_string()}});
  co_return taken_;
}

}  // namespace predastore::cluster
