#include "cli/cluster/cluster_lookup.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <map>
#include <optional>

#include "base/shell_word.h"
#include "cli/cluster/running_servers.h"
#include "cli/demo/demo_layout.h"
#include "cli/installed.h"
#include "cli/server/data_location.h"
#include "cli/terminal.h"
#include "drives/drive_edit.h"
#include "procedures/start/node_directory.h"

namespace predastore::cli {
namespace {

std::string demo_directory_variable() {
  const char* const value = std::getenv("PREDASTORE_DEMO_DIR");
  return value == nullptr ? "" : value;
}

Result<ClusterLocation> locate_in(const std::string& directory) {
  if (demo_exists(directory)) return ClusterLocation{directory + "/n1/predastore.toml", directory};
  std::error_code error;
  const std::string file = procedures::node_directory_in(directory) + "/predastore.toml";
  if (std::filesystem::exists(file, error)) return ClusterLocation{file};
  const std::string saved =
      procedures::node_directory_in(directory) + "/metadata/node/predastore.toml";
  const std::string advice =
      std::filesystem::exists(saved, error)
          ? "This is a drive of a node: pass --config " + shell_word(saved)
          : "Pass --dir DIR or --config FILE. A new node has no configuration while it waits for "
            "its peers: check its log. If the first drive has failed or is not mounted, "
            "pass --config OTHER_DRIVE/metadata/node/predastore.toml";
  return make_error(ErrorCode::NotFound,
                    fmt::format("found no cluster configuration in {}. {}", directory, advice));
}

// Keyed by the option that selects each candidate. The nodes of a demo are one candidate.
std::map<std::string, ClusterLocation> candidates_among(const RunningServers& servers) {
  std::map<std::string, ClusterLocation> candidates;
  for (const RunningServer& server : servers.own) {
    const auto home = std::filesystem::path{server.config_file}.parent_path();
    const std::string parent = home.parent_path();
    std::error_code error;
    if (server.config_file.empty()) {
      candidates[fmt::format("process {}, whose configuration was not found", server.pid)] = {};
    } else if (demo_exists(parent) && std::filesystem::exists(home / "server.pid", error)) {
      candidates["--dir " + shell_word(parent)] = {parent + "/n1/predastore.toml", parent};
    } else {
      candidates["--config " + shell_word(server.config_file)] = {server.config_file};
    }
  }
  return candidates;
}

Result<ClusterLocation> locate_running(bool is_installation_unreadable) {
  // All requests of a command must reach the same cluster, even if servers start or stop meanwhile.
  static std::optional<ClusterLocation> selected;
  if (selected) return *selected;
  const RunningServers servers = find_running_servers();
  // Another user's server may be the installed node, which takes precedence.
  if (is_installation_unreadable && (servers.own.empty() || servers.has_other_users))
    return make_error(ErrorCode::NotFound,
                      fmt::format("cannot read {}: permission denied. Run the command as root, or "
                                  "pass --config or --dir",
                                  procedures::kInstalledConfig));
  const auto candidates = candidates_among(servers);
  if (candidates.empty()) {
    std::error_code error;
    const char* const adoption =
        std::filesystem::exists(procedures::kInstalledDirectory, error)
            ? ". If this machine was reinstalled, mount its data disks and run `predastore node "
              "adopt DRIVE...` with their directories. If it is new, run `predastore cluster init "
              "--host ADDRESS`, or `predastore node join --token FILE`"
            : "";
    return make_error(ErrorCode::NotFound,
                      fmt::format("found no cluster configuration in ./{} or {}, and no running "
                                  "server of this user. Pass --dir DIR or --config FILE{}",
                                  kDemoDirectory, procedures::kInstalledConfig, adoption));
  }
  const auto& [option, location] = *candidates.begin();
  if (candidates.size() > 1 || location.config_file.empty()) {
    std::string message =
        "cannot select a cluster automatically. Pass --dir or --config. Running servers:";
    for (const auto& candidate : candidates) message.append("\n  ").append(candidate.first);
    return make_error(ErrorCode::NotFound, message);
  }
  fmt::print(stderr, "predastore: using {}\n", printable(option));
  selected = location;
  return location;
}

// The container image sets PREDASTORE_DIR, but the server's arguments override it. Only a server
// with the same variable is selected, so a mistyped directory never leads to another cluster.
std::optional<std::string> configured_node() {
  std::optional<std::string> file = config_from_environment();
  const char* const directory = std::getenv("PREDASTORE_DIR");
  std::error_code error;
  if (!file || directory == nullptr || std::getenv("PREDASTORE_CONFIG") != nullptr ||
      std::filesystem::exists(*file, error) || error)
    return file;
  RunningServers servers = find_running_servers();
  std::erase_if(servers.own, [directory](const RunningServer& server) {
    return server.directory_variable != directory;
  });
  if (servers.own.size() == 1 && !servers.own.front().config_file.empty())
    file = servers.own.front().config_file;
  return file;
}

}  // namespace

Result<ClusterLocation> locate_cluster(const std::string& config_file, const std::string& directory,
                                       LookupOrder order) {
  if (!config_file.empty()) return ClusterLocation{config_file};
  if (!directory.empty()) return locate_in(directory);
  const std::optional<std::string> configured = configured_node();
  std::error_code error;
  const bool is_installed = std::filesystem::exists(procedures::kInstalledConfig, error);
  if (order == LookupOrder::node_first && (configured || is_installed))
    return ClusterLocation{configured.value_or(procedures::kInstalledConfig)};
  if (const std::string named = demo_directory_variable(); !named.empty()) return locate_in(named);
  if (configured) return ClusterLocation{*configured};
  if (is_installed && !demo_exists(kDemoDirectory))
    return ClusterLocation{procedures::kInstalledConfig};
  if (auto local = locate_in(kDemoDirectory)) return local;
  return locate_running(error == std::errc::permission_denied);
}

Result<std::string> locate_node(const std::string& directory) {
  PREDA_TRY(const ClusterLocation location, locate_in(directory));
  std::error_code error;
  if (!location.demo_directory.empty() && std::filesystem::exists(directory + "/n2", error))
    return make_error(ErrorCode::InvalidArgument,
                      fmt::format("{0} contains several nodes. Select one, as in --dir {0}/n1",
                                  shell_word(directory)));
  return location.config_file;
}

Result<node::Config> config_of_cluster(const std::string& config_file,
                                       const std::string& directory) {
  PREDA_TRY(const ClusterLocation location, locate_cluster(config_file, directory));
  if (location.demo_directory.empty()) {
    PREDA_TRY(auto file, drives::ConfigFile::load(location.config_file));
    return std::move(file.config);
  }
  PREDA_TRY(const DemoLayout layout, load_demo(location.demo_directory));
  node::Config config = layout.nodes.front();
  // Nodes that were added later are in their own configurations only.
  for (const node::Config& other : layout.nodes) {
    const auto own = std::ranges::find(other.nodes, other.node_id, &node::NodeEntry::id);
    if (own == other.nodes.end()) continue;
    if (std::ranges::find(config.nodes, own->id, &node::NodeEntry::id) == config.nodes.end())
      config.nodes.push_back(*own);
  }
  return config;
}

bool is_cluster_absent(const std::string& config_file, const std::string& directory) {
  const auto is_missing = [](const std::string& path) {
    std::error_code error;
    return !std::filesystem::exists(path, error) && !error;
  };
  if (const auto location = locate_cluster(config_file, directory))
    return is_missing(location->config_file);
  const std::string named = directory.empty() ? demo_directory_variable() : directory;
  if (!named.empty()) return is_missing(named + "/predastore.toml");
  return is_missing(procedures::kInstalledConfig) &&
         candidates_among(find_running_servers()).size() <= 1;
}

std::string default_demo_directory() {
  const std::string named = demo_directory_variable();
  return named.empty() ? kDemoDirectory : named;
}

}  // namespace predastore::cli
