#include "config/shared_settings.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <utility>

#include "audit/audit_sink.h"
#include "outbound/url.h"

namespace predastore::node {
namespace {

using access::policy::IpRange;
using Path = std::filesystem::path;

std::string range_text(const IpRange& range) {
  std::array<char, INET6_ADDRSTRLEN> address{};
  ::inet_ntop(range.is_ipv4 ? AF_INET : AF_INET6, range.bytes.data(), address.data(),
              INET6_ADDRSTRLEN);
  if (range.prefix_bits == (range.is_ipv4 ? 32U : 128U)) return address.data();
  return fmt::format("{}/{}", address.data(), range.prefix_bits);
}

Path normal_path(const Path& path) {
  std::error_code ignored;
  return std::filesystem::absolute(path, ignored).lexically_normal();
}

// A file below the configuration's directory has the same relative path on other nodes.
std::string portable_path(const Config& config, const std::string& file) {
  const Path absolute = normal_path(file);
  const Path directory = normal_path(config.path).parent_path();
  const Path relative = absolute.lexically_relative(directory);
  const bool is_below = directory != "/" && !relative.empty() && *relative.begin() != "..";
  return is_below ? relative.string() : absolute.string();
}

bool is_standard_stream(std::string_view path) {
  return path == "/dev/stdout" || path == "/dev/stderr";
}

bool is_visible_text(std::string_view text) {
  return std::ranges::all_of(text, [](char c) { return c > ' ' && c < 0x7f; });
}

bool has_audit_name(const Path& path) {
  const Path extension = path.extension();
  return is_visible_text(path.string()) &&
         path.stem().string().find("audit") != std::string::npos &&
         (extension == ".log" || extension == ".json" || extension == ".jsonl");
}

bool is_shared_webhook(const SettingValue& value) {
  if (value.size() != 2 || !audit::is_webhook_url(value[0]) || !is_visible_text(value[1]))
    return false;
  const std::string address = outbound::parse_url(value[0])->ip_address;
  return address.empty() || outbound::is_webhook_address(address);
}

// The rule that the value breaks; empty if it is valid.
std::string_view broken_rule(std::string_view key, const SettingValue& value) {
  const auto is_range = [](const std::string& item) { return IpRange::parse(item).has_value(); };
  const auto is_origin = [](const std::string& item) {
    return !item.empty() && is_visible_text(item);
  };
  if (key == kTrustedProxiesKey && !std::ranges::all_of(value, is_range))
    return "must list IP addresses or networks, such as 10.0.0.0/24";
  if (key == kDomainsKey && !std::ranges::all_of(value, is_domain))
    return "must list host names in lower case";
  if (key == kCorsOriginsKey && !std::ranges::all_of(value, is_origin))
    return "must list origins, such as https://example.org";
  if (key == kSignatureV2Key && value != SettingValue{"on"} && value != SettingValue{"off"})
    return "must be on or off";
  if (value.empty()) return {};
  if (key == kAuditFileKey &&
      (value.size() > 1 || !(is_standard_stream(value[0]) || has_audit_name(value[0]))))
    return "must be /dev/stdout, /dev/stderr, or a .log, .json or .jsonl file with \"audit\" in "
           "its name. Set any other path in the configuration of each node";
  if (key == kAuditWebhookKey && !is_shared_webhook(value))
    return "must be http(s)://HOST[:PORT][/PATH] with a host that is not link-local, and a token "
           "without white space";
  return {};
}

}  // namespace

SharedSettings default_shared_settings() {
  return {{kTrustedProxiesKey, {}},  {kDomainsKey, {"localhost"}}, {kCorsOriginsKey, {"*"}},
          {kSignatureV2Key, {"on"}}, {kAuditFileKey, {}},          {kAuditWebhookKey, {}}};
}

Result<SharedSettings> load_configured_settings(const Config& config) {
  SharedSettings values{{kDomainsKey, config.s3_domains},
                        {kCorsOriginsKey, config.s3_default_cors_origins},
                        {kSignatureV2Key, {config.s3_takes_signature_v2 ? "on" : "off"}},
                        {kTrustedProxiesKey, {}}};
  std::erase_if(values, [&](const auto& entry) { return !config.s3_keys.contains(entry.first); });
  for (const IpRange& range : config.s3_trusted_proxies)
    values[kTrustedProxiesKey].push_back(range_text(range));
  if (const auto& origins = config.startup.minio.cors_origins) values[kCorsOriginsKey] = *origins;
  const audit::AuditOptions options = audit_options_of(config);
  if (!options.file.empty()) values[kAuditFileKey] = {portable_path(config, options.file)};
  if (options.webhook.empty()) return values;
  PREDA_TRY(const std::string token, audit::load_webhook_token(options));
  values[kAuditWebhookKey] = {options.webhook, token};
  return values;
}

Result<SettingValue> check_shared_setting(const std::string& key, SettingValue value) {
  if (key == kAuditWebhookKey && value.size() == 1) value.emplace_back();
  if (const std::string_view rule = broken_rule(key, value); !rule.empty())
    return make_error(ErrorCode::InvalidArgument, fmt::format("{} {}", key, rule));
  if (key != kTrustedProxiesKey) return value;
  for (std::string& item : value) item = range_text(IpRange::parse(item).value_or(IpRange{}));
  return value;
}

std::string describe_shared_setting(std::string_view key, SettingValue value) {
  if (value.empty()) return "none";
  if (key == kAuditWebhookKey) {
    // The path and the query authenticate many webhooks.
    const auto url = outbound::parse_url(value[0]);
    return url ? url->origin : std::string{"an invalid URL"};
  }
  std::ranges::sort(value);
  value.erase(std::ranges::unique(value).begin(), value.end());
  return fmt::to_string(fmt::join(value, ","));
}

std::optional<std::string> inherited_audit_path(const Config& config, const std::string& path) {
  if (is_standard_stream(path)) return path;
  if (!has_audit_name(path)) return std::nullopt;
  const Path directory = normal_path(config.path).parent_path();
  const Path file = normal_path(directory / path);
  for (const Path& allowed :
       {directory, Path{config.configured_data_dir}, Path{"/var/log/predastore"}}) {
    if (file == normal_path(allowed / file.filename())) return file.string();
  }
  return std::nullopt;
}

}  // namespace predastore::node
