#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "cli/cluster/cluster_command.h"
#include "cli/debug/redaction.h"
#include "cli/json_output.h"
#include "cli/table.h"
#include "config/config_schema.h"
#include "config/toml.h"

namespace predastore::cli {
namespace {

// Secrets are in other files, except for one in the webhook's URL.
boost::json::value setting_as_json(const std::string& key, const toml::node& value) {
  if (value.is_integer()) return value.as_integer()->get();
  if (value.is_boolean()) return value.as_boolean()->get();
  if (const toml::array* items = value.as_array()) {
    boost::json::array list;
    for (const toml::node& item : *items) list.push_back(setting_as_json(key, item));
    return list;
  }
  const std::string text = value.value_or(std::string{});
  return boost::json::string{key == "audit.webhook" ? redact(text, {}) : text};
}

// The keys are "section.key" and "section[INDEX].key".
void collect_settings(const std::string& key, const toml::node& value, boost::json::object& found) {
  if (const toml::table* section = value.as_table()) {
    for (const auto& [name, child] : *section)
      collect_settings(fmt::format("{}{}{}", key, key.empty() ? "" : ".", name.str()), child,
                       found);
  } else if (value.is_array_of_tables()) {
    for (std::size_t index = 0; const toml::node& child : *value.as_array())
      collect_settings(fmt::format("{}[{}]", key, index++), child, found);
  } else {
    found[key] = setting_as_json(key, value);
  }
}

// Omits the defaults that depend on other settings or on the machine.
boost::json::object defaults_besides(const boost::json::object& settings) {
  boost::json::object defaults;
  for (const auto& entry : node::config_schema()) {
    const auto& [key, schema] = entry;
    const auto is_below = [&entry](const char* prefix) { return entry.first.starts_with(prefix); };
    constexpr std::array kDependent{"drive.", "nodes.", "rs.", "server.", "storage.drive"};
    if (settings.contains(key) || std::ranges::any_of(kDependent, is_below)) continue;
    if (schema.number) defaults[key] = schema.number->fallback;
    if (!schema.choices.empty()) defaults[key] = schema.choices.front();
  }
  return defaults;
}

int config_show(const ClusterChoice& cluster) {
  PREDA_TRY_EXIT(kExitNotFound, const auto location,
                 locate_cluster(cluster.config_file, cluster.directory));
  const std::string& file = location.config_file;
  PREDA_TRY_EXIT(kExitNotFound, const std::string text, node::load_text(file));
  if (const node::ConfigCheck check = node::check_config(text, file); !check.config)
    return fail(kExitConfig, check.report(file));
  const toml::table root = node::parse_toml(text).root;
  boost::json::object settings;
  collect_settings("", root, settings);
  const boost::json::object defaults = defaults_besides(settings);
  if (cluster.is_json()) {
    print_json_result({{"file", file}, {"settings", settings}, {"defaults", defaults}});
    return kExitOk;
  }
  Table table{"KEY", "ORIGIN", "VALUE"};
  for (const auto& [key, value] : settings)
    table.add(std::string_view{key}, "file", boost::json::serialize(value));
  for (const auto& [key, value] : defaults)
    table.add(std::string_view{key}, "default", boost::json::serialize(value));
  fmt::print(
      "{}\n\n{}\nThe server's variables and flags are not included. For shared settings, run "
      "`predastore cluster show`.\n",
      printable(file), table.text());
  return kExitOk;
}

}  // namespace

void add_config_show_command(Command& config) {
  ClusterCommand show{config, "show", "Show the settings of a node's configuration file"};
  show.runs(config_show);
  show.footer(
      "Reads the file, which may have changed since the node started.\n\n"
      "EXAMPLES\n    predastore config show");
}

}  // namespace predastore::cli
