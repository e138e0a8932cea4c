#include "procedures/config_edit.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <sstream>
#include <utility>

#include "base/host_port.h"
#include "config/console_config.h"

namespace predastore::procedures {

std::size_t own_node_index(const node::Config& config) {
  const auto own = std::ranges::find(config.nodes, config.node_id, &node::NodeEntry::id);
  return static_cast<std::size_t>(own - config.nodes.begin());
}

void set_config_key(std::string& text, ConfigSection section, const std::string& key,
                    std::string_view value) {
  const std::string assignment = value.empty() ? "" : fmt::format("{} = {}\n", key, value);
  std::istringstream lines{std::exchange(text, {})};
  std::size_t seen = 0;
  bool is_inside = false;
  for (std::string line; std::getline(lines, line);) {
    std::string compact = line;
    std::erase_if(compact, [](char c) { return c == ' ' || c == '\t'; });
    if (is_inside && compact.starts_with(key + "=")) continue;
    text.append(line).append("\n");
    if (!compact.starts_with('[')) continue;
    is_inside = compact.starts_with(section.header) && seen++ == section.index;
    if (is_inside) text += assignment;
  }
  if (seen == 0) text += fmt::format("\n{}\n{}", section.header, assignment);
}

void set_config_string(std::string& text, const char* section, const char* key,
                       const std::string& value) {
  set_config_key(text, {section}, key, value.empty() ? "" : fmt::format("{:?}", value));
}

std::string with_address(std::string text, const node::Config& config, const std::string& host,
                         std::uint16_t s3_port) {
  const auto s3 = parse_host_port(config.s3_address);
  if (!s3) return text;
  const int shift = s3_port == 0 ? 0 : s3_port - s3->port;
  const node::NodeEntry& own = config.nodes[own_node_index(config)];
  std::map<std::string, std::string> changes;
  for (const std::string& address :
       {config.s3_address, config.cluster_address, config.admin_address, own.s3_address,
        own.cluster_address, own.admin_address}) {
    const auto at = parse_host_port(address);
    if (!at) continue;
    const std::string own_host = url_host(at->host);
    changes["\"" + address + "\""] =
        fmt::format("\"{}:{}\"", host.empty() ? own_host : host, at->port + shift);
  }
  if (config.console.address == node::default_console_address(config.s3_address)) {
    const std::string moved =
        fmt::format("{}:{}", host.empty() ? url_host(s3->host) : host, s3->port + shift);
    changes["\"" + config.console.address + "\""] =
        "\"" + node::default_console_address(moved) + "\"";
  }
  // In one pass: a new address may be an old one of another port.
  for (std::size_t at = text.find('"'); at != std::string::npos; at = text.find('"', at + 1)) {
    for (const auto& [before, after] : changes) {
      if (text.compare(at, before.size(), before) != 0) continue;
      text.replace(at, before.size(), after);
      at += after.size() - 1;
      break;
    }
  }
  return text;
}

}  // namespace predastore::procedures
