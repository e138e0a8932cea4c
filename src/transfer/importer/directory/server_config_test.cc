#include "importer/directory/server_config.h"

#include <gtest/gtest.h>

namespace predastore::importer {
namespace {

TEST(ServerConfig, settings_that_control_access_are_kept_or_are_losses) {
  const ServerConfigPlan plan = parse_server_config(R"({
    "api": {"_": [{"key": "cors_allow_origin", "value": "http://a, http://b"},
                  {"key": "root_access", "value": "off"}]},
    "audit_webhook": {"_": [{"key": "enable", "value": "off"}, {"key": "endpoint", "value": "x"}],
                      "siem": [{"key": "endpoint", "value": "x"}]},
    "heal": {"_": null},
    "identity_ldap": {"_": [{"key": "enable", "value": ""}, {"key": "server_addr", "value": ""}]},
    "notify_nats": {"_": [{"key": "address", "value": "x"}]},
    "policy_plugin": {"_": [{"key": "url", "value": "x"}]}})");
  EXPECT_EQ(plan.cors_origins, (std::vector<std::string>{"http://a", "http://b"}));
  std::string subjects;
  for (const auto& loss : plan.losses) subjects += loss.first.substr(loss.first.rfind(' '));
  EXPECT_EQ(subjects, R"( root_access=off "audit_webhook:siem" "policy_plugin")");
  EXPECT_EQ(plan.notes.size(), 2U);
}

TEST(ServerConfig, one_that_cannot_be_read_is_reported) {
  EXPECT_TRUE(parse_server_config("{}").notes.empty());
  EXPECT_EQ(parse_server_config("\x01").losses.size(), 1U);
  EXPECT_EQ(parse_server_config(R"({"version":"33"})").notes.size(), 1U);
}

}  // namespace
}  // namespace predastore::importer
