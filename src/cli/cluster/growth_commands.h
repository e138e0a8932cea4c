#pragma once

#include <functional>

#include "admin/api/jobs.h"
#include "cli/cluster/admin_call.h"

namespace CLI {
class App;
}

namespace predastore::cli {

// Adds `job` and `rs` to the program; the chosen one is put into `command`, which
// outlives the parsing and its run.
void add_growth_commands(CLI::App& root, std::function<int()>* command);

// `job rate` and `heal rate`. Returns the exit code.
int set_rate_limit(const ClusterChoice& cluster,
                   api::Endpoint<api::RateLimit, api::RateLimit> endpoint, const std::string& rate);

}  // namespace predastore::cli
