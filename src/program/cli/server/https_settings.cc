#include "cli/server/https_settings.h"

#include <fmt/format.h>

#include <filesystem>
#include <string>

#include "crypto/certificates.h"
#include "crypto/key_files.h"
#include "drives/saved_files.h"

namespace predastore::cli {
namespace {

Result<std::string> load_file(const NamedValue& path) {
  Result<std::string> text = crypto::load_key_file(path.text);
  if (!text) return path.invalid(text.error().detail);
  return text;
}

Result<void> use_tls_files(const NamedValue& certificate, const NamedValue& key,
                           node::StartupOptions& startup) {
  PREDA_TRY(const std::string certificate_pem, load_file(certificate));
  PREDA_TRY(const std::string key_pem, load_file(key));
  if (const Result<void> usable = crypto::check_pair({certificate_pem, key_pem}); !usable)
    return certificate.invalid(fmt::format("cannot use {} with the key {}: {}", certificate.text,
                                           key.text, usable.error().detail));
  startup.s3_tls_certificate_file = drives::absolute_path(certificate.text);
  startup.s3_tls_key_file = drives::absolute_path(key.text);
  return {};
}

}  // namespace

Result<void> load_https_settings(Variables& variables, node::StartupOptions& startup) {
  PREDA_TRY(const NamedValue proxies, variables.load({"PREDASTORE_TRUSTED_PROXIES"}));
  for (const std::string& item : proxies.items()) {
    const auto range = access::policy::IpRange::parse(item);
    if (!range)
      return proxies.invalid(fmt::format(
          "invalid address \"{}\". List IP addresses or networks, such as 10.0.0.0/24", item));
    startup.s3_trusted_proxies.push_back(*range);
  }
  constexpr const char* kKeyVariable = "PREDASTORE_TLS_KEY_FILE";
  const NamedValue certificate{kTlsCertificateVariable, variables.get(kTlsCertificateVariable)};
  const NamedValue key{kKeyVariable, variables.get(kKeyVariable)};
  if (certificate.text.empty() && key.text.empty()) return {};
  if (certificate.text.empty()) return key.invalid(certificate.name + " must be set too");
  if (key.text.empty()) return certificate.invalid(key.name + " must be set too");
  return use_tls_files(certificate, key, startup);
}

Result<void> load_certs_directory(const std::string& directory, node::StartupOptions& startup) {
  const NamedValue certificate{"--certs-dir", directory + "/" + kMinioCertificateFile};
  const NamedValue key{"--certs-dir", directory + "/private.key"};
  // An unreadable directory or a broken link must not turn HTTPS off.
  const auto is_absent = [](const NamedValue& file) {
    std::error_code ignored;
    return std::filesystem::symlink_status(file.text, ignored).type() ==
           std::filesystem::file_type::not_found;
  };
  if (directory.empty() || (is_absent(certificate) && is_absent(key))) return {};
  return use_tls_files(certificate, key, startup);
}

void apply_https_settings(node::Config& config) {
  const node::StartupOptions& startup = config.startup;
  if (!startup.s3_trusted_proxies.empty()) config.s3_trusted_proxies = startup.s3_trusted_proxies;
  if (startup.s3_tls_certificate_file.empty()) return;
  config.s3_tls_certificate_file = startup.s3_tls_certificate_file;
  config.s3_tls_key_file = startup.s3_tls_key_file;
}

}  // namespace predastore::cli
