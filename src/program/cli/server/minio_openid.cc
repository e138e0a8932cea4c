#include "cli/server/minio_openid.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <utility>

#include "admin/api/access.h"
#include "admin/targets/minio_target.h"
#include "outbound/url.h"
#include "telemetry/log.h"

namespace predastore::cli {
namespace {

// `suffix` is _NAME, or empty. The result has no URL if the provider is disabled.
Result<node::MinioOpenId> load_openid_provider(Variables& variables, const std::string& suffix) {
  const auto load = [&](const char* key) {
    return variables.load({fmt::format("MINIO_IDENTITY_OPENID_{}{}", key, suffix).c_str()});
  };
  node::MinioOpenId provider;
  PREDA_TRY(const NamedValue enable, load("ENABLE"));
  const auto is_enabled = admin::parse_minio_switch(enable.text.empty() ? "on" : enable.text);
  if (!is_enabled.has_value()) return enable.invalid("must be on or off");
  PREDA_TRY(const NamedValue url, load("CONFIG_URL"));
  if (!*is_enabled || url.text.empty()) return provider;
  if (!outbound::parse_url(url.text))
    return url.invalid("must be the URL of the discovery document");
  provider.config_url = url.text;
  std::string prefix;
  std::string unused;  // UserInfo is always read, and the redirect URI follows the page's address
  for (const auto& [key, target] :
       {std::pair{"CLIENT_ID", &provider.client_id},
        std::pair{"CLIENT_SECRET", &provider.client_secret},
        std::pair{"DISPLAY_NAME", &provider.display_name}, std::pair{"CLAIM_NAME", &provider.claim},
        std::pair{"CLAIM_PREFIX", &prefix}, std::pair{"CLAIM_USERINFO", &unused},
        std::pair{"REDIRECT_URI_DYNAMIC", &unused}, std::pair{"COMMENT", &unused}}) {
    PREDA_TRY(NamedValue value, load(key));
    *target = std::move(value.text);
  }
  if (provider.client_id.empty())
    return url.invalid("needs MINIO_IDENTITY_OPENID_CLIENT_ID" + suffix);
  PREDA_TRY(const NamedValue scopes, load("SCOPES"));
  provider.scopes = fmt::format("{}", fmt::join(scopes.items(), " "));
  PREDA_TRY(const NamedValue policies, load("ROLE_POLICY"));
  provider.role_policies = policies.items();
  provider.claim = prefix + (provider.claim.empty() ? "policy" : provider.claim);
  if (!provider.role_policies.empty() && provider.claim != "policy")
    return policies.invalid("cannot be combined with a claim name. Remove one of them");
  return provider;
}

}  // namespace

void load_minio_openid(Variables& variables, node::StartupOptions& startup) {
  const std::string name = "MINIO_IDENTITY_OPENID_CONFIG_URL";
  for (std::string suffix : variables.suffixes_of(name)) {
    if (suffix.ends_with("_FILE")) suffix.resize(suffix.rfind('_'));
    if (!suffix.empty() && !suffix.starts_with('_')) continue;
    auto provider = load_openid_provider(variables, suffix);
    if (provider && provider->config_url.empty()) continue;
    if (!startup.minio.openid.config_url.empty() ||
        (startup.manifest != nullptr && startup.manifest->sso))
      provider = NamedValue{name + suffix}.invalid(
          "people sign in through one provider, which other variables or the apply file declare");
    if (provider)
      startup.minio.openid = *std::move(provider);
    else
      telemetry::log_warn("ignored an invalid MinIO setting",
                          {{"reason", provider.error().detail}});
  }
  const auto url = outbound::parse_url(startup.minio.openid.config_url);
  if (url && !url->is_https && !url->is_loopback)
    telemetry::log_warn(
        "accepted an identity provider without HTTPS. Anyone who can alter its traffic can sign in",
        {{"variable", name}});
}

}  // namespace predastore::cli
