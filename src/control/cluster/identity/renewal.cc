#include "cluster/identity/renewal.h"

#include <unistd.h>

#include <filesystem>

#include "crypto/certificates.h"
#include "crypto/key_files.h"
#include "env/blocking.h"
#include "env/config_files.h"
#include "env/text_file.h"
#include "telemetry/log.h"

namespace predastore::cluster {
namespace {

constexpr Duration kInterval = 1h;

std::string key_beside(const std::string& authority_file) {
  return (std::filesystem::path{authority_file}.parent_path() / "ca.key").string();
}

}  // namespace

Renewal::Renewal(Environment env, const CertificatePaths& paths)
    : PeriodicTask(env.clock, {.name = "certificate-ca-renewal", .interval = kInterval}),
      env_(env),
      authority_file_(paths.ca_file),
      authority_key_file_(key_beside(paths.ca_file)),
      certificate_file_(paths.certificate_file) {}

Task<Result<void>> Renewal::renew_if_due() {
  const std::int64_t now_ms = env_.clock.wall_now().time_since_epoch().count();
  // Empty: there is nothing to do.
  const auto work = [now_ms, authority_file = authority_file_, key_file = authority_key_file_,
                     certificate_file = certificate_file_]() -> Result<std::string> {
    PREDA_TRY(const std::string certificate, load_text(certificate_file));
    PREDA_TRY(const crypto::Holder holder, crypto::holder_of(certificate));
    const bool is_due = holder.ends_ms - now_ms < crypto::kRenewBeforeMs;
    if (!is_due || ::access(key_file.c_str(), R_OK) != 0) return std::string{};
    PREDA_TRY(const std::string authority_pem, load_text(authority_file));
    PREDA_TRY(const std::string key, crypto::load_key_file(key_file));
    PREDA_TRY(const auto authority, crypto::CertificateAuthority::load(authority_pem, key));
    return authority.renew(certificate);
  };
  const auto renewed = co_await run_blocking(env_.blocking, work);
  if (renewed && renewed->empty()) co_return Result<void>{};
  Result<void> written;
  if (renewed) {
    const auto store = [path = certificate_file_, pem = *renewed] {
      return host_files().replace(path, pem, kPublicFile);
    };
    written = co_await run_blocking(env_.blocking, store);
  } else {
    written = renewed.error();
  }
  if (written)
    telemetry::log_info("renewed the node certificate", {{"file", certificate_file_}});
  else
    telemetry::log_warn("failed to renew the node certificate",
                        {{"file", certificate_file_}, {"error", written.error().to_string()}});
  co_return written;
}

}  // namespace predastore::cluster
