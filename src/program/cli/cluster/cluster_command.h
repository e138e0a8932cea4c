#pragma once

#include <fmt/format.h>

#include "cli/cluster/admin_call.h"
#include "cli/commands.h"

namespace predastore::cli {

// The arguments of locate_cluster().
inline void add_lookup_options(Command& command, ClusterChoice& cluster) {
  command.option("--config", cluster.config_file,
                 "Select the cluster by a node's configuration file");
  command.option("--dir", cluster.directory, "Select the cluster by its server or demo directory");
}

// A command that calls the admin API. It has --output, --config and --dir.
class ClusterCommand : public Command {
 public:
  ClusterCommand(Command& parent, Text name, Text help)
      : Command(parent.command(name, help)), cluster_(state<ClusterChoice>()) {
    option("--output", cluster_.output, "Select the output format")
        .one_of({"table", "json"})
        .shows_default();
    add_lookup_options(*this, cluster_);
  }

  // As Command::runs(), with the ClusterChoice as the first argument.
  void runs(auto run, auto&... fields) { Command::runs(run, cluster_, fields...); }

  // Makes the command send one request, and print the response with `print` or as JSON. The fields
  // in `parameters` complete the path. Returns the request, to bind options to.
  template <class Request, class Body>
  Request& sends(api::Endpoint<Request, Body> endpoint, auto print, auto&... parameters) {
    auto& request = state<Request>();
    runs([endpoint, print, &request, &parameters...](const ClusterChoice& cluster) {
      return call_cluster(cluster, endpoint, {fmt::to_string(parameters)...}, request)
          .print(cluster, print);
    });
    return request;
  }

 protected:
  ClusterChoice& cluster_;
};

}  // namespace predastore::cli
