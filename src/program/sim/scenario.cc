#include "sim/scenario.h"

#include <functional>
#include <map>
#include <utility>

#include "config/toml.h"

namespace predastore::sim {
namespace {

using Setter = std::function<bool(const toml::node&)>;
using Setters = std::map<std::string, Setter>;

Setter seconds(Duration& target) {
  return [&target](const toml::node& node) {
    const auto value = node.value<double>();
    if (value) target = Duration(static_cast<Duration::rep>(*value * 1e9));
    return value.has_value();
  };
}

template <class T>
Setter number(T& target) {
  return [&target](const toml::node& node) {
    const auto value = node.value_exact<std::int64_t>();
    if (value && *value >= 0) target = static_cast<T>(*value);
    return value.has_value() && *value >= 0;
  };
}

template <class T>
Setter flag(T& target) {
  return [&target](const toml::node& node) {
    const auto value = node.value_exact<bool>();
    if (value) target = *value;
    return value.has_value();
  };
}

Setter steps(std::vector<Step>& target) {
  return [&target](const toml::node& node) {
    const toml::array* list = node.as_array();
    if (list == nullptr) return false;
    for (const toml::node& each : *list) {
      const auto text = each.value<std::string>();
      auto step = text ? parse_step(*text) : Result<Step>(make_error(ErrorCode::InvalidArgument));
      if (!step) return false;
      target.push_back(*std::move(step));
    }
    return true;
  };
}

Result<void> fill(const toml::table& table, const Setters& setters, const std::string& where) {
  for (const auto& [key, value] : table) {
    const std::string name(key.str());
    if (value.is_table() && where.empty()) continue;
    const auto setter = setters.find(name);
    if (setter == setters.end())
      return make_error(ErrorCode::InvalidArgument, "no key " + where + name);
    if (!setter->second(value))
      return make_error(ErrorCode::InvalidArgument, "no such value of " + where + name);
  }
  return {};
}

}  // namespace

Result<Scenario> parse_scenario(std::string_view text, const std::string& name) {
  node::TomlDocument document = node::parse_toml(text);
  if (!document.error.empty()) return make_error(ErrorCode::InvalidArgument, document.error);
  toml::table& table = document.root;
  Scenario scenario;
  scenario.name = name;
  ClientOptions& clients = scenario.clients;
  PREDA_CHECK(fill(table,
                   {{"nodes", number(scenario.node_count)},
                    {"spares", number(scenario.spare_count)},
                    {"drive_faults", number(scenario.drive_faults)},
                    {"versions", flag(scenario.has_versions)},
                    {"copies", flag(scenario.layout.has_copies)},
                    {"pools", flag(scenario.layout.has_pools)},
                    {"presence", flag(scenario.layout.has_presence)},
                    {"key_files", flag(scenario.layout.has_key_files)},
                    {"steps", steps(scenario.steps)},
                    {"shape_commands", number(scenario.shape_commands)},
                    {"steps_within_s", seconds(scenario.steps_within)},
                    {"busy_s", seconds(scenario.busy)},
                    {"heals_within_s", seconds(scenario.heals_within)}},
                   ""));
  for (const auto& [key, value] : table) {
    if (!value.is_table()) continue;
    const std::string section(key.str());
    if (section == "clients") {
      PREDA_CHECK(fill(*value.as_table(),
                       {{"count", number(clients.client_count)},
                        {"keys", number(clients.key_count)},
                        {"object_size_max", number(clients.object_size_max_bytes)},
                        {"deletes", flag(clients.deletes)},
                        {"multipart", flag(clients.multipart)},
                        {"lists", flag(clients.lists)},
                        {"conditions", flag(clients.conditions)},
                        {"pause_max_s", seconds(clients.pause_max)}},
                       "clients."));
    } else if (section == "faults") {
      FaultMix& mix = scenario.faults.emplace();
      Setters setters{{"interval_s", seconds(mix.interval)}, {"longest_s", seconds(mix.longest)}};
      for (const FaultMix::Flag& each : FaultMix::flags())
        setters[each.name] = flag(mix.*each.member);
      PREDA_CHECK(fill(*value.as_table(), setters, "faults."));
    } else {
      return make_error(ErrorCode::InvalidArgument, "no section " + section);
    }
  }
  if (scenario.node_count < (scenario.layout.has_copies.value_or(false) ? 1U : 3U))
    return make_error(ErrorCode::InvalidArgument,
                      "a cluster has at least three nodes, or one with `copies`");
  if (scenario.shape_commands > 0 && scenario.layout.has_copies.value_or(false))
    return make_error(ErrorCode::InvalidArgument, "`shape_commands` excludes `copies`");
  for (const Step& step : scenario.steps) {
    for (const std::size_t machine : step.machines) {
      if (machine >= scenario.node_count + scenario.spare_count)
        return make_error(ErrorCode::InvalidArgument, "a step of a node that there is not");
    }
  }
  return scenario;
}

}  // namespace predastore::sim
