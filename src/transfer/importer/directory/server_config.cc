#include "importer/directory/server_config.h"

#include <fmt/format.h>

#include <array>

#include "access/policy/json_tree.h"
#include "base/parse.h"
#include "volume/volume.h"

namespace predastore::importer {
namespace {

using ConfigNode = access::policy::JsonNode;

struct DroppedSubsystem {
  std::string_view prefix;
  std::string_view keys;  // it is in use if one of them has a value
  bool is_loss;
  const char* detail;
};
constexpr auto kDroppedSubsystems = std::to_array<DroppedSubsystem>({
    {"policy_", "url", true, "the stored policies decide requests instead of the plugin"},
    {"identity_openid", "config_url", true,
     "its users cannot sign in until you configure the provider again"},
    {"identity_", "server_addr url", true, "its users cannot sign in"},
    {"etcd", "endpoints", true, "users and policies in etcd are not converted"},
    {"audit_", "endpoint brokers", true,
     "it receives no audit log. Set PREDASTORE_AUDIT_WEBHOOK or PREDASTORE_AUDIT_LOG"},
    {"notify_", "endpoint url address broker brokers nsqd_address dsn_string connection_string",
     false, "define the target with MINIO_NOTIFY_ variables or `predastore target create`"},
    {"logger_", "endpoint", false, "the log goes to standard error"},
    {"lambda_", "endpoint", false, "Object Lambda is not supported"},
    {"compression", "enable", false, "see `predastore bucket set --help`"},
    {"site", "region", false, "set MINIO_SITE_REGION"},
    {"region", "name", false, "set MINIO_SITE_REGION"},
});

// The first value that one of the space-separated keys has.
std::string_view config_value(const ConfigNode& target, std::string_view keys) {
  for (const ConfigNode& entry : target.children) {
    const ConfigNode* key = entry.find("key");
    const ConfigNode* value = entry.find("value");
    if (key != nullptr && value != nullptr && !value->text.empty() &&
        list_contains(keys, ' ', key->text))
      return value->text;
  }
  return {};
}

bool is_switched_off(const ConfigNode& target, std::string_view key) {
  return list_contains("off Off OFF false False FALSE disabled 0", ' ', config_value(target, key));
}

void plan_api_config(const ConfigNode& target, ServerConfigPlan& plan) {
  if (is_switched_off(target, "root_access"))
    plan.losses.emplace_back("the setting api root_access=off",
                             "the root key and its access keys work again");
  std::string_view origins = config_value(target, "cors_allow_origin");
  if (origins.empty() || origins == "*") return;
  plan.cors_origins.emplace();
  while (!origins.empty()) {
    if (const std::string_view origin = strip(take_until(origins, ',')); !origin.empty())
      plan.cors_origins->emplace_back(origin);
  }
  plan.notes.emplace_back(
      "api cors_allow_origin is kept. To change it, run `predastore cluster set "
      "--default-cors-origins`");
}

void plan_subsystem(const std::string& name, const ConfigNode& target, ServerConfigPlan& plan) {
  if (name == "api") return plan_api_config(target, plan);
  if (is_switched_off(target, "enable")) return;
  for (const DroppedSubsystem& row : kDroppedSubsystems) {
    if (!name.starts_with(row.prefix) || config_value(target, row.keys).empty()) continue;
    const std::string subject =
        fmt::format("the setting {:?}", target.name == "_" ? name : name + ':' + target.name);
    if (row.is_loss)
      plan.losses.emplace_back(subject, row.detail);
    else
      plan.notes.push_back(fmt::format("{} is not converted; {}", subject, row.detail));
    return;
  }
}

}  // namespace

// {SUBSYSTEM: {TARGET: [{"key": KEY, "value": VALUE}...]}}, where the default target is "_".
ServerConfigPlan parse_server_config(std::string_view text) {
  ServerConfigPlan plan;
  const Result<ConfigNode> root = access::policy::parse_json_tree(text);
  if (!root) {
    plan.losses.emplace_back("the settings of `mc admin config set`",
                             "they are encrypted or damaged. Any CORS restriction, "
                             "root_access=off, plugin or audit target among them ends");
    return plan;
  }
  if (root->find("version") != nullptr) {
    plan.notes.emplace_back("MinIO's config.json has an old format, and is not converted");
    return plan;
  }
  for (const ConfigNode& subsystem : root->children) {
    for (const ConfigNode& target : subsystem.children)
      plan_subsystem(subsystem.name, target, plan);
  }
  return plan;
}

ServerConfigPlan plan_server_config(const volume::Volume& drives) {
  if (!drives.is_minio()) return {};
  const auto text = drives.load_system_file("config/config.json");
  return parse_server_config(text ? text->value_or("{}") : "");
}

IamImportOptions conversion_iam_options(const volume::Volume& drives, std::string root_user) {
  const auto stored = drives.load_system_file("config/iam/policies/consoleAdmin/policy.json");
  return {.root_user = std::move(root_user),
          .is_conversion = true,
          .has_built_in_console_admin = stored && !stored->has_value()};
}

}  // namespace predastore::importer
