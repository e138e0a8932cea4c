#pragma once

#include <string>
#include <vector>

#include "base/host_port.h"
#include "cli/cluster/cluster_lookup.h"
#include "cli/cluster/status_view.h"
#include "config/config.h"
#include "env/host.h"

namespace predastore::cli {

// What the cluster's administration answered to GET /v1/status.
struct StatusAnswer {
  std::string json;                   // empty when no node answered
  std::string state;                  // "unavailable" without an answer
  std::vector<std::string> problems;  // of the nodes that did not answer
  std::vector<std::string> warnings;  // that only the client can detect
  std::vector<NodeView> views{};      // the individual responses
  bool is_denied = false;             // no response, because a certificate was rejected
};

enum class StatusScope : std::uint8_t { cluster, every_node };

// Queries the first reachable node, starting with that of `config`. If its response is late or
// inconclusive, also queries others, including those that responses name. identity.h says whose
// certificate is shown. Runs the loop of `host`. Errors: the certificate or key cannot be read.
Result<StatusAnswer> ask_status(ProductionHost& host, const node::Config& config,
                                StatusScope scope = StatusScope::cluster);

// The configured nodes and, if the members file is readable, those that joined later.
// Another node appears twice if the two files have different addresses for it.
std::vector<node::NodeEntry> load_known_nodes(ProductionHost& host, const node::Config& config);

// The output of `status --output json`.
std::string status_json(const node::Config& config, const StatusAnswer& answer);

// What a node answered to a request to its administration.
struct AdminAnswer {
  unsigned status = 0;
  std::string body;
  std::string warning{};
  std::string error() const;    // what an answer above 399 says
  std::string message() const;  // the same for people, without the name of the error code
  int exit_code() const;        // of an answer above 399
};

// One request to the administration of the cluster: of the node of `config` first, then of the
// others, until one takes it. Waits up to 10 s for a leader. Runs the loop of `host`. Errors:
// Unavailable (no node took it: nothing has happened), Internal (the answer was lost, and with it
// whether it was done), others when the certificate or its key cannot be read.
Result<AdminAnswer> call_admin(ProductionHost& host, const node::Config& config, std::string method,
                               std::string target, std::string body);

// The answer to a GET as a file, of the first node that gives it, the one of `config` first. The
// file is made when all of it is there; it can be read by its owner only. Errors as of
// call_admin().
Result<void> download_admin(ProductionHost& host, const node::Config& config, std::string target,
                            std::string path);

inline std::int64_t wall_now_ms() {
  return ProductionHost{1}.environment().clock.wall_now().time_since_epoch().count();
}

}  // namespace predastore::cli
