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

// The `rate` command, which takes bytes per second.
void add_rate_command(CLI::App& family, std::function<int()>* command, const char* help,
                      api::Endpoint<api::RateLimit, api::RateLimit> endpoint);

}  // namespace predastore::cli
