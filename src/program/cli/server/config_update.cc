#include "cli/server/config_update.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <string_view>
#include <utility>
#include <vector>

#include "config/console_config.h"
#include "procedures/config_edit.h"
#include "procedures/host_check.h"

namespace predastore::cli {
namespace {

// Without --console, the console moves with S3 for as long as it has its default address.
void set_console(std::string& text, const node::Config& before, std::string address) {
  const std::string current =
      before.console.address.empty() ? std::string{node::kConsoleOff} : before.console.address;
  if (address.empty() && current == node::default_console_address(before.s3_address)) {
    if (const auto after = node::check_config(text, before.path).config)
      address = node::default_console_address(after->s3_address);
  }
  if (!address.empty() && address != current)
    procedures::set_config_key(text, {"[listen]"}, "console", fmt::format("\"{}\"", address));
}

void set_listen(std::string& text, const node::Config& config, const HostPort& listen,
                const std::string& host) {
  const procedures::ConfigSection bound{"[listen]"};
  const procedures::ConfigSection advertised{"[[nodes]]", procedures::own_node_index(config)};
  const node::NodeEntry& own = config.nodes[advertised.index];
  // An empty host or a port of 0 keeps that part of the address.
  const auto update = [&text](procedures::ConfigSection section, const char* key,
                              const std::string& current, HostPort wanted) {
    const HostPort before = parse_host_port(current).value();
    if (wanted.host.empty()) wanted.host = before.host;
    if (wanted.port == 0) wanted.port = before.port;
    if (wanted.to_string() != current)
      procedures::set_config_key(text, section, key, fmt::format("\"{}\"", wanted.to_string()));
  };
  update(bound, "s3", config.s3_address, listen);
  const bool is_listen_advertised = host.empty() && !procedures::is_wildcard_host(listen.host);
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
  const std::size_t own = procedures::own_node_index(before);
  const node::NodeEntry& vacated = before.nodes[own];
  const std::string& taken = after->nodes[own].cluster_address;
  if (taken == vacated.cluster_address) return;
  for (std::size_t i = 0; i < before.nodes.size(); ++i) {
    if (before.nodes[i].cluster_address != taken) continue;
    const procedures::ConfigSection other{"[[nodes]]", i};
    procedures::set_config_key(text, other, "cluster",
                               fmt::format("\"{}\"", vacated.cluster_address));
    procedures::set_config_key(text, other, "s3", fmt::format("\"{}\"", vacated.s3_address));
    procedures::set_config_key(text, other, "admin", fmt::format("\"{}\"", vacated.admin_address));
  }
}

}  // namespace

Result<std::string> with_settings(std::string text, const node::Config& config,
                                  const ServerSettings& settings) {
  if (settings.listen) {
    set_listen(text, config, *settings.listen, settings.host);
  } else if (!settings.peers.empty()) {
    // Peers expect fixed cluster and admin ports, so these do not follow the S3 port.
    set_listen(text, config, {settings.host, settings.s3_port}, settings.host);
  } else {
    text = procedures::with_address(std::move(text), config, settings.host, settings.s3_port);
  }
  resolve_taken_address(text, config);
  set_console(text, config, settings.console);
  if (!settings.region.empty() && settings.region != config.region)
    procedures::set_config_key(text, {"[s3]"}, "region", fmt::format("\"{}\"", settings.region));
  if (!settings.domains.empty() &&
      (settings.domains != config.s3_domains || !config.s3_keys.contains("s3.domains")))
    procedures::set_config_key(text, {"[s3]"}, "domains",
                               fmt::format("[\"{}\"]", fmt::join(settings.domains, "\", \"")));
  if (!settings.keyring.empty() && settings.keyring != config.keyring_file)
    procedures::set_config_key(text, {"[kms]"}, "keyring", fmt::format("\"{}\"", settings.keyring));
  const node::ConfigCheck check = node::check_config(text, config.path);
  if (check.config) return text;
  return make_error(
      ErrorCode::InvalidArgument,
      fmt::format(
          "cannot update the addresses, region or domains in {} ({}). Edit the file instead",
          config.path, check.problems.front().message));
}

}  // namespace predastore::cli
