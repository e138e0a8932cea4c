#include "cli/cluster/shared_settings.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "audit/audit_sink.h"
#include "cli/server/variables.h"
#include "cli/table.h"
#include "config/shared_settings.h"

namespace predastore::cli {

const SharedSettingOptions& add_shared_setting_options(Command& set) {
  auto& options = set.state<SharedSettingOptions>();
  std::vector<std::string> keys;
  const auto add = [&](const char* name, const char* key, const char* help) {
    keys.emplace_back(key);
    return set.option(name, options.values[key], help).non_empty();
  };
  add("--trusted-proxies", node::kTrustedProxiesKey,
      "Trust the forwarding headers of these IP addresses or networks, separated by commas, or "
      "none");
  add("--domains", node::kDomainsKey,
      "Serve BUCKET.DOMAIN for these domains, separated by commas, or none");
  add("--default-cors-origins", node::kCorsOriginsKey,
      "Under the MinIO profile, allow these origins for buckets without CORS rules, or none");
  add("--signature-v2", node::kSignatureV2Key, "Accept Signature Version 2").one_of({"on", "off"});
  add("--audit-file", node::kAuditFileKey,
      "Write each node's audit log to this file, such as /var/lib/predastore/audit.log, or none");
  add("--audit-webhook", node::kAuditWebhookKey, "Send the audit log to this URL, or none");
  set.option("--audit-webhook-token-file", options.token_file,
             "Read the webhook's bearer token from this file")
      .non_empty()
      .needs("--audit-webhook");
  set.option("--unset", options.unset,
             "Withdraw the value that this command has set for a key, so that the nodes' "
             "configurations or the default apply")
      .one_of(std::move(keys))
      .one_per_use();
  return options;
}

Result<api::SetSharedSettings> shared_settings_request(const SharedSettingOptions& options) {
  api::SetSharedSettings request{.unset = options.unset};
  for (const auto& [key, text] : options.values) {
    if (text.empty()) continue;
    node::SettingValue value{text};
    if (text == "none") {
      value.clear();
    } else if (key == node::kAuditWebhookKey) {
      PREDA_TRY(value.emplace_back(),
                audit::load_webhook_token({.webhook_token_file = options.token_file}));
    } else if (auto items = NamedValue{key, text}.items(); !items.empty()) {
      value = std::move(items);
    }
    PREDA_CHECK(node::check_shared_setting(key, value));
    request.set.emplace_back(key, std::move(value));
  }
  return request;
}

Reply<api::SharedSettingList> set_shared_settings(const ClusterChoice& cluster,
                                                  const api::SetSharedSettings& request) {
  auto reply = call_cluster(cluster, api::kSetSharedSettings, {}, request);
  for (const api::SharedSetting& setting : reply.body.shared_settings) {
    const auto is_changed = [&](const auto& change) { return change.first == setting.key; };
    if (std::ranges::none_of(request.set, is_changed)) continue;
    for (const api::NodeSetting& own : setting.exceptions)
      fmt::print(stderr,
                 "warning: node {} keeps {} = {}. Remove the setting from its file or variables, "
                 "and restart it\n",
                 own.node, setting.key, own.value);
  }
  return reply;
}

void print_shared_settings(const api::SharedSettingList& list) {
  Table table{"SHARED SETTING", "VALUE", "ORIGIN", "OPTION"};
  for (const api::SharedSetting& setting : list.shared_settings) {
    std::string option = setting.key.starts_with("s3.") ? setting.key.substr(3) : setting.key;
    std::ranges::replace_if(option, [](char c) { return c == '.' || c == '_'; }, '-');
    table.add(setting.key, setting.value, setting.origin, "--" + option);
    for (const api::NodeSetting& own : setting.exceptions)
      table.add("  on " + own.node, own.value, own.origin);
  }
  table.print();
}

}  // namespace predastore::cli
