#pragma once

#include <CLI/CLI.hpp>
#include <functional>
#include <memory>
#include <string>
#include <type_traits>

#include "cli/cluster/admin_call.h"
#include "cli/joining/node_files.h"

namespace predastore::cli {

// The arguments of locate_cluster().
inline void add_lookup_options(CLI::App& app, std::string& config_file, std::string& directory) {
  app.add_option("--config", config_file, "Select the cluster by a node's configuration file");
  app.add_option("--dir", directory, "Select the cluster by its server or demo directory");
}

inline void add_cluster_options(CLI::App& app, ClusterChoice& cluster) {
  app.add_option("--output", cluster.output, "Select the output format")
      ->check(CLI::IsMember({"table", "json"}))
      ->capture_default_str();
  add_lookup_options(app, cluster.config_file, cluster.directory);
}

// --host and the ports of a node.
inline void add_address_options(CLI::App& app, NodeAddress& address) {
  app.add_option("--host", address.host, "Advertise this host name or IP address for the node")
      ->required();
  app.add_option("--s3-port", address.s3_port, "Set the S3 port")->capture_default_str();
  app.add_option("--cluster-port", address.cluster_port,
                 "Set the port for traffic between nodes: UDP, and TCP if enabled")
      ->capture_default_str();
  app.add_option("--admin-port", address.admin_port, "Set the admin API port")
      ->capture_default_str();
}

inline void add_start_option(CLI::App& app, bool& is_started) {
  app.add_flag("!--no-start", is_started, "Do not start the systemd service");
}

// A command that only groups its subcommands.
inline CLI::App* add_family(CLI::App& parent, const char* name, const char* help,
                            const char* footer = "") {
  return parent.add_subcommand(name, help)->require_subcommand(1)->footer(footer);
}

template <class Parsed>
std::shared_ptr<Parsed> make_arguments(std::function<int()>* command) {
  auto parsed = std::make_shared<Parsed>();
  parsed->command = command;
  return parsed;
}

// Sends one request and prints the response. `parameters` are the members that complete the path.
template <class Body, class PrintTable, class... Members>
auto print_action(api::Endpoint<api::Empty, Body> endpoint, PrintTable print_table,
                  Members... parameters) {
  return [=](const auto& parsed) {
    return call_cluster(parsed.cluster, endpoint, {parsed.*parameters...})
        .print(parsed.cluster, print_table);
  };
}

// A command that asks the cluster. `Parsed` derives from AskingArguments.
template <class Parsed>
CLI::App* add_asking_command(CLI::App& parent, const std::shared_ptr<Parsed>& parsed,
                             const std::string& name, const std::string& help,
                             std::type_identity_t<std::function<int(const Parsed&)>> run) {
  CLI::App* app = parent.add_subcommand(name, help);
  add_cluster_options(*app, parsed->cluster);
  app->callback([parsed, run = std::move(run)] {
    *parsed->command = [parsed, run] { return run(*parsed); };
  });
  return app;
}

}  // namespace predastore::cli
