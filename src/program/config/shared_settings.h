#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "config/config.h"

// The values of the settings with Scope::cluster, in the form that the metadata stores.
namespace predastore::node {

inline constexpr const char* kTrustedProxiesKey = "s3.trusted_proxies";
inline constexpr const char* kDomainsKey = "s3.domains";
inline constexpr const char* kCorsOriginsKey = "s3.default_cors_origins";
inline constexpr const char* kSignatureV2Key = "s3.signature_v2";  // "on" or "off"
inline constexpr const char* kAuditFileKey = "audit.file";         // nothing, or a path
// Nothing, or the URL and its token. They are one value, so that no other URL receives the token.
inline constexpr const char* kAuditWebhookKey = "audit.webhook";

using SettingValue = std::vector<std::string>;
using SharedSettings = std::map<std::string, SettingValue>;

SharedSettings default_shared_settings();
// Only those that the node's file or variables set. Reads the webhook's token.
Result<SharedSettings> load_configured_settings(const Config& config);
// Validates a value from the admin API, and returns its canonical form.
Result<SettingValue> check_shared_setting(const std::string& key, SettingValue value);
// Without secrets.
std::string describe_shared_setting(std::string_view key, SettingValue value);

// Where this node writes an audit file that it has inherited. None if the path could be that of
// another file: neither the admin API nor another node may append to a node's files or rotate them.
std::optional<std::string> inherited_audit_path(const Config& config, const std::string& path);

}  // namespace predastore::node
