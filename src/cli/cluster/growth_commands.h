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

// Prints the job that a command has started, or watches it until it ends. Returns the exit code.
int report_started_job(const ClusterChoice& cluster, const Reply<api::Job>& reply, bool is_watched);

// `job rate` and `heal rate`. Returns the exit code.
int set_rate_limit(const ClusterChoice& cluster,
                   api::Endpoint<api::RateLimit, api::RateLimit> endpoint, const std::string& rate);

}  // namespace predastore::cli
