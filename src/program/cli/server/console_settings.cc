#include "cli/server/console_settings.h"

#include <fmt/format.h>

#include <optional>
#include <string>
#include <utility>

#include "config/console_config.h"
#include "http/message.h"
#include "telemetry/log.h"

namespace predastore::cli {
namespace {

// Earlier releases ignored MinIO's settings for its console, so they must not prevent a start.
template <class T>
Result<T> reject_setting(const NamedValue& value, Error error) {
  if (!value.name.starts_with("MINIO_") && value.name != "--console-address") return error;
  telemetry::log_warn("ignored an invalid MinIO setting", {{"reason", error.detail}});
  return T{};
}

Result<std::optional<bool>> load_switch(Variables& variables, const char* name) {
  PREDA_TRY(const NamedValue value, variables.load({name}));
  const std::string text = http::to_lower(value.text);
  if (text.empty()) return std::optional<bool>{};
  if (text == "true" || text == "on" || text == "1") return std::optional{true};
  if (text == "false" || text == "off" || text == "0") return std::optional{false};
  return reject_setting<std::optional<bool>>(value, value.invalid("must be true or false"));
}

Result<std::string> load_url(Variables& variables, std::initializer_list<const char*> names,
                             node::UrlPath path) {
  PREDA_TRY(NamedValue value, variables.load(names));
  if (value.text.empty() || node::is_http_url(value.text, path)) return std::move(value.text);
  return reject_setting<std::string>(
      value, value.invalid(fmt::format("invalid URL. Use http(s)://HOST[:PORT]{}",
                                       path == node::UrlPath::allowed ? "[/PATH]" : "")));
}

Result<std::string> load_console_address(const ServerFlags& flags, Variables& variables) {
  PREDA_TRY(NamedValue value,
            variables.load({"PREDASTORE_CONSOLE_LISTEN", "MINIO_CONSOLE_ADDRESS"}));
  PREDA_TRY(const auto has_browser, load_switch(variables, "MINIO_BROWSER"));
  if (!flags.console_address.empty()) value = {"--console-address", flags.console_address};
  if (!has_browser.value_or(true)) value.text = node::kConsoleOff;
  if (!flags.console.empty()) value = {"--console", flags.console};
  if (value.text == node::kConsoleOff) return std::move(value.text);
  const auto at = parse_listen(value);
  if (!at) return reject_setting<std::string>(value, at.error());
  return at->has_value() ? (*at)->to_string() : std::string{};
}

}  // namespace

Result<node::ConsoleOptions> load_console_settings(const ServerFlags& flags, Variables& variables) {
  using node::UrlPath;
  node::ConsoleOptions options;
  PREDA_TRY(options.address, load_console_address(flags, variables));
  PREDA_TRY(options.url,
            load_url(variables, {"PREDASTORE_CONSOLE_URL", "MINIO_BROWSER_REDIRECT_URL"},
                     UrlPath::allowed));
  PREDA_TRY(options.s3_url,
            load_url(variables, {"PREDASTORE_S3_URL", "MINIO_SERVER_URL"}, UrlPath::forbidden));
  PREDA_TRY(options.allows_http, load_switch(variables, "PREDASTORE_CONSOLE_ALLOW_HTTP"));
  PREDA_TRY(options.oidc_issuer,
            load_url(variables, {"PREDASTORE_CONSOLE_OIDC_ISSUER"}, UrlPath::allowed));
  for (const auto& [name, target] :
       {std::pair{"PREDASTORE_CONSOLE_OIDC_CLIENT_ID", &options.oidc_client_id},
        std::pair{"PREDASTORE_CONSOLE_OIDC_CLIENT_SECRET", &options.oidc_client_secret},
        std::pair{"PREDASTORE_CONSOLE_OIDC_NAME", &options.oidc_name},
        std::pair{"PREDASTORE_CONSOLE_OIDC_SCOPES", &options.oidc_scopes}}) {
    PREDA_TRY(NamedValue value, variables.load({name}));
    *target = std::move(value.text);
  }
  return options;
}

}  // namespace predastore::cli
