#pragma once

#include <optional>
#include <string>
#include <vector>

#include "admin/api/imports.h"
#include "cli/cluster/admin_call.h"
#include "env/host.h"

namespace predastore::cli {

struct CommandError {
  int code = kExitFailed;
  std::string message{};
};
template <class T>
using CommandResult = Result<T, CommandError>;

// One error for the failures of several buckets. `summary` introduces more than one.
CommandError errors_of_buckets(std::string_view summary, const std::vector<std::string>& errors);
// Prints the error, if there is one.
int exit_code_for(const CommandResult<void>& result);

// The admin API for commands that send many requests. All import requests can be repeated, so
// after its first response the client waits out a failover or a restart.
//
// Strings in responses are unfiltered: print them with printable() or printable_json().
class ImportClient {
 public:
  explicit ImportClient(ClusterChoice cluster) : cluster_(std::move(cluster)) {}

  template <class Request, class Body>
  CommandResult<Body> call(api::Endpoint<Request, Body> endpoint,
                           const std::vector<std::string>& parameters = {},
                           const Request& request = {}) {
    PREDA_TRY(const std::string json, send(endpoint.method, expand_path(endpoint.path, parameters),
                                           encode_request(request)));
    Body body;
    if (decode_json(json, body)) return body;
    return CommandError{kExitFailed, "the admin API returned invalid JSON. Check the server's log"};
  }

  // The imports of `buckets`, or all if none is named. Fails for a bucket without an import.
  CommandResult<api::ImportList> list_imports(const std::vector<std::string>& buckets);

  // The node of the configuration in use. Empty before the first call.
  std::string node_name() const { return config_ ? config_->node_name : std::string{}; }
  bool is_json() const { return cluster_.is_json(); }
  Instant now() { return host_.environment().clock.now(); }
  // Sleeps between two polls. A short wait polls often, so that the command ends promptly.
  void pause_polling(Instant waiting_since);

 private:
  CommandResult<std::string> send(std::string_view method, const std::string& target,
                                  const std::string& body);

  ClusterChoice cluster_;
  ProductionHost host_{1};
  std::optional<node::Config> config_;
  bool has_connected_ = false;
};

}  // namespace predastore::cli
