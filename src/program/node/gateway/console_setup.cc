#include "node/gateway/console_setup.h"

#include <utility>

#include "base/text.h"
#include "config/console_config.h"
#include "node/listen_address.h"

namespace predastore::node {
namespace {

Result<console::OidcOptions> load_oidc_options(const ConsoleOptions& settings) {
  if (settings.oidc_client_id.empty())
    return make_error(ErrorCode::InvalidArgument,
                      "single sign-on needs a client id. Set console.oidc_client_id or "
                      "PREDASTORE_CONSOLE_OIDC_CLIENT_ID");
  std::string secret = settings.oidc_client_secret;
  if (secret.empty() && !settings.oidc_client_secret_file.empty()) {
    PREDA_TRY(secret, load_text(settings.oidc_client_secret_file));
    secret.resize(secret.find_last_not_of(" \t\r\n") + 1);
  }
  return console::OidcOptions{
      .issuer = settings.oidc_issuer,
      .client_id = settings.oidc_client_id,
      .client_secret = crypto::Secret{std::move(secret)},
      .name = settings.oidc_name.empty() ? "single sign-on" : settings.oidc_name,
      .scopes = settings.oidc_scopes.empty() ? "openid profile email" : settings.oidc_scopes};
}

}  // namespace

Result<console::Options> load_console_options(const Config& config) {
  const ConsoleOptions settings = console_options_of(config);
  console::Options options{.url = settings.url,
                           .allows_http = settings.allows_http.value_or(false),
                           .has_tls = !config.s3_tls_certificate_file.empty(),
                           .cluster_tag = to_hex(config.cluster_id.span()).substr(0, 8),
                           .node_name = config.node_name,
                           .region = config.region,
                           .s3_url = settings.s3_url,
                           .s3_port = split_address(config.s3_address).port,
                           .advertised_s3_address = advertised_s3_address(config)};
  if (!settings.oidc_issuer.empty()) {
    PREDA_TRY(options.oidc, load_oidc_options(settings));
  }
  return options;
}

}  // namespace predastore::node
