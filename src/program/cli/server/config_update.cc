#include "cli/server/config_update.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <sstream>
#include <string_view>
#include <utility>
#include <vector>

#include "cli/joining/host_check.h"
#include "config/console_config.h"

namespace predastore::cli {
namespace {

struct ConfigSection {
  std::string_view header;
  std::size_t index = 0;  // among the sections with this header
};

std::size_t own_index(const node::Config& config) {
  const auto own = std::ranges::find(config.nodes, config.node_id, &node::NodeEntry::id);
  return static_cast<std::size_t>(own - config.nodes.begin());
}

// Writes the key directly below the section's header, and drops the key's previous line.
void set_key(std::string& text, ConfigSection section, const std::string& key,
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

// Without --console, the console moves with S3 for as long as it has its default address.
void set_console(std::string& text, const node::Config& before, std::string address) {
  const std::string current =
      before.console.address.empty() ? std::string{node::kConsoleOff} : before.console.address;
  if (address.empty() && current == node::default_console_address(before.s3_address)) {
    if (const auto after = node::check_config(text, before.path).config)
      address = node::default_console_address(after->s3_address);
  }
  if (!address.empty() && address != current)
    set_key(text, {"[listen]"}, "console", fmt::format("\"{}\"", address));
}

void set_listen(std::string& text, const node::Config& config, const HostPort& listen,
                const std::string& host) {
  const ConfigSection bound{"[listen]"};
  const ConfigSection advertised{"[[nodes]]", own_index(config)};
  const node::NodeEntry& own = config.nodes[advertised.index];
  // An empty host or a port of 0 keeps that part of the address.
  const auto update = [&text](ConfigSection section, const char* key, const std::string& current,
                              HostPort wanted) {
    const HostPort before = parse_host_port(current).value();
    if (wanted.host.empty()) wanted.host = before.host;
    if (wanted.port == 0) wanted.port = before.port;
    if (wanted.to_string() != current)
      set_key(text, section, key, fmt::format("\"{}\"", wanted.to_string()));
  };
  update(bound, "s3", config.s3_address, listen);
  const bool is_listen_advertised = host.empty() && !is_wildcard_host(listen.host);
  update(advertised, "s3", own.s3_address,
         {is_listen_advertised ? listen.host : host, listen.port});
  // Without an advertised host no peer can connect, so the other ports are not exposed.
  if (host.empty()) return;
  update(bound, "cluster", config.cluster_address, {listen.host, 0});
  update(bound, "admin", config.admin_address, {listen.host, 0});
  update(advertised, "cluster", own.cluster_address, {host, 0});
  update(advertised, "admin", own.admin_address, {host, 0});
}

// Two nodes cannot be configured with one address. A node whose address this one has taken gets the
// vacated address, which is right after a swap, and otherwise only a candidate that fails.
void resolve_taken_address(std::string& text, const node::Config& before) {
  const auto after = node::check_config(text, before.path).config;
  if (!after) return;
  const std::size_t own = own_index(before);
  const node::NodeEntry& vacated = before.nodes[own];
  const std::string& taken = after->nodes[own].cluster_address;
  if (taken == vacated.cluster_address) return;
  for (std::size_t i = 0; i < before.nodes.size(); ++i) {
    if (before.nodes[i].cluster_address != taken) continue;
    const ConfigSection other{"[[nodes]]", i};
    set_key(text, other, "cluster", fmt::format("\"{}\"", vacated.cluster_address));
    set_key(text, other, "s3", fmt::format("\"{}\"", vacated.s3_address));
    set_key(text, other, "admin", fmt::format("\"{}\"", vacated.admin_address));
  }
}

}  // namespace

void set_config_string(std::string& text, const char* section, const char* key,
                       const std::string& value) {
  set_key(text, {section}, key, value.empty() ? "" : fmt::format("{:?}", value));
}

Result<std::string> with_settings(std::string text, const node::Config& config,
                                  const ServerSettings& settings) {
  if (settings.listen) {
    set_listen(text, config, *settings.listen, settings.host);
  } else if (!settings.peers.empty()) {
    // Peers expect fixed cluster and admin ports, so these do not follow the S3 port.
    set_listen(text, config, {settings.host, settings.s3_port}, settings.host);
  } else {
    text = with_address(std::move(text), config, settings.host, settings.s3_port);
  }
  resolve_taken_address(text, config);
  set_console(text, config, settings.console);
  if (!settings.region.empty() && settings.region != config.region)
    set_key(text, {"[s3]"}, "region", fmt::format("\"{}\"", settings.region));
  if (!settings.domains.empty() &&
      (settings.domains != config.s3_domains || !config.s3_keys.contains("s3.domains")))
    set_key(text, {"[s3]"}, "domains",
            fmt::format("[\"{}\"]", fmt::join(settings.domains, "\", \"")));
  if (!settings.keyring.empty() && settings.keyring != config.keyring_file)
    set_key(text, {"[kms]"}, "keyring", fmt::format("\"{}\"", settings.keyring));
  const node::ConfigCheck check = node::check_config(text, config.path);
  if (check.config) return text;
  return make_error(
      ErrorCode::InvalidArgument,
      fmt::format(
          "cannot update the addresses, region or domains in {} ({}). Edit the file instead",
          config.path, check.problems.front().message));
}

std::string with_address(std::string text, const node::Config& config, const std::string& host,
                         std::uint16_t s3_port) {
  const auto s3 = parse_host_port(config.s3_address);
  if (!s3) return text;
  const int shift = s3_port == 0 ? 0 : s3_port - s3->port;
  const node::NodeEntry& own = config.nodes[own_index(config)];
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

}  // namespace predastore::cli
