#include "config/shared_settings.h"

#include <gtest/gtest.h>

#include "base/parse.h"
#include "config/config_schema.h"
#include "config/setting_scopes.h"

namespace predastore::node {
namespace {

Config installed_config() {
  Config config;
  config.path = "/etc/predastore/predastore.toml";
  config.configured_data_dir = "/var/lib/predastore/";
  return config;
}

TEST(SettingScopes, every_configuration_key_is_classified_once) {
  const ConfigSchema schema = config_schema();
  for (const auto& [key, rules] : schema) {
    EXPECT_TRUE(key.starts_with('.') || find_scope(key) != nullptr)
        << "add " << key << " to one row of setting_scopes.cc";
  }
  for (const SettingScope& row : setting_scopes()) {
    SCOPED_TRACE(row.keys);
    EXPECT_EQ(row.scope == Scope::cluster, default_shared_settings().contains(row.name()));
    EXPECT_EQ(row.scope == Scope::compared, row.describe != nullptr);
    for (std::string_view keys = row.keys; !keys.empty();)
      EXPECT_TRUE(schema.contains(std::string{take_until(keys, ' ')}));
  }
}

TEST(SharedSettingValues, a_node_publishes_only_what_it_sets) {
  Config config = installed_config();
  EXPECT_TRUE(load_configured_settings(config)->empty());
  config.s3_keys = {kTrustedProxiesKey, "s3.region"};
  config.audit.file = "/etc/predastore/audit.log";
  config.startup.audit_webhook_token = "without-a-url";
  const SharedSettings expected{{kTrustedProxiesKey, {}}, {kAuditFileKey, {"audit.log"}}};
  EXPECT_EQ(*load_configured_settings(config), expected);
}

TEST(SharedSettingValues, values_are_validated_and_described_without_secrets) {
  EXPECT_EQ(*check_shared_setting(kTrustedProxiesKey, {"10.0.0.1/32", "2001:DB8:0::/32"}),
            (SettingValue{"10.0.0.1", "2001:db8::/32"}));
  const SharedSettings invalid{{kTrustedProxiesKey, {"proxy"}}, {kDomainsKey, {"A B"}},
                               {kCorsOriginsKey, {""}},         {kSignatureV2Key, {}},
                               {kAuditFileKey, {"keyring"}},    {kAuditWebhookKey, {"logs"}}};
  for (const auto& [key, value] : invalid) EXPECT_FALSE(check_shared_setting(key, value)) << key;
  EXPECT_EQ(describe_shared_setting(kAuditWebhookKey, {"https://logs.test/secret?k=1", "token"}),
            "https://logs.test");
}

TEST(SharedSettingValues, an_inherited_audit_file_cannot_be_another_file) {
  const Config config = installed_config();
  EXPECT_EQ(inherited_audit_path(config, "audit.log"), "/etc/predastore/audit.log");
  for (const char* path :
       {"/var/lib/predastore/s3-audit.jsonl", "/var/log/predastore/audit.log", "/dev/stdout"})
    EXPECT_EQ(inherited_audit_path(config, path), path);
  for (const char* path :
       {"", "keyring", "server.log", "audit.toml", "../audit.log", "/var/log/audit/audit.log",
        "/var/lib/predastore/meta/audit.log", "/var/lib/predastore/../audit.log"})
    EXPECT_FALSE(inherited_audit_path(config, path)) << path;
}

}  // namespace
}  // namespace predastore::node
