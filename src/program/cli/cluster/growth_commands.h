#pragma once

#include "admin/api/jobs.h"
#include "cli/cluster/admin_call.h"
#include "cli/commands.h"

namespace predastore::cli {

// Prints the job that a command has started, or watches it until it ends. Returns the exit code.
int report_started_job(const ClusterChoice& cluster, const Reply<api::Job>& reply, bool is_watched);

// `set --rate BYTES`, and its released form `rate BYTES`.
void add_rate_command(Command& group, const char* help,
                      api::Endpoint<api::RateLimit, api::RateLimit> endpoint);

}  // namespace predastore::cli
